import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;

/** Times calls in turns, and prints the rows of the table. */
final class Figures {
    /** Stands for a figure or a bound that a row does not have. */
    static final double NONE = Double.NaN;
    private static final int WARM_UP_ROUNDS = 10;
    private static final long TURN_NANOSECONDS = 20_000_000;
    private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

    private final int rounds;

    Figures(int rounds) {
        this.rounds = rounds;
        System.out.println("| operation | Hollowcast | bound | Netflix Hollow |\n|---|--:|--:|--:|");
    }

    /** Prints the median CPU time of two calls, which must both return {@code expected}. Hollow's can be null. */
    void compare(String operation, double bound, long expected, LongSupplier ours, LongSupplier hollows) {
        var own = new ArrayList<Double>();
        var rival = new ArrayList<Double>();
        for (int round = 0; round < WARM_UP_ROUNDS + rounds; round++) {
            own.add(microseconds(operation, expected, ours));
            rival.add(hollows == null ? NONE : microseconds(operation + " in Hollow", expected, hollows));
        }
        print(operation + ", µs", median(own), bound, median(rival));
    }

    /** Returns the median of the measured rounds, which follow those of the warm-up. */
    double median(List<Double> all) {
        return all.stream().skip(all.size() - rounds).sorted().toList().get(rounds / 2);
    }

    /** Prints a row, with our figure in bold if it exceeds its bound. */
    void print(String label, double ours, double bound, double hollows) {
        String own = ours > bound ? "**" + digits(ours) + "**" : digits(ours);
        System.out.println("| " + String.join(" | ", label, own, digits(bound), digits(hollows)) + " |");
    }

    private static String digits(double figure) {
        return Double.isNaN(figure) ? "–"
                : BigDecimal.valueOf(figure).round(new MathContext(3)).stripTrailingZeros().toPlainString();
    }

    /** The batches grow, because reading the clock takes longer than the fastest calls. */
    private static double microseconds(String operation, long expected, LongSupplier call) {
        long start = THREADS.getCurrentThreadCpuTime();
        long calls = 0;
        while (THREADS.getCurrentThreadCpuTime() - start < TURN_NANOSECONDS) {
            for (long end = 2 * calls + 1; calls < end; calls++) {
                long answer = call.getAsLong();
                if (answer != expected) {
                    throw new IllegalStateException(operation + ": the answer is " + answer + ", not " + expected);
                }
            }
        }
        return (THREADS.getCurrentThreadCpuTime() - start) / 1e3 / calls;
    }
}
