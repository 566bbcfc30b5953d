package hollowcast;

import java.util.AbstractMap;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/** A map of the reader whose keys or values are byte arrays. They count by their content, as in {@link ValueList}. */
final class ValueMap<K, V> extends AbstractMap<K, V> {
    private final Map<K, V> entries;
    private final Map<Object, V> byContent = new HashMap<>();

    private ValueMap(Map<K, V> entries) {
        this.entries = entries;
        entries.forEach((key, value) -> byContent.put(Content.comparable(key), value));
    }

    /** Returns the entries as a map that cannot be changed. */
    static <K, V> Map<K, V> of(Map<K, V> entries) {
        for (Entry<K, V> entry : entries.entrySet()) {
            if (entry.getKey() instanceof byte[] || entry.getValue() instanceof byte[]) {
                return new ValueMap<>(Collections.unmodifiableMap(entries));
            }
        }
        return Collections.unmodifiableMap(entries);
    }

    @Override
    public Set<Entry<K, V>> entrySet() {
        return entries.entrySet();
    }

    @Override
    public V get(Object key) {
        return byContent.get(Content.comparable(key));
    }

    @Override
    public boolean containsKey(Object key) {
        return byContent.containsKey(Content.comparable(key));
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof ValueMap<?, ?> map && comparable().equals(map.comparable());
    }

    @Override
    public int hashCode() {
        return comparable().hashCode();
    }

    @Override
    public String toString() {
        return Content.text(this);
    }

    private Map<Object, Object> comparable() {
        var copy = new HashMap<Object, Object>();
        byContent.forEach((key, value) -> copy.put(key, Content.comparable(value)));
        return copy;
    }
}
