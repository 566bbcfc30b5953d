import hollowcast.Consumer;
import hollowcast.HollowcastException;
import java.time.Instant;
import java.util.function.Function;

/** The readers in Java for table.py, which describes arguments and output. */
public final class Probe {
    private Probe() { }

    /** The classes have the name of the type. */
    interface Camel {
        record Item(Long unitPrice) { }
    }

    interface Snake {
        record Item(Long unit_price) { }
    }

    interface Primitive {
        record Item(long unitPrice) { }
    }

    /** Answers each argument. */
    public static void main(String[] arguments) throws InterruptedException {
        for (String request : arguments) {
            String[] parts = request.split("=", 2);
            try {
                System.out.println(switch (parts[0]) {
                    case "camel" -> read(parts[1], Camel.Item.class, Camel.Item::unitPrice);
                    case "snake" -> read(parts[1], Snake.Item.class, Snake.Item::unit_price);
                    default -> read(parts[1], Primitive.Item.class, Primitive.Item::unitPrice);
                });
            } catch (HollowcastException error) {
                System.out.println("error\t" + error.getMessage().replace('\n', ' '));
            }
        }
    }

    private static <T> String read(String url, Class<T> type, Function<T, Long> priceOf) throws InterruptedException {
        try (Consumer consumer = Consumer.builder(url).require(type).start()) {
            Long price = priceOf.apply(consumer.state().table(type).get(1L));
            // The agent reports a missing field a moment after the read.
            Instant deadline = Instant.now().plusSeconds(10);
            while (price == null && consumer.status().unfilledFields().isEmpty() && Instant.now().isBefore(deadline)) {
                Thread.sleep(5);
            }
            return (price == null ? 0 : price) + "\t" + String.join(",", consumer.status().unfilledFields());
        }
    }
}
