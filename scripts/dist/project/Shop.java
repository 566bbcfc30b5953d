import hollowcast.Consumer;
import java.time.Duration;
import tables.Tables;

/** Prints the title of a record. */
public final class Shop {
    public static void main(String[] arguments) {
        var builder = Consumer.builder(arguments[0]).accept(Tables.SCHEMA_CHECK);
        try (Consumer consumer = builder.start(Duration.ofMinutes(1))) {
            System.out.println(Tables.ItemTable.of(consumer.state()).get("T-1").title());
        }
    }
}
