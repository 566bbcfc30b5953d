package hollowcast;

import hollowcast.JavaType.Property;
import java.lang.annotation.Annotation;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/** Recognises the fields that a class keeps out of its JSON, because they often hold secrets. */
final class HiddenFields {
    private HiddenFields() { }

    /** Returns the annotation that hides a field, such as {@code @JsonIgnore}. */
    static Optional<String> annotation(JavaType owner, Property property) {
        String name = property.name();
        List<Class<?>> classes = supertypes(owner.raw()).toList();
        Stream<Method> accessors = classes.stream().flatMap(Annotations::methods)
                .filter(method -> isAccessor(method, name));
        return Stream.of(
                on(Stream.concat(Stream.of(property.field()), accessors)).filter(HiddenFields::hidesMember),
                on(classes.stream()).filter(mark -> ignores(mark, name)),
                on(supertypes(property.type().raw())).filter(mark -> isSet(mark, "JsonIgnoreType")))
                .flatMap(marks -> marks).findFirst().map(mark -> "@" + nameOf(mark));
    }

    private static boolean hidesMember(Annotation mark) {
        return isSet(mark, "JsonIgnore") || nameOf(mark).equals("JsonbTransient")
                || nameOf(mark).equals("JsonProperty") && attribute(mark, "access").equals("WRITE_ONLY");
    }

    private static boolean ignores(Annotation mark, String field) {
        return nameOf(mark).equals("JsonIgnoreProperties") && !attribute(mark, "allowGetters").equals("true")
                && List.of((String[]) Annotations.valueOf(mark, "value")).contains(field);
    }

    /** With the value {@code false}, these annotations of Jackson have no effect. */
    private static boolean isSet(Annotation mark, String name) {
        return nameOf(mark).equals(name) && !attribute(mark, "value").equals("false");
    }

    /** Returns an empty string for an attribute that the annotation lacks, as that of another library may. */
    private static String attribute(Annotation mark, String name) {
        return Annotations.methods(mark.annotationType()).anyMatch(method -> method.getName().equals(name))
                ? Annotations.valueOf(mark, name).toString() : "";
    }

    private static boolean isAccessor(Method method, String field) {
        return Annotations.isGetter(method, field) || method.getName().equals(field)
                || method.getName().equalsIgnoreCase("set" + field);
    }

    private static Stream<Class<?>> supertypes(Class<?> type) {
        Stream<Class<?>> parents = Stream.concat(Stream.of(type.getSuperclass()), Stream.of(type.getInterfaces()));
        return Stream.concat(Stream.of(type), parents.filter(Objects::nonNull).flatMap(HiddenFields::supertypes));
    }

    private static Stream<Annotation> on(Stream<? extends AnnotatedElement> elements) {
        return elements.flatMap(element -> Stream.of(element.getAnnotations()));
    }

    /** The package is left out, because frameworks relocate Jackson. */
    private static String nameOf(Annotation mark) {
        return mark.annotationType().getSimpleName();
    }
}
