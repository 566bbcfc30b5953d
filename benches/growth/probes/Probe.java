import hollowcast.Consumer;
import hollowcast.Struct;
import hollowcast.Table;
import java.io.IOException;

/** Measures the features of the library for Java. libraries.py describes arguments and output. */
public final class Probe {
    /** Keeps the compiler from leaving a read out. */
    private static long sink;

    private Probe() { }

    /** Takes the URL and the number of calls. */
    public static void main(String[] arguments) throws IOException {
        int calls = Integer.parseInt(arguments[1]);
        long began = System.nanoTime();
        try (Consumer consumer = Consumer.builder(arguments[0]).start()) {
            System.out.println("start\t" + (System.nanoTime() - began) / 1e9);
            Table table = consumer.state().table("T0");
            report("read one field", calls, () -> sink += table.get("K-0").getLong("stock"));
            report("read one record", calls, () -> sink += table.get("K-0").toMap().size());
            report("scan", 1, () -> {
                for (Struct record : table) {
                    sink += record.getLong("stock") < 0 ? 1 : 0;
                }
            });
            System.out.println("waiting");
            System.in.read();
            report("refresh of one record", 1, consumer::refresh);
        }
    }

    private static void report(String feature, int calls, Runnable call) {
        long began = System.nanoTime();
        for (int done = 0; done < calls; done++) {
            call.run();
        }
        System.out.println(feature + "\t" + (System.nanoTime() - began) / 1e9 / calls);
    }
}
