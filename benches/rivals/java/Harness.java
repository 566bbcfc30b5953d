import com.sun.management.OperatingSystemMXBean;
import com.sun.management.ThreadMXBean;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;

/**
 * A writer and a reader of movies of type {@code M}. Commands come from src/programs/java.rs, with records as
 * src/packed.rs writes them. Each reply is a line of numbers. Times are in nanoseconds.
 */
abstract class Harness<M> {
    static final DataInputStream INPUT = new DataInputStream(new BufferedInputStream(System.in));
    static final int RATINGS = 5;
    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    private static final OperatingSystemMXBean SYSTEM =
        (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();

    /** The compiler does not know that this is zero, so {@code key ^ (last & zero)} waits for the last answer. */
    int zero;

    /** Elapsed time and CPU time. */
    record Time(long elapsed, long cpu) { }

    interface Work {
        void run() throws Exception;
    }

    abstract M readMovie() throws Exception;

    /** Returns the version, both times to publish, the time to start, and the bytes of records and index. */
    abstract long[] begin(Path folder, List<M> all) throws Exception;

    /** Returns the version, both times to publish, the time to refresh, and the time to go back. */
    abstract long[] change(List<M> upserts, int[] removed, List<String> oldTitles) throws Exception;

    /** Replaces the reader by one of downloaded files, and returns the time. No change may follow. */
    long open(Path download) throws Exception {
        throw new UnsupportedOperationException("only rivals start from downloaded files");
    }

    abstract int year(int id) throws IOException;

    abstract String title(int id) throws IOException;

    abstract int yearByTitle(String title) throws IOException;

    abstract long allYears() throws IOException;

    /** Answers commands until the input ends. */
    final void serve() throws Exception {
        for (String command = readText(); !command.isEmpty(); command = readText()) {
            long[] reply = switch (command) {
                case "begin" -> begin(Path.of(readText()), readList(INPUT.readInt(), this::readMovie));
                case "change" -> change(readList(INPUT.readInt(), this::readMovie), readIds(), readTexts());
                case "open" -> new long[] {open(Path.of(readText()))};
                default -> answer(command, readIds(), readTexts());
            };
            for (long number : reply) {
                System.out.print(number + " ");
            }
            System.out.println();
        }
    }

    private long[] answer(String question, int[] ids, List<String> titles) throws IOException {
        long allocated = THREADS.getCurrentThreadAllocatedBytes();
        long begun = System.nanoTime();
        long sum = switch (question) {
            case "Key" -> yearsIsolated(ids);
            case "KeyLoop", "KeyBatch" -> yearsInLoop(ids);
            case "KeyText" -> titlesIsolated(ids);
            case "Index" -> yearsByTitle(titles);
            case "Scan" -> allYears();
            default -> throw new IllegalArgumentException(question);
        };
        return new long[] {sum, System.nanoTime() - begun, THREADS.getCurrentThreadAllocatedBytes() - allocated};
    }

    private long yearsIsolated(int[] ids) throws IOException {
        long sum = 0;
        for (int id : ids) {
            sum += year(id ^ ((int) sum & zero));
        }
        return sum;
    }

    private long yearsInLoop(int[] ids) throws IOException {
        long sum = 0;
        for (int id : ids) {
            sum += year(id);
        }
        return sum;
    }

    private long titlesIsolated(int[] ids) throws IOException {
        long sum = 0;
        for (int id : ids) {
            String title = title(id ^ ((int) sum & zero));
            sum += title.charAt(title.length() - 1);
        }
        return sum;
    }

    private long yearsByTitle(List<String> titles) throws IOException {
        long sum = 0;
        for (int at = 0; at < titles.size(); at++) {
            sum += yearByTitle(titles.get(at ^ ((int) sum & zero)));
        }
        return sum;
    }

    /** Collects garbage and waits for free pages first, so that no step pays for the one before. */
    static Time time(Work work) throws Exception {
        System.gc();
        System.out.println("waiting");
        INPUT.readByte();
        long cpu = SYSTEM.getProcessCpuTime();
        long begun = System.nanoTime();
        work.run();
        return new Time(System.nanoTime() - begun, SYSTEM.getProcessCpuTime() - cpu);
    }

    /** Returns an empty text at the end of the input. */
    static String readText() throws IOException {
        return new String(INPUT.readNBytes(Math.max(0, INPUT.read())), StandardCharsets.UTF_8);
    }

    static <T> List<T> readList(int length, Callable<T> readElement) throws Exception {
        List<T> list = new ArrayList<>(length);
        while (list.size() < length) {
            list.add(readElement.call());
        }
        return list;
    }

    private static List<String> readTexts() throws Exception {
        return readList(INPUT.readInt(), Harness::readText);
    }

    private static int[] readIds() throws Exception {
        return readList(INPUT.readInt(), INPUT::readInt).stream().mapToInt(id -> id).toArray();
    }
}
