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

/** A collection returns as it was published, or it is refused. */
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
    void aLostComparatorOrFieldIsRefused() {
        @PrimaryKey("id")
        record Page(int id, List<Map<String, String>> headers) { }
        class Listing extends ArrayList<String> {
            int total;
        }
        @PrimaryKey("id")
        record Search(int id, Listing results) { }

        rejects("Page.headers: a comparator cannot be stored",
                () -> builder().build().runCycle(cycle -> cycle.add(new Page(1, List.of(new Headers())))));
        rejects("without the field total", () -> builder().types(Search.class).build());
    }

    @Test
    void aCollectionThatReadersCannotBuildIsStoredForOtherClasses() {
        record Point(int x, int y) { }
        @PrimaryKey("id")
        record Page(int id, SortedSet<Point> points, Sized lines) { }
        record Lines(List<String> lines) { }

        var page = new Page(1, null, new Sized(1));
        page.lines.add("first");
        builder().build().runCycle(cycle -> cycle.add(page));
        State state = dataset.open().state();
        rejects("Page.points cannot be read as a SortedSet", () -> state.table(Page.class).get(1));
        assertEquals(List.of("first"), state.table("Page", Lines.class).get(1).lines);
        assertEquals(List.of(), warnings);
    }
}
