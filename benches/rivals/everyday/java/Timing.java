import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.function.IntToLongFunction;
import java.util.regex.Pattern;

/** Runs trials in turns, and prints the thread's CPU time for a record. */
final class Timing {
    static final int BATCH = 32;
    private static final int CHECKED_RECORDS = 20_000;
    private static final int WARM_UP_ROUNDS = 4;
    private static final int RECORDS_PER_CLOCK_READING = 512;
    private static final int ROUNDS = Integer.parseInt(System.getenv().getOrDefault("ROUNDS", "9"));
    private static final long TURN_NANOSECONDS = 20_000_000;
    private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();
    private static final Pattern ONLY = Pattern.compile(System.getenv().getOrDefault("ONLY", ""));

    private record Trial(String read, String reader, int records, IntToLongFunction call) { }

    private final List<Trial> trials = new ArrayList<>();
    private final String form;
    private final String rival;
    private final int keyCount;
    private int position;

    Timing(String form, String rival, int keyCount) {
        this.form = form;
        this.rival = rival;
        this.keyCount = keyCount;
    }

    /** A call reads this many records, beginning with the key at a position. It returns a checksum. */
    void add(String read, int records, IntToLongFunction ours, IntToLongFunction theirs) {
        for (Trial trial : List.of(new Trial(read, form, records, ours), new Trial(read, rival, records, theirs))) {
            if (ONLY.matcher(read + " " + trial.reader).find()) {
                trials.add(trial);
            }
        }
    }

    void measure(String dataset) {
        compareChecksums();
        System.gc();
        for (int round = -WARM_UP_ROUNDS; round < ROUNDS; round++) {
            for (Trial trial : trials) {
                double time = turn(trial);
                if (round >= 0) {
                    System.out.printf(Locale.ROOT, "Java\t%s\t%s\t%s\t%.1f%n", dataset, trial.read, trial.reader, time);
                }
            }
        }
    }

    /** This also warms up a slow reader, which would get too few calls in its turns. */
    private void compareChecksums() {
        var sums = new HashMap<String, Long>();
        for (Trial trial : trials) {
            long sum = 0;
            for (int at = 0; at < CHECKED_RECORDS; at += trial.records) {
                sum += trial.call.applyAsLong(at % (keyCount - BATCH));
            }
            sums.putIfAbsent(trial.read, sum);
            if (sums.get(trial.read) != sum) {
                throw new IllegalStateException(trial.read + ": " + trial.reader + " has other answers");
            }
        }
    }

    private double turn(Trial trial) {
        long start = THREADS.getCurrentThreadCpuTime();
        int records = 0;
        while (THREADS.getCurrentThreadCpuTime() - start < TURN_NANOSECONDS) {
            for (int end = records + RECORDS_PER_CLOCK_READING; records < end; records += trial.records) {
                trial.call.applyAsLong((position + records) % (keyCount - BATCH));
            }
        }
        double time = THREADS.getCurrentThreadCpuTime() - start;
        position = (position + records) % keyCount;
        return time / records;
    }
}
