package hollowcast;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.BufferedReader;
import java.io.IOException;
import java.math.BigInteger;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Replays the recorded sample of format 1. The expected values are the input in ../../integration/corpus/sample.sh. */
class ViewTest extends Fixture {
    private Path sample = Path.of("../../integration/corpus/sample").toAbsolutePath();
    private UnaryOperator<ConsumerBuilder> options = builder -> builder;
    private final CompletableFuture<String> answer = new CompletableFuture<>();

    @Test
    void theSampleOfFormat1() throws Exception {
        try (Consumer consumer = replay("\ntable ", "\nlater line\ntable ")) {
            State state = consumer.state();
            assertEquals("sample.sh", state.tags().get("made by"));
            Table sales = state.table("Sale");
            assertEquals(3, sales.stream().toList().size());
            assertNull(sales.get(2));

            Struct unchanged = sales.get(1);
            Instant moment = Instant.parse("2026-03-04T05:06:07Z");
            assertEquals("Köln", state.follow(unchanged, "shop").getString("address.city"));
            assertEquals(Duration.ofMillis(1500), unchanged.get("took", Duration.class));
            assertEquals(moment, unchanged.get("at", Instant.class));

            Index byTime = state.index("by_time");
            assertEquals(List.of(1, 4),
                    byTime.range(moment, moment.plusMillis(750)).stream().map(sale -> sale.getInt("id")).toList());
            assertEquals(4, byTime.get(moment.plusMillis(500)).getInt("id"));
        }
    }

    @Test
    void theSampleOfAPart() throws Exception {
        sample = sample.resolveSibling("sample-part");
        options = builder -> builder.part(1, 2, "Sale");
        try (Consumer consumer = replay("", "")) {
            Table sales = consumer.state().table("Sale");
            assertEquals(2, sales.size());
            assertEquals(List.of(1500, 3), sales.getMany(1, 4).stream().map(sale -> sale.getInt("took")).toList());
            assertEquals(0, assertThrows(ForeignKeyException.class, () -> sales.get(3)).part());
            // What the C library of xxHash gives for no bytes and this seed.
            assertEquals(25, sales.partOf(64, BigInteger.TWO.pow(63)));
        }
    }

    @ParameterizedTest
    @CsvSource({
        "'\nschema ', '\nneeds partial-types\nschema ', refuse it has only one partition of a type",
        "'\nschema ', '\nneeds teleport\nschema ', refuse it needs the feature teleport",
        "'\nschema ', '\nfile huge 2147483648\nschema ', refuse the file huge exceeds the 2 GiB",
        "file segments/, file missing/, failed cannot map a file",
        "'.seg ', '.seg 1', does not have",
        "'\nshard ', '\nshard 9', failed the view is malformed",
    })
    void viewsThatCannotBeUsed(String before, String after, String expected) throws Exception {
        assertThrows(HollowcastException.class, () -> replay(before, after));
        contains(expected, Line.decode(answer.get()));
    }

    @Test
    void aStartThatTimesOutServesTheVersionThatItHas() throws Exception {
        String view = Files.readString(sample.resolve("view.txt"));
        run(new ProcessBuilder("cp", "-R", sample + "/.", "."));
        Path socket = folder.resolve("agent.sock");
        try (var listener = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            listener.bind(UnixDomainSocketAddress.of(socket));
            // This agent never ends its start, as if it were downloading a newer version.
            Follower.daemon("agent", () -> serve(listener, view, "")).start();
            try (Consumer consumer = Consumer.builder("sample").socket(socket).start(Duration.ofSeconds(3))) {
                assertEquals(view.split(" ")[1], Long.toString(consumer.state().version()));
            }
        }
    }

    /** Starts a consumer on the sample, with an edit of its view. */
    private Consumer replay(String before, String after) throws Exception {
        String view = Files.readString(sample.resolve("view.txt")).replaceFirst(Pattern.quote(before), after);
        run(new ProcessBuilder("cp", "-R", sample + "/.", "."));
        Path socket = folder.resolve("agent.sock");
        try (var listener = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            listener.bind(UnixDomainSocketAddress.of(socket));
            Follower.daemon("agent", () -> serve(listener, view, "done\n")).start();
            return options.apply(Consumer.builder("sample")).socket(socket).start();
        }
    }

    private void serve(ServerSocketChannel listener, String view, String result) {
        try (SocketChannel reader = listener.accept()) {
            var input = new BufferedReader(Channels.newReader(reader, US_ASCII));
            input.lines().filter("start"::equals).findFirst().orElseThrow();
            reader.write(US_ASCII.encode(view));
            answer.complete(input.lines().filter(line -> !line.equals("ping")).findFirst().orElseThrow());
            if ("ok".equals(answer.join())) {
                reader.write(US_ASCII.encode(result));
                input.readLine();
            }
        } catch (IOException failure) {
            answer.completeExceptionally(failure);
        }
    }
}
