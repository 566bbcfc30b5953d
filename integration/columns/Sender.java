import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/** Sends each line of input as one transaction to Kafka. A line has a topic, and then keys and values in turn. */
public final class Sender {
    private Sender() { }

    /** Takes the address of the broker, and waits for it to start. */
    public static void main(String[] arguments) {
        Map<String, Object> settings =
                Map.of("bootstrap.servers", arguments[0], "transactional.id", "columns", "max.block.ms", 170_000);
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            producer.initTransactions();
            new BufferedReader(new InputStreamReader(System.in)).lines().forEach(line -> {
                String[] words = line.split("\t");
                producer.beginTransaction();
                for (int at = 1; at < words.length; at += 2) {
                    String value = words[at + 1].equals("null") ? null : words[at + 1];
                    producer.send(new ProducerRecord<>(words[0], words[at], value));
                }
                producer.commitTransaction();
                System.out.println("{}");
            });
        }
    }
}
