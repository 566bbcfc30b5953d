package hollowcast;

import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Starts the program, and reports one that cannot run. */
final class Launcher {
    /** A higher exit status tells of a signal. */
    private static final int LAST_OWN_STATUS = 128;
    /** How long a process that has closed its output may take to end. */
    private static final int PATIENCE_SECONDS = 10;

    private Launcher() { }

    static Process start(ProcessBuilder builder) throws IOException {
        try {
            return builder.start();
        } catch (IOException failure) {
            Throwable reason = failure.getCause() == null ? failure : failure.getCause();
            throw new IOException(cannotRun(builder.command().get(0), reason.getMessage()), failure);
        }
    }

    /** Throws the {@link #obstacle}, if there is one, with what the process has written instead of an answer. */
    static void check(String program, Process silent, String errors) throws IOException {
        Optional<String> obstacle = obstacle(program, silent);
        if (obstacle.isPresent()) {
            throw new IOException((obstacle.get() + "\n" + errors).strip());
        }
    }

    /**
     * Explains a process that has ended without an answer, unless it was killed. Starting it succeeds if a library is
     * missing, and also for a foreign format, which the JVM passes to a shell.
     */
    static Optional<String> obstacle(String program, Process silent) {
        return within(PATIENCE_SECONDS, silent.onExit())
                .map(Process::exitValue).filter(status -> status <= LAST_OWN_STATUS)
                .map(status -> cannotRun(program, "it ends with status " + status + " and no answer"));
    }

    /**
     * Waits for a result, also if interrupted. {@code completeOnTimeout} would start a thread that never ends, and that
     * keeps the class loader of its creator alive.
     */
    static <T> Optional<T> within(int seconds, Future<T> result) {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
        boolean isInterrupted = false;
        try {
            while (true) {
                try {
                    return Optional.ofNullable(result.get(end - System.nanoTime(), TimeUnit.NANOSECONDS));
                } catch (InterruptedException interrupt) {
                    isInterrupted = true;
                }
            }
        } catch (ExecutionException | TimeoutException none) {
            return Optional.empty();
        } finally {
            if (isInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private static String cannotRun(String program, String reason) {
        return "cannot run " + program + ": " + reason
                + "; install a build of hollowcast for this system in the PATH, or set HOLLOWCAST_PROGRAM to its path";
    }
}
