package hollowcast.bridge;

import com.netflix.hollow.core.read.engine.HollowReadStateEngine;
import hollowcast.Internal;
import hollowcast.Internal.Outcome;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The dataset of Hollowcast, which is read and written by the program {@code hollowcast}. */
final class Destination {
    private static final String TAG = "hollow.version";
    private static final Pattern TAG_IN_JSON = Pattern.compile("\"" + Pattern.quote(TAG) + "\":\"(-?\\d+)\"");
    private static final Pattern RECORD_TYPE = Pattern.compile("(?m)^struct (\\w+) @\\w+ \\$key\\(");
    private static final String ACCEPT_BREAK = "--accept-break";
    /** Hollow's producer has decided what a version contains. */
    private static final List<String> ALLOWANCES =
            List.of("--new-type", "--allow-missing=*", "--allow-empty", "--allow-shrink");
    private static final int NOT_FOUND = 4;

    private final String url;
    private final boolean acceptsBreak;
    private final List<String> publishOptions;
    private final List<String> storeOptions;

    Destination(String url, List<String> options) {
        this.url = url;
        acceptsBreak = options.contains(ACCEPT_BREAK);
        publishOptions = options.stream()
                .filter(option -> !option.equals(ACCEPT_BREAK) && !ALLOWANCES.contains(option)).toList();
        storeOptions = Internal.storeOptions(options);
    }

    /** Returns the versions of Hollow that were published, the last one first. */
    List<Long> hollowVersions() throws InterruptedException {
        Outcome versions = run("versions", url, "--json");
        if (versions.status() == NOT_FOUND || checkedOutput(versions).strip().equals("[]")) {
            return List.of();
        }
        var found = new ArrayList<Long>();
        // A rollback copies old tags. If they counted, a restart would publish the bad version again.
        for (String version : versions.output().split("\"restores\":")) {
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
        var arguments = new ArrayList<>(List.of(url, "--tag", TAG + "=" + version));
        arguments.addAll(ALLOWANCES);
        arguments.addAll(publishOptions);
        Outcome schema = run("schema", url);
        // A type that Hollow has dropped loses its records.
        List<String> stored = RECORD_TYPE.matcher(schema.status() == NOT_FOUND ? "" : checkedOutput(schema)).results()
                .map(type -> type.group(1)).toList();
        var records = Types.records(state);
        Outcome outcome = Internal.publish(records, state.getAllTypes(), stored, arguments);
        // The option would cost a version without a break its delta.
        if (acceptsBreak && outcome.status() != 0 && outcome.errors().contains(ACCEPT_BREAK)) {
            arguments.add(ACCEPT_BREAK);
            outcome = Internal.publish(records, state.getAllTypes(), List.of(), arguments);
        }
        return (checkedOutput(outcome) + outcome.errors()).strip();
    }

    private Outcome run(String... arguments) throws InterruptedException {
        try {
            return Internal.run(Stream.concat(Stream.of(arguments), storeOptions.stream()).toList());
        } catch (IOException failure) {
            throw new BridgeException("hollowcast cannot be run", failure);
        }
    }

    private static String checkedOutput(Outcome outcome) {
        if (outcome.status() != 0) {
            throw new BridgeException("hollowcast ended with status " + outcome.status() + ": " + outcome.errors());
        }
        return outcome.output();
    }
}
