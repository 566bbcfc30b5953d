package hollowcast;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;

/** A collection returns as it was published, or the producer warns. */
@SuppressWarnings("serial")
class ContainersTest extends Fixture {
    static final class Tags extends ArrayList<String> {
        Tags() {
            add("new");
        }
    }

    static final class Headers extends TreeMap<String, String> {
        Headers() {
            super(String.CASE_INSENSITIVE_ORDER);
            put("Accept", "*");
        }
    }

    static final class Sized extends ArrayList<String> {
        Sized(int capacity) {
            super(capacity);
        }
    }

    @Test
    void aConstructorSetsTheComparatorButAddsNoElements() {
        @PrimaryKey("id")
        record Page(int id, Tags tags, Headers headers, SortedSet<String> words, BlockingQueue<String> jobs) { }

        var page = new Page(1, new Tags(), new Headers(), new TreeSet<>(Comparator.naturalOrder()),
                new LinkedBlockingQueue<>(List.of("b", "a")));
        page.headers.remove("Accept");
        page.headers.put("Host", "shop");
        builder().build().runCycle(cycle -> cycle.add(page));
        Page found = dataset.open().state().table(Page.class).get(1);
        assertEquals(page.toString(), found.toString());
        assertEquals("shop", found.headers.get("HOST"));
        assertEquals(List.of(), warnings);
    }

    @Test
    void aLostComparatorAndAnUnreadableClassGetAWarning() {
        record Point(int x, int y) { }
        @PrimaryKey("id")
        record Page(int id, List<Map<String, String>> headers, SortedSet<Point> points, Sized lines) { }

        builder().build().runCycle(cycle -> cycle.add(new Page(1, List.of(new Headers()), null, new Sized(1))));
        contains("Page.headers is stored without its comparator", warnings);
        contains("Point is not Comparable", warnings);
        contains("Sized, which has no constructor", warnings);
        rejects("Page.points cannot be read as a SortedSet", () -> dataset.open().state().table(Page.class).get(1));
    }
}
