package hollowcast.bridge;

import com.netflix.hollow.core.read.engine.HollowReadStateEngine;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The dataset of Hollowcast, which is read and written by the program {@code hollowcast}. */
final class Destination {
    private static final String TAG = "hollow.version";
    private static final Pattern TAG_IN_JSON = Pattern.compile("\"" + Pattern.quote(TAG) + "\":\"(-?\\d+)\"");
    private static final String ACCEPT_BREAK = "--accept-break";
    /** Hollow's producer has decided what a version contains. */
    private static final List<String> ALLOWANCES =
            List.of("--new-type", "--allow-missing", "--allow-empty", "--allow-shrink");
    private static final int NOT_FOUND = 4;

    private final String url;
    private final boolean acceptsBreak;
    private final List<String> publishOptions;
    private final List<String> storeOptions = new ArrayList<>();

    private record Outcome(int status, String output, String errors) {
        String checkedOutput() {
            if (status != 0) {
                throw new BridgeException("hollowcast ended with status " + status + ": " + errors.strip());
            }
            return output;
        }
    }

    Destination(String url, List<String> options) {
        this.url = url;
        acceptsBreak = options.contains(ACCEPT_BREAK);
        publishOptions = options.stream()
                .filter(option -> !option.equals(ACCEPT_BREAK) && !ALLOWANCES.contains(option)).toList();
        for (int at = 0; at < options.size(); at++) {
            if (options.get(at).matches("--(store-option|state-).*")) {
                int words = options.get(at).contains("=") ? 1 : 2;
                storeOptions.addAll(options.subList(at, Math.min(at + words, options.size())));
            }
        }
    }

    /** Returns the versions of Hollow that were published, the last one first. */
    List<Long> hollowVersions() throws InterruptedException {
        Outcome versions = run(List.of("versions", url, "--json"), storeOptions);
        if (versions.status == NOT_FOUND || versions.checkedOutput().strip().equals("[]")) {
            return List.of();
        }
        var found = new ArrayList<Long>();
        // A rollback copies old tags. If they counted, a restart would publish the bad version again.
        for (String version : versions.output.split("\"restores\":")) {
            Matcher tag = TAG_IN_JSON.matcher(version);
            if (version.startsWith("null") && tag.find()) {
                found.add(Long.valueOf(tag.group(1)));
            }
        }
        if (!found.isEmpty()) {
            return found;
        }
        throw new BridgeException("no version of " + url + " was published with the tag " + TAG
                + ", so the bridge would replace the records of another producer; give it a dataset of its own");
    }

    /** Publishes all records, and returns what the program says about it. */
    String publish(HollowReadStateEngine state, long version) throws IOException, InterruptedException {
        var command = new ArrayList<>(List.of("publish", url, "--tag", TAG + "=" + version));
        command.addAll(ALLOWANCES);
        Outcome stored = run(List.of("schema", url), storeOptions);
        Declarations schema = Declarations.parse(stored.status == NOT_FOUND ? "" : stored.checkedOutput());
        Mapping mapping;
        try {
            mapping = new Mapping(state, schema);
        } catch (Declarations.Conflict conflict) {
            if (!acceptsBreak) {
                throw new BridgeException(conflict.getMessage() + "; if the consumers are ready for that, pass the"
                        + " option " + ACCEPT_BREAK + " of publish");
            }
            schema = new Declarations();
            mapping = new Mapping(state, schema);
            command.add(ACCEPT_BREAK);
        }
        try (var folder = new TemporaryFolder()) {
            command.addAll(List.of("--schema", Files.writeString(folder.file("hollow.capnp"), schema.text()) + ""));
            for (String type : schema.recordTypes()) {
                Path file = folder.file(type + ".jsonl");
                try (Writer out = Files.newBufferedWriter(file)) {
                    mapping.write(type, out);
                }
                command.add(type + "=" + file);
            }
            Outcome outcome = run(command, publishOptions);
            return (outcome.checkedOutput() + outcome.errors).strip();
        }
    }

    private static Outcome run(List<String> arguments, List<String> options) throws InterruptedException {
        String given = System.getenv("HOLLOWCAST_PROGRAM");
        var command = new ArrayList<>(List.of(given == null || given.isEmpty() ? "hollowcast" : given));
        command.addAll(arguments);
        command.addAll(options);
        try (var folder = new TemporaryFolder()) {
            Path output = folder.file("output");
            Path errors = folder.file("errors");
            Process process = new ProcessBuilder(command).redirectOutput(output.toFile())
                    .redirectError(errors.toFile()).start();
            try {
                process.getOutputStream().close();
                return new Outcome(process.waitFor(), Files.readString(output), Files.readString(errors));
            } finally {
                process.destroy();
            }
        } catch (IOException failure) {
            throw new BridgeException("hollowcast cannot be run; put it on the PATH, or set HOLLOWCAST_PROGRAM",
                    failure);
        }
    }

    private static final class TemporaryFolder implements AutoCloseable {
        private final Path path;
        private final List<Path> files = new ArrayList<>();

        TemporaryFolder() throws IOException {
            path = Files.createTempDirectory("hollow-bridge");
        }

        Path file(String name) {
            files.add(path.resolve(name));
            return path.resolve(name);
        }

        @Override
        public void close() throws IOException {
            for (Path file : files) {
                Files.deleteIfExists(file);
            }
            Files.delete(path);
        }
    }
}
