package hollowcast;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.util.Comparator;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Starts the program, and explains why one that exists cannot run. The system's own errors mislead about that. */
final class Launcher {
    private static final String REMEDY = "; use a build of hollowcast for this system";
    /** The values of {@code os.arch} by the machine in an ELF header. */
    private static final Map<Integer, String> MACHINES = Map.of(62, "amd64", 183, "aarch64");
    private static final int MACHINE_AT = 18;
    private static final Pattern LOADER = Pattern.compile("^#! *(\\S+)|(/[\\w./-]*/ld[\\w.-]+)\0");
    /** The statuses of a shell that cannot run a command. */
    private static final Set<Integer> NOT_RUN = Set.of(126, 127);
    /** How long a diagnosis waits for a process that should end at once. */
    private static final int PATIENCE_SECONDS = 10;

    private Launcher() { }

    static Process start(ProcessBuilder builder) throws IOException {
        try {
            return builder.start();
        } catch (IOException failure) {
            File file = find(builder.command().get(0));
            throw new IOException(file != null ? cannotRun(file, reason(file, failure)) : failure.getMessage()
                    + "; install hollowcast in the PATH, or set HOLLOWCAST_PROGRAM to its path", failure);
        }
    }

    /** Throws the {@link #obstacle}, if there is one. */
    static void check(String program, Process ended) throws IOException {
        Optional<String> obstacle = obstacle(program, ended);
        if (obstacle.isPresent()) {
            throw new IOException(obstacle.get());
        }
    }

    /**
     * Tells whether a process has ended because its program cannot run at all. Starting it succeeds if a library is
     * missing, and also for a foreign format, which the JVM passes to a shell.
     */
    static Optional<String> obstacle(String program, Process ended) {
        File file = find(program);
        if (file == null || !hasEnded(ended) || head(file).startsWith("#!") && !NOT_RUN.contains(ended.exitValue())) {
            return Optional.empty();
        }
        return trial(file).map(failure -> cannotRun(file, foreignMachine(head(file)).orElse(failure) + REMEDY));
    }

    /** Returns how {@code --version} fails. */
    private static Optional<String> trial(File file) {
        try {
            Process trial = new ProcessBuilder(file.getAbsolutePath(), "--version").redirectErrorStream(true).start();
            try (InputStream output = trial.getInputStream()) {
                trial.getOutputStream().close();
                if (!hasEnded(trial) || trial.exitValue() == 0 && output.available() > 0) {
                    return Optional.empty();
                }
                return Optional.of(new String(output.readNBytes(output.available()), ISO_8859_1).lines().findFirst()
                        .map(line -> line.replaceAll("\\P{Print}", "?"))
                        .orElse("it ends with status " + trial.exitValue() + " and no output"));
            } finally {
                trial.destroyForcibly();
            }
        } catch (IOException inconclusive) {
            return Optional.empty();
        }
    }

    private static String reason(File file, IOException failure) {
        if (file.isDirectory()) {
            return "it is a folder; name the program in it";
        } else if (!file.canExecute()) {
            return "there is no permission to execute it; run chmod +x on it, or move it off a noexec mount";
        }
        String head = head(file);
        return foreignMachine(head).or(() -> LOADER.matcher(head).results().findFirst()
                .map(found -> Objects.requireNonNullElse(found.group(1), found.group(2)))
                .filter(loader -> !new File(loader).exists())
                .map(loader -> "its dynamic loader or interpreter " + loader + " is missing"))
                .or(() -> Optional.of("its dynamic loader is missing")
                        .filter(text -> failure.getMessage().matches("(?s).*error(=|: )2\\b.*")))
                .map(text -> text + REMEDY).orElse(failure.getMessage());
    }

    private static Optional<String> foreignMachine(String head) {
        String own = System.getProperty("os.arch");
        if (!head.startsWith("\177ELF") || head.length() <= MACHINE_AT || !MACHINES.containsValue(own)) {
            return Optional.empty();
        }
        return Optional.of(MACHINES.getOrDefault((int) head.charAt(MACHINE_AT), "another one"))
                .filter(built -> !built.equals(own))
                .map(built -> "this system has the architecture " + own + ", but it is built for " + built);
    }

    private static String cannotRun(File file, String reason) {
        return file + " exists, but cannot run: " + reason;
    }

    private static boolean hasEnded(Process process) {
        return process.onExit().completeOnTimeout(null, PATIENCE_SECONDS, TimeUnit.SECONDS).join() != null;
    }

    private static String head(File file) {
        try (InputStream bytes = Files.newInputStream(file.toPath())) {
            return new String(bytes.readNBytes(4096), ISO_8859_1);
        } catch (IOException unreadable) {
            return "";
        }
    }

    /** Returns null if there is no such file. */
    private static File find(String program) {
        if (program.contains("/")) {
            return new File(program).exists() ? new File(program) : null;
        }
        return Stream.of(Objects.toString(Programs.variable("PATH"), "").split(":"))
                .map(folder -> new File(folder.isEmpty() ? "." : folder, program)).filter(File::isFile)
                .min(Comparator.comparing(file -> !file.canExecute())).orElse(null);
    }
}
