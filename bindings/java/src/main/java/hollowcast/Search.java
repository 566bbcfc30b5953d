package hollowcast;

import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Finds the records that meet conditions on several indexes, each record once. Without a condition, it finds all.
 *
 * <pre>{@code
 * Search<Package> games = state.search(Package.class).equal("tag", "role::program").words("text", "chess eng");
 * long total = games.count();
 * List<Package> page = games.orderBy("size").after(last.size(), last.id()).stream().limit(20).toList();
 * }</pre>
 *
 * <p>A search never changes: each method returns a new one, and any thread may use it. An index that is not on the
 * searched type, or values that do not fit it, throw {@link IllegalArgumentException}.
 *
 * <p>Conditions with one key cost as much as the rarest of them has matches. Beside another condition, a range, a
 * prefix, several keys or a path costs as much as it has matches on its own.
 *
 * @param <T> the class of the records
 */
public final class Search<T> implements Results<T> {
    private final State state;
    private final Query query;
    private final Supplier<? extends Function<Struct, T>> readers;

    Search(State state, Table table, Supplier<? extends Function<Struct, T>> readers) {
        this(state, new Query(table, List.of(), null, false, null), readers);
    }

    private Search(State state, Query query, Supplier<? extends Function<Struct, T>> readers) {
        this.state = state;
        this.query = query;
        this.readers = readers;
    }

    /** Keeps the records that {@link Index#find} finds. */
    public Search<T> equal(String index, Object... values) {
        Index searched = index(index);
        return with(new Term(searched, searched.keysEqualTo(values)));
    }

    /**
     * Keeps the records that {@link Index#find} finds for any of some keys, so none if there is no key.
     *
     * @param keys values, or a list of values for each key of several fields
     */
    public Search<T> anyOf(String index, Collection<?> keys) {
        Index searched = index(index);
        return with(Term.anyOf(searched, keys.stream().map(key -> searched.keysEqualTo(Keys.spread(key))).toList()));
    }

    /** Keeps the records that {@link Index#startingWith} finds. */
    public Search<T> startingWith(String index, Object... values) {
        Index searched = index(index);
        return with(new Term(searched, searched.keysStartingWith(values)));
    }

    /** Keeps the records that {@link Index#range} finds. */
    public Search<T> range(String index, Object from, Object to) {
        Index searched = index(index);
        return with(new Term(searched, searched.keysBetween(from, to)));
    }

    /**
     * Keeps the records that have all words of a text, in any letter case, so all if the text has no word. In a sorted
     * index, the last word is a prefix.
     *
     * @param index is on a field such as {@code "summary:words"}
     */
    public Search<T> words(String index, String text) {
        Index searched = index(index);
        if (!searched.hasWords()) {
            throw new IllegalArgumentException("the index " + index + " has no words; declare it on \"FIELD:words\"");
        }
        List<String> words = searched.wordsOf(text);
        Search<T> search = this;
        for (int at = 0; at < words.size(); at++) {
            boolean isPrefix = searched.isSorted && at == words.size() - 1;
            search = isPrefix ? search.startingWith(index, words.get(at)) : search.equal(index, words.get(at));
        }
        return search;
    }

    /**
     * Returns the records in the order of a sorted index, nulls first. It replaces an earlier order with its direction
     * and cursor. A record with several keys comes at the first one that the walk meets. An index that follows
     * references lacks the records whose references lead nowhere, so the search needs a condition on it too.
     */
    public Search<T> orderBy(String index) {
        Index order = index(index);
        order.checkSorted();
        if (order.hasWords()) {
            throw new IllegalArgumentException(
                    "the index " + index + " is on words, which give no order; declare one on the whole text");
        }
        return ordered(order, false, null);
    }

    /** Makes the order of {@link #orderBy} descending. */
    public Search<T> reversed() {
        return ordered(order("reversed"), true, query.cursor());
    }

    /**
     * Begins behind a key in the order of the search, without reading the records before it. The key need not exist, so
     * that of the last record on a page is a cursor for any version and host. Only {@code LocalTime.MAX} in a
     * {@code time(ns)} needs its record, because it stands for two times.
     *
     * @param values one for each field of the index of {@link #orderBy}, which must include the primary key
     */
    public Search<T> after(Object... values) {
        Index order = order("after");
        return ordered(order, query.isReversed(), order.cursor(values));
    }

    /** Counts the matches, including those that {@link #after} skips. It makes no objects of them. */
    public long count() {
        return query.count();
    }

    /** Converts the records, for example with the constructor of a generated class. */
    public <R> Search<R> map(Function<? super T, ? extends R> convert) {
        return new Search<>(state, query, () -> readers.get().<R>andThen(convert));
    }

    @Override
    public Iterator<T> iterator() {
        return new MappedIterator<>(query.records(), readers.get());
    }

    private Index index(String name) {
        Index index = state.index(name);
        index.checkType(query.table().name());
        return index;
    }

    private Index order(String method) {
        if (query.order() == null) {
            throw new IllegalStateException(method + " needs an order; call orderBy first");
        }
        return query.order();
    }

    private Search<T> with(Term term) {
        return new Search<>(state, query.with(term), readers);
    }

    private Search<T> ordered(Index order, boolean isReversed, byte[] cursor) {
        return new Search<>(state, new Query(query.table(), query.terms(), order, isReversed, cursor), readers);
    }
}
