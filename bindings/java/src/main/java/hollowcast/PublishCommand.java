package hollowcast;

import hollowcast.HollowcastException.Kind;
import hollowcast.Internal.Outcome;
import hollowcast.RefusedException.Finding;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Runs {@code hollowcast publish} for a cycle, and turns its output into results, warnings and exceptions. */
final class PublishCommand {
    private static final String WARNING = "warning: ";
    /** The version is published, but an abort or a rollback holds it. A warning says so. */
    private static final int WITHHELD = 13;

    private final ProducerBuilder options;
    private final Workspace workspace;
    /** They begin with the URL. */
    private final List<String> arguments;

    PublishCommand(ProducerBuilder options, List<String> ofCycle, Workspace workspace) {
        this.options = options;
        this.workspace = workspace;
        arguments = new ArrayList<>(List.of(options.url, "--json"));
        if (options.stateDirectory != null) {
            arguments.add("--state-dir=" + options.stateDirectory);
        }
        arguments.addAll(options.arguments);
        arguments.addAll(ofCycle);
    }

    /** Publishes the files of the workspace, and returns the version. */
    long publish(Classes used) throws IOException, InterruptedException {
        boolean isLike = options.like != null && used.mapping().targets().stream()
                .allMatch(target -> target.key().equals(options.like.key(target.name())));
        String own = used.mapping().declarations();
        Outcome outcome = workspace.publish(options.program,
                isLike ? options.like.withUnwritten(Expectation.of(own)) : own, arguments);
        if (outcome.status() != 0 && outcome.status() != WITHHELD) {
            throw failure(outcome, advice(outcome.errors(), used));
        }
        for (String line : outcome.errors().lines().toList()) {
            if (line.startsWith(WARNING)) {
                options.warningListener.accept(line.substring(WARNING.length()));
            } else {
                System.getLogger("hollowcast").log(Level.INFO, line);
            }
        }
        return (Long) ((Map<?, ?>) Json.parse(outcome.output())).get("version");
    }

    /** Returns the types of the newest version. */
    Expectation storedTypes() {
        Outcome outcome = run(Stream.concat(Stream.of("publish", "--stored-types"), arguments.stream()).toList());
        if (outcome.status() != 0) {
            throw failure(outcome, "");
        }
        return Expectation.of(outcome.output());
    }

    private String advice(String errors, Classes used) {
        if (errors.contains("--column")) {
            return "\n  a producer has no --column; use null for such a value, or give the builder a converter";
        }
        return errors.contains("--accept-break") && !used.likeHollow && isBridged()
                ? "\n  to continue a dataset of the bridge from Netflix Hollow, call likeHollow(true)" : "";
    }

    private boolean isBridged() {
        var command = new ArrayList<>(List.of("versions", options.url, "--json"));
        command.addAll(Internal.storeOptions(arguments));
        return run(command).output().contains("\"hollow.version\":");
    }

    private Outcome run(List<String> command) {
        try {
            return workspace.run(options.program, command);
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        } catch (InterruptedException interrupt) {
            throw HollowcastException.interrupted(interrupt);
        }
    }

    private static HollowcastException failure(Outcome outcome, String advice) {
        String message = outcome.errors().replaceFirst("(?m)^error: ", "") + advice;
        if (outcome.output().contains("\"outcome\":\"refused\"")) {
            List<?> findings = (List<?>) ((Map<?, ?>) Json.parse(outcome.output())).get("findings");
            return new RefusedException(message.isEmpty() ? "the version was refused: " + findings : message,
                    findings.stream().map(PublishCommand::finding).toList());
        }
        Kind kind = switch (outcome.status()) {
            case 2, 3 -> Kind.INVALID;
            case 4 -> Kind.NOT_FOUND;
            case 5 -> Kind.CONFLICT;
            case 6 -> Kind.UNAVAILABLE;
            case 7 -> Kind.CORRUPT;
            default -> Kind.INTERNAL;
        };
        return new HollowcastException(kind, "hollowcast ended with status " + outcome.status() + ": " + message, null);
    }

    /** A dry run prints texts. */
    private static Finding finding(Object json) {
        if (json instanceof Map<?, ?> found) {
            return new Finding((String) found.get("check"), (String) found.get("message"));
        }
        String[] parts = json.toString().split(": ", 2);
        return new Finding(parts[0], parts[parts.length - 1]);
    }
}
