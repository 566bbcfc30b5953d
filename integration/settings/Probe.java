import hollowcast.Consumer;
import hollowcast.State;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** The consumer in Java for table.py, which describes arguments and output. */
public final class Probe {
    private Probe() { }

    /** Runs until standard input ends. */
    public static void main(String[] arguments) throws IOException {
        var builder = Consumer.builder(arguments[0]);
        var flags = new ArrayList<String>();
        for (String setting : List.of(arguments).subList(1, arguments.length)) {
            String[] parts = setting.split("=", 2);
            String value = parts[1];
            switch (parts[0]) {
                case "name" -> builder.name(value);
                case "ring" -> builder.ring(value);
                case "state-dir" -> builder.stateDirectory(Path.of(value));
                case "packed" -> builder.packed(Boolean.parseBoolean(value));
                case "poll" -> builder.poll(Duration.ofMillis(Long.parseLong(value)));
                case "pace" -> builder.pace(Duration.ofMillis(Long.parseLong(value)));
                case "version" -> builder.pinned(Long.parseLong(value));
                case "type" -> builder.types(value);
                case "part" -> builder.part(Integer.parseInt(value), 2, "Item");
                case "unique" -> builder.uniqueIndex(value, "Item", value);
                default -> flags.add("--" + setting);
            }
        }
        try (Consumer consumer = builder.agent(null, flags.toArray(String[]::new)).start()) {
            while (System.in.read() >= 0) {
                State state = consumer.state();
                System.out.println(state.version() + " " + state.types().size() + " " + state.table("Item").size()
                        + " " + consumer.status().packing().isPresent());
            }
        }
    }
}
