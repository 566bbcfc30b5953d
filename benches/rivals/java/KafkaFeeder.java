import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Creates a compacted topic and fills it, for benches/rivals/src/stream.rs. The arguments are the broker and the topic.
 *
 * <p>Each line of the input has a key, a tab and a value. An empty value becomes a tombstone. After an empty line, the
 * feeder prints how many messages the broker has confirmed since the last empty line.
 */
final class KafkaFeeder {
    private KafkaFeeder() { }

    public static void main(String[] arguments) throws Exception {
        String broker = arguments[0];
        String topic = arguments[1];
        try (Admin admin = Admin.create(Map.<String, Object>of("bootstrap.servers", broker))) {
            var compacted = new NewTopic(topic, 1, (short) 1).configs(Map.of("cleanup.policy", "compact"));
            admin.createTopics(List.of(compacted)).all().get();
        }
        // With several requests in flight, a topic that is not ready yet would reject the first one out of order.
        Map<String, Object> settings = Map.of("bootstrap.servers", broker, "batch.size", 512 << 10, "linger.ms", 20,
            "max.in.flight.requests.per.connection", 1);
        var input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        var confirmed = new AtomicLong();
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            for (String line = input.readLine(); line != null; line = input.readLine()) {
                if (line.isEmpty()) {
                    producer.flush();
                    System.out.println(confirmed.getAndSet(0));
                    continue;
                }
                String[] parts = line.split("\t", 2);
                var message = new ProducerRecord<>(topic, parts[0], parts[1].isEmpty() ? null : parts[1]);
                producer.send(message, (metadata, error) -> confirmed.addAndGet(error == null ? 1 : 0));
            }
        }
    }
}
