package hollowcast;

import hollowcast.Internal.Type;
import hollowcast.JavaType.Property;
import java.lang.reflect.Modifier;
import java.util.Date;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/** Refuses the values of which a producer would store only a part. */
final class Losses {
    private Losses() { }

    /** Wraps the getter of a field that is declared as a class. It also looks behind proxies. */
    static Function<Object, Object> guard(JavaType type, String place, Function<Object, Object> getter) {
        Class<?> declared = type.raw();
        if (declared == Date.class) {
            return check(getter, value -> refuseNanoseconds((Date) value));
        } else if (type.isList() || type.isMap()) {
            refuseFieldsOfCollection(type, place);
            // A class of the program sets its comparator in its constructor.
            boolean isOwnClass = !type.isOfJdk() && !Modifier.isAbstract(declared.getModifiers());
            return declared.isArray() || List.class.isAssignableFrom(declared) || isOwnClass ? getter
                    : check(getter, Losses::refuseComparator);
        } else if (Modifier.isFinal(declared.getModifiers()) || declared.isEnum() || type.isOfJdk()) {
            return getter;
        }
        Set<Class<?>> accepted = ConcurrentHashMap.newKeySet();
        return getter.andThen(given -> {
            if (given == null || given.getClass() == declared) {
                return given;
            }
            Object value = Proxies.unwrap(given);
            if (!accepted.contains(value.getClass())) {
                refuseFurtherFields(declared, JavaType.of(value.getClass()));
                accepted.add(value.getClass());
            }
            return value;
        });
    }

    /** Wraps the getter of an object that is stored as its only field. */
    static Function<Object, Object> guardWrapper(Type wrapper, Function<Object, Object> getter) {
        return check(getter, value -> {
            if (wrapper.members.size() == 1 && wrapper.members.get(0).getter().apply(value) == null) {
                throw new IllegalArgumentException("a " + wrapper.name + " whose value is null would be read back as"
                        + " null; set the field itself to null");
            }
        });
    }

    private static void refuseNanoseconds(Date date) {
        if (date.getClass().getName().equals("java.sql.Timestamp") && date.toInstant().getNano() % 1_000_000 != 0) {
            throw new IllegalArgumentException("a Date would keep only the milliseconds of a java.sql.Timestamp;"
                    + " declare the field as Timestamp or Instant, or copy the value into a new Date");
        }
    }

    private static void refuseComparator(Object container) {
        if (Containers.comparator(container) != null) {
            throw new IllegalArgumentException("a comparator cannot be stored, so the order and the lookups would"
                    + " differ for readers; copy the elements into a collection without one, or declare a subclass"
                    + " whose constructor sets it");
        }
    }

    /** The fields of a class that extends a complete collection are more than its elements. */
    private static void refuseFieldsOfCollection(JavaType type, String place) {
        if (!type.isOfJdk() && Annotations.lineage(type.raw()).anyMatch(parent ->
                parent.getName().startsWith("java.util.") && !Modifier.isAbstract(parent.getModifiers()))) {
            for (Property own : type.declaredProperties()) {
                if (!JavaType.of(own.field().getDeclaringClass()).isOfJdk()) {
                    throw new IllegalArgumentException(place + " would be stored as its elements, without the field "
                            + own.name() + " of " + type.raw().getName()
                            + "; make that field transient, or give the builder a converter");
                }
            }
        }
    }

    private static void refuseFurtherFields(Class<?> declared, JavaType actual) {
        List<String> lost = actual.declaredProperties().stream()
                .filter(property -> !property.field().getDeclaringClass().isAssignableFrom(declared))
                .filter(property -> !Annotations.isTransient(actual, property)).map(Property::name).toList();
        if (!lost.isEmpty()) {
            throw new IllegalArgumentException("a " + actual.raw().getName() + " would be stored as a "
                    + declared.getSimpleName() + " without " + lost + "; declare the field as the subclass, make"
                    + " those fields transient, or give the builder a converter");
        }
    }

    private static Function<Object, Object> check(Function<Object, Object> getter,
            java.util.function.Consumer<Object> check) {
        return owner -> {
            Object value = getter.apply(owner);
            if (value != null) {
                check.accept(value);
            }
            return value;
        };
    }
}
