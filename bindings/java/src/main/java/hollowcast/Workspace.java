package hollowcast;

import static java.nio.charset.StandardCharsets.UTF_8;

import hollowcast.Internal.Outcome;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/** A temporary folder with the input and output of one run of the program {@code hollowcast}. */
final class Workspace implements Closeable {
    private final Path folder;
    private final Closeable claim;
    private final Map<String, RecordFile> files = new ConcurrentHashMap<>();
    private final List<String> inputs = new ArrayList<>();

    /** If java.io.tmpdir is not writable, it uses the state directory; null stands for the program's default. */
    Workspace(Path stateDirectory) throws IOException {
        Path made;
        try {
            made = Files.createTempDirectory(Leftovers.PREFIX);
        } catch (IOException readOnly) {
            Path parent = stateDirectory == null ? defaultStateDirectory() : stateDirectory;
            try {
                made = Files.createTempDirectory(Files.createDirectories(parent), Leftovers.PREFIX);
            } catch (IOException failure) {
                throw new IOException("neither java.io.tmpdir nor " + parent + " is writable; set HOLLOWCAST_STATE_DIR"
                        + " to a folder that is", failure);
            }
        }
        folder = made.toAbsolutePath();
        claim = Leftovers.claim(folder);
    }

    /** Returns the file of a type for an option such as {@code upsert}, or without one that of all its records. */
    RecordFile file(String option, String type) {
        String name = option == null ? type : type + "." + option;
        RecordFile known = files.get(name);
        return known != null ? known : create(name, (option == null ? "" : "--" + option + "=") + type + "=");
    }

    private synchronized RecordFile create(String name, String argument) {
        return files.computeIfAbsent(name, absent -> {
            // A file system may ignore case, and types do not.
            Path path = folder.resolve(inputs.size() + "-" + name + ".jsonl");
            try {
                var file = new RecordFile(path);
                inputs.add(argument + path);
                return file;
            } catch (IOException failure) {
                throw new UncheckedIOException(failure);
            }
        });
    }

    /** Publishes the files. {@code arguments} begin with the URL. */
    Outcome publish(Path program, String declarations, List<String> arguments)
            throws IOException, InterruptedException {
        for (RecordFile file : files.values()) {
            file.close();
        }
        var all = new ArrayList<>(List.of("publish", arguments.get(0), "--format=jsonl",
                "--declare=" + Files.writeString(folder.resolve("declarations"), declarations)));
        all.addAll(inputs);
        all.addAll(arguments.subList(1, arguments.size()));
        return run(program, all);
    }

    /** Runs {@code program}, or for null the one that {@link Programs} finds. */
    Outcome run(Path program, List<String> arguments) throws IOException, InterruptedException {
        var command = new ArrayList<>(List.of(program == null ? Programs.hollowcast(arguments) : program.toString()));
        command.addAll(arguments);
        // Java would silently pass question marks.
        var encoder = Charset.forName(System.getProperty("sun.jnu.encoding", "UTF-8")).newEncoder();
        for (String argument : arguments) {
            if (!encoder.canEncode(argument)) {
                throw new IllegalArgumentException("this locale cannot pass " + argument + "; set LC_ALL=C.UTF-8");
            }
        }
        Path output = folder.resolve("output");
        Path errors = folder.resolve("errors");
        var builder = new ProcessBuilder(command).redirectOutput(output.toFile()).redirectError(errors.toFile());
        builder.environment().put("TMPDIR", folder.toString());
        Process process = Launcher.start(builder);
        try {
            process.getOutputStream().close();
            var outcome = new Outcome(process.waitFor(), Files.readString(output),
                    new String(Files.readAllBytes(errors), UTF_8).replace(folder + "/", "").strip());
            boolean mustAnswer = outcome.status() != 0 || command.stream().anyMatch(it -> it.startsWith("--declare="));
            boolean isSilent = mustAnswer && outcome.output().isEmpty();
            if (isSilent && outcome.errors().lines().noneMatch(line -> line.startsWith("error: "))) {
                Launcher.check(command.get(0), process, outcome.errors());
            }
            return outcome;
        } finally {
            process.destroy();
        }
    }

    /** Never fails, because the version may be published already. */
    @Override
    public void close() {
        for (Closeable file : Stream.concat(files.values().stream(), Stream.of(claim)).toList()) {
            try {
                file.close();
            } catch (IOException full) {
                // The file is deleted anyway.
            }
        }
        Leftovers.delete(folder);
    }

    private static Path defaultStateDirectory() {
        String given = Programs.variable("HOLLOWCAST_STATE_DIR");
        String cache = Programs.variable("XDG_CACHE_HOME");
        return given != null ? Path.of(given)
                : Path.of(cache != null ? cache : System.getProperty("user.home") + "/.cache", "hollowcast");
    }
}
