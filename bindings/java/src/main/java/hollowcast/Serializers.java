package hollowcast;

import java.lang.annotation.Annotation;
import java.lang.reflect.Method;
import java.util.Calendar;
import java.util.Date;
import java.util.Set;
import java.util.stream.Stream;

/** Tells the serializers of Jackson, Gson and JSON-B that may mask a value from those that only format it. */
final class Serializers {
    private static final Set<String> WITH_VALUE = Set.of("JsonAdapter", "JsonbTypeAdapter", "JsonbTypeSerializer");
    private static final Set<String> WRITING_METHODS = Set.of("serialize", "convert", "write", "adaptToJson");

    private Serializers() { }

    /** A serializer can't run without its framework, so its class and that of the values have to decide. */
    static boolean mayHide(Annotation mark, JavaType type) {
        String name = HiddenFields.nameOf(mark);
        if (WITH_VALUE.contains(name)) {
            return classes(mark, "value").anyMatch(serializer -> !onlyFormats(serializer, type));
        }
        return name.equals("JsonSerialize") && (
                classes(mark, "using", "converter").anyMatch(serializer -> !onlyFormats(serializer, type))
                || classes(mark, "contentUsing", "contentConverter").anyMatch(serializer ->
                        !onlyFormats(serializer, type.arguments().isEmpty() ? type : type.arguments().getLast()))
                || classes(mark, "keyUsing").anyMatch(serializer ->
                        !onlyFormats(serializer, type.arguments().isEmpty() ? type : type.arguments().getFirst())));
    }

    /** Returns the classes in some attributes of an annotation, without those that stand for none. */
    static Stream<Class<?>> classes(Annotation mark, String... attributes) {
        return Annotations.methods(mark.annotationType()).map(Method::getName).filter(Set.of(attributes)::contains)
                .map(name -> Annotations.valueOf(mark, name)).filter(Class.class::isInstance)
                .<Class<?>>map(value -> (Class<?>) value)
                .filter(type -> type != Void.class && !type.getSimpleName().equals("None"));
    }

    private static boolean onlyFormats(Class<?> serializer, JavaType type) {
        if (serializer.getName().matches(".*\\.jackson\\.(databind|datatype)\\..*")) {
            // ToStringSerializer calls a method that a class of the program may use to mask itself.
            return !serializer.getSimpleName().equals("NullSerializer")
                    && (!serializer.getSimpleName().equals("ToStringSerializer") || hasPlainText(type));
        }
        // One that takes any object, as a general mask does, was not written to format this class.
        Class<?> raw = Scalars.boxed(type.raw());
        return isFormatted(raw) && Annotations.lineage(serializer).flatMap(Annotations::methods)
                .filter(method -> WRITING_METHODS.contains(method.getName()))
                .flatMap(method -> Stream.of(method.getParameterTypes()))
                .anyMatch(parameter -> parameter != Object.class && parameter.isAssignableFrom(raw));
    }

    private static boolean hasPlainText(JavaType type) {
        return (type.isOfJdk() || type.raw().isPrimitive() || type.raw().isEnum())
                && type.arguments().stream().allMatch(Serializers::hasPlainText);
    }

    static boolean isFormatted(Class<?> type) {
        return Enum.class.isAssignableFrom(type) || type == Boolean.class || type.getName().startsWith("java.time.")
                || Date.class.isAssignableFrom(type) || Calendar.class.isAssignableFrom(type);
    }
}
