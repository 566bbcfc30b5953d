package hollowcast;

import hollowcast.JavaType.Property;
import hollowcast.KotlinMetadata.Declaration;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Finds the fields of Kotlin classes that would not get the values which their source code suggests. */
record KotlinFields(Converters converters) {
    private static final String DURATION = "kotlin.time.Duration";
    private static final Set<String> UNSIGNED_LONGS = Set.of("kotlin.ULong", "kotlin.ULongArray");
    private static final Pattern UNSIGNED = Pattern.compile("kotlin\\.U(Byte|Short|Int|Long)(Array)?");

    /** Refuses a field that holds durations or unsigned numbers. {@code stored} is null for a producer. */
    void checkType(Property property, String place, ValueType stored) {
        String inlined = inlinedClass(property.field());
        String found = inlined != null ? inlined : boxedClass(property.type());
        if (DURATION.equals(found)) {
            throw new IllegalArgumentException(place + " holds a " + found + ", which would be read and published as"
                    + " its internal bits; declare it as java.time.Duration");
        } else if (found != null && !(UNSIGNED_LONGS.contains(found) && isUInt64(stored))) {
            throw new IllegalArgumentException(place + " holds a " + found + ", which would be read and published as"
                    + " a signed number; declare it as a wider signed type");
        }
    }

    /**
     * Returns the type that a field is read from. A ULong is compiled to a {@code long} with the same bits, so for that
     * field a UInt64 counts as an Int64.
     */
    static ValueType seenBy(Property property, ValueType stored) {
        if (!isUInt64(stored)) {
            return stored;
        }
        Field field = property.field();
        String holder = Objects.requireNonNullElse(inlinedClass(field), field.getDeclaringClass().getName());
        return UNSIGNED_LONGS.contains(holder) ? signed(stored) : stored;
    }

    private static ValueType signed(ValueType stored) {
        return stored.isUInt64() ? ValueType.plain("Int64", "") : ValueType.list(signed(stored.element()), "", "");
    }

    /** Warns of the fields that are not among {@code read}, if no constructor will give them their initial values. */
    static void checkSkippedConstructor(Class<?> type, Set<Field> read, Warnings warnings) {
        Annotations.lineage(type).filter(owner -> Annotations.kotlin(owner) != null && skipsConstructor(type))
                .flatMap(owner -> Stream.of(owner.getDeclaredFields()))
                .filter(field -> !read.contains(field) || field.getName().endsWith("$delegate"))
                .filter(KotlinFields::hasInitialValue)
                .forEach(field -> warnings.once(type.getName() + "." + field.getName() + " is null or 0 instead of its"
                        + " default, because no constructor runs; add a constructor without parameters,"
                        + " or compute the value in a getter"));
    }

    /** Tells whether the type of a property excludes null. Kotlin itself guards one that is lateinit. */
    static boolean forbidsNull(Property property) {
        Declaration declared = declarationOf(property.field());
        return declared != null && !declared.isNullable() && !declared.isLateinit();
    }

    /** Tells whether a class is a value class, for which the compiler adds a method that makes the box. */
    static boolean isValueClass(Class<?> type) {
        return Annotations.kotlin(type) != null
                && Stream.of(type.getDeclaredMethods()).anyMatch(method -> method.getName().equals("box-impl"));
    }

    private static boolean skipsConstructor(Class<?> type) {
        return !type.isRecord()
                && Stream.of(type.getDeclaredConstructors()).allMatch(one -> one.getParameterCount() > 0);
    }

    private static boolean hasInitialValue(Field field) {
        Declaration declared = declarationOf(field);
        return !Modifier.isStatic(field.getModifiers()) && !field.isSynthetic()
                && (declared == null || !declared.isLateinit());
    }

    private static boolean isUInt64(ValueType stored) {
        return stored != null && (stored.isUInt64() || isUInt64(stored.element()));
    }

    private static boolean isMisread(String className) {
        return className.equals(DURATION) || UNSIGNED.matcher(className).matches();
    }

    private static Declaration declarationOf(Field field) {
        return KotlinMetadata.of(field.getDeclaringClass()).get(field.getName());
    }

    /** Returns the misread class that the compiler has replaced by its content, also within a value class; or null. */
    private static String inlinedClass(Field field) {
        Declaration declared = declarationOf(field);
        if (declared == null || declared.className().isEmpty()
                || declared.className().equals(field.getType().getName())) {
            return null;
        } else if (isMisread(declared.className())) {
            return declared.className();
        }
        try {
            Class<?> valueClass =
                    Class.forName(declared.className(), false, field.getDeclaringClass().getClassLoader());
            return JavaType.of(valueClass).declaredProperties().stream().map(Property::field)
                    .filter(content -> content.getType() == field.getType() && !content.equals(field))
                    .findAny().map(KotlinFields::inlinedClass).orElse(null);
        } catch (ClassNotFoundException noValueClass) {
            // Types such as kotlin.IntArray exist only in the compiler.
            return null;
        }
    }

    /** Returns the misread class of a nullable field or of elements, unless it has a converter; or null. */
    private String boxedClass(JavaType type) {
        if (converters.forClass(type.raw()) != null) {
            return null;
        }
        return isMisread(type.raw().getName()) ? type.raw().getName()
                : type.arguments().stream().map(this::boxedClass).filter(Objects::nonNull).findFirst().orElse(null);
    }
}
