package hollowcast;

import hollowcast.Internal.Type;
import hollowcast.JavaType.Property;
import java.lang.reflect.Modifier;
import java.math.BigDecimal;
import java.util.Collection;
import java.util.Date;
import java.util.List;
import java.util.Set;
import java.util.function.Function;

/** Warns of the values that a producer stores although they will not be read back equal. */
record Losses(Warnings warnings) {
    /** Wraps the getter of a field that is declared as a class. It also looks behind proxies. */
    Function<Object, Object> watch(JavaType type, String place, Function<Object, Object> getter) {
        Class<?> declared = type.raw();
        if (declared == BigDecimal.class) {
            return check(getter, value -> decimal((BigDecimal) value, place));
        } else if (declared == Date.class) {
            return check(getter, value -> date((Date) value, place));
        } else if (declared == Collection.class) {
            return check(getter, value -> {
                if (value instanceof Set) {
                    warnings.once(place, () -> place + " holds a set, which is read back as a list; declare it as Set");
                }
            });
        } else if (type.isList() || type.isMap()) {
            collection(type, place);
            readable(type, place);
            // A class of the program sets its comparator in its constructor.
            boolean isOwnClass = !type.isOfJdk() && !Modifier.isAbstract(declared.getModifiers());
            return declared.isArray() || List.class.isAssignableFrom(declared) || isOwnClass ? getter
                    : check(getter, value -> comparator(value, place));
        } else if (Modifier.isFinal(declared.getModifiers()) || declared.isEnum() || type.isOfJdk()) {
            return getter;
        }
        return getter.andThen(value -> value == null || value.getClass() == declared ? value
                : subclass(declared, Proxies.unwrap(value), place));
    }

    /** Wraps the getter of an object that is stored as its only field. */
    Function<Object, Object> watchWrapper(Type wrapper, String place, Function<Object, Object> getter) {
        return check(getter, value -> {
            if (wrapper.members.size() == 1 && wrapper.members.get(0).getter().apply(value) == null) {
                warnings.once(place, () -> place + " holds a " + wrapper.name + " whose value is null, which is read"
                        + " back as null; set the field itself to null");
            }
        });
    }

    /** Warns that the records of a subclass are not among those of its superclass. */
    void separateType(Class<?> subclass, Class<?> parent) {
        warnings.once(subclass.getName() + " is stored as a type of its own, so readers of " + parent.getSimpleName()
                + " do not find its records; if that is intended, pass the class to the builder's types");
    }

    private void decimal(BigDecimal number, String place) {
        if (number.scale() < 0 || number.scale() > 0 && number.stripTrailingZeros().scale() != number.scale()) {
            warnings.once(place, () -> place + " is stored without its scale, so " + number + " is read back as "
                    + number.stripTrailingZeros().toPlainString() + "; compare with compareTo, or restore the scale in"
                    + " a converter");
        }
    }

    private void date(Date date, String place) {
        if (date.getClass().getName().equals("java.sql.Timestamp") && date.toInstant().getNano() % 1_000_000 != 0) {
            warnings.once(place, () -> place + " holds a java.sql.Timestamp, of which a Date keeps only the"
                    + " milliseconds; declare it as Timestamp or Instant");
        } else if (date.getClass().getName().equals("java.sql.Date")) {
            warnings.once(place, () -> place + " holds a java.sql.Date, which a java.util.Date stores as an instant, so"
                    + " readers in another time zone can see another day; declare it as java.sql.Date or LocalDate");
        }
    }

    private void comparator(Object container, String place) {
        if (Containers.comparator(container) != null) {
            warnings.once(place, () -> place + " is stored without its comparator, so its order and lookups differ when"
                    + " it is read back; use a List, or declare a subclass whose constructor sets the comparator");
        }
    }

    /** It only warns, because readers can still declare another class. */
    private void readable(JavaType type, String place) {
        type.element(0, place).known(place);
        try {
            Containers.builder(type, place);
        } catch (IllegalArgumentException unreadable) {
            warnings.once(unreadable.getMessage());
        }
    }

    /** The fields of a class that extends a complete collection are more than its elements. */
    private void collection(JavaType type, String place) {
        if (!type.isOfJdk() && Annotations.lineage(type.raw()).anyMatch(parent ->
                parent.getName().startsWith("java.util.") && !Modifier.isAbstract(parent.getModifiers()))) {
            type.declaredProperties().stream().filter(own -> !JavaType.of(own.field().getDeclaringClass()).isOfJdk())
                    .forEach(own -> warnings.once(place + " is stored as its elements, without the field " + own.name()
                            + " of " + type.raw().getName() + "; give the builder a converter"));
        }
    }

    private Object subclass(Class<?> declared, Object value, String place) {
        Class<?> actual = value.getClass();
        warnings.once(List.of(place, actual), () -> {
            List<String> lost = JavaType.of(actual).declaredProperties().stream()
                    .filter(property -> !property.field().getDeclaringClass().isAssignableFrom(declared))
                    .map(Property::name).toList();
            return actual == declared || actual.isAnonymousClass() && lost.isEmpty() ? null
                    : place + " holds a " + actual.getName() + ", which is stored as a " + declared.getSimpleName()
                    + (lost.isEmpty() ? "" : " without " + lost)
                    + "; declare the field as the subclass, or give the builder a converter";
        });
        return value;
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
