package hollowcast;

import java.lang.reflect.Array;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.LinkedList;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.LinkedBlockingDeque;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** Takes arrays and collections apart, and builds those of a declared class. */
final class Containers {
    /** An interface gets the first of these that implements it. */
    private static final List<Class<?>> DEFAULTS = List.of(ArrayList.class, LinkedHashSet.class, TreeSet.class,
            LinkedList.class, LinkedHashMap.class, TreeMap.class, ConcurrentHashMap.class, ConcurrentSkipListMap.class,
            LinkedBlockingDeque.class);

    private Containers() { }

    /** Returns a collection itself, or a view of an array. */
    static Collection<?> elements(Object container) {
        return container instanceof Collection<?> collection ? collection : new AbstractList<Object>() {
            @Override
            public int size() {
                return Array.getLength(container);
            }

            @Override
            public Object get(int at) {
                return Array.get(container, at);
            }
        };
    }

    /** Returns a function that turns an ArrayList, or for a map a LinkedHashMap, into the declared class. */
    @SuppressWarnings({"unchecked", "rawtypes"})
    static UnaryOperator<Object> builder(JavaType type, String place) {
        Class<?> raw = type.raw();
        Class element = type.element(0, place).raw();
        if (raw.isArray()) {
            return list -> array(element, (List<?>) list);
        } else if (raw.isAssignableFrom(type.isMap() ? LinkedHashMap.class : ArrayList.class)) {
            return Reading.UNCHANGED;
        }
        Class<?> chosen = DEFAULTS.stream().filter(raw::isAssignableFrom).findFirst().orElse(raw);
        if (isSorted(raw) && type.isOfJdk() && !Comparable.class.isAssignableFrom(element)
                && !Modifier.isAbstract(element.getModifiers()) && element != Object.class) {
            throw new IllegalArgumentException(place + " cannot be read as a " + raw.getSimpleName() + ", because "
                    + element.getName() + " is not Comparable; implement that, or declare a List, Set or Map");
        }
        try {
            if (Modifier.isAbstract(chosen.getModifiers()) && raw != EnumSet.class) {
                // Guava's immutable collections have this method.
                Method copy = raw.getMethod("copyOf", type.isMap() ? Map.class : Collection.class);
                return content -> Instances.call(() -> copy.invoke(null, content));
            }
            Supplier<Object> empty = raw == EnumSet.class ? () -> EnumSet.noneOf(element)
                    : raw == EnumMap.class ? () -> new EnumMap(element) : Instances.constructed(chosen);
            return content -> {
                Object container = empty.get();
                // What a constructor adds is already among the stored elements, unless it was removed.
                if (container instanceof Map map) {
                    map.clear();
                    map.putAll((Map) content);
                } else {
                    ((Collection) container).clear();
                    ((Collection) container).addAll((Collection) content);
                }
                return container;
            };
        } catch (NoSuchMethodException missing) {
            throw new IllegalArgumentException(place + " is a " + raw.getName() + ", which has no constructor without"
                    + " arguments; declare it as List, Set or Map, or give the builder a converter", missing);
        }
    }

    /** Returns null for a collection or map that is unsorted or has the natural order. */
    static Comparator<?> comparator(Object container) {
        Comparator<?> order = container instanceof SortedMap<?, ?> map ? map.comparator()
                : container instanceof SortedSet<?> set ? set.comparator()
                : container instanceof PriorityQueue<?> queue ? queue.comparator() : null;
        // Both the JDK and Guava have such a class.
        return order == null || order.getClass().getSimpleName().startsWith("NaturalOrder") ? null : order;
    }

    private static boolean isSorted(Class<?> type) {
        return Stream.of(SortedMap.class, SortedSet.class, PriorityQueue.class)
                .anyMatch(sorted -> sorted.isAssignableFrom(type));
    }

    private static Object array(Class<?> element, List<?> values) {
        Object array = Array.newInstance(element, values.size());
        for (int at = 0; at < values.size(); at++) {
            Array.set(array, at, values.get(at));
        }
        return array;
    }
}
