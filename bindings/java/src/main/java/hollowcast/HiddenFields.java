package hollowcast;

import hollowcast.JavaType.Property;
import java.lang.annotation.Annotation;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/** Recognises the fields that a class keeps out of its JSON, because they often hold secrets. */
final class HiddenFields {
    private HiddenFields() { }

    /** Returns the annotation that hides a field or a part of it, such as {@code @JsonIgnore}. */
    static Optional<String> annotation(JavaType owner, Property property) {
        return Stream.of(
                on(members(owner, property)).filter(mark -> hidesMember(mark) || hidesPart(mark, property.type())
                        || Serializers.mayHide(mark, property.type())),
                on(supertypes(owner.raw())).filter(mark -> leavesOut(mark, owner, property)
                        || !owner.raw().isEnum() && Serializers.mayHide(mark, owner)),
                jsonValue(owner, property),
                on(supertypes(property.type().raw())).filter(mark -> isSet(mark, "JsonIgnoreType")))
                .flatMap(marks -> marks).findFirst().map(mark -> "@" + nameOf(mark));
    }

    /**
     * The member with {@code @JsonValue} is all that the JSON of a class shows, so it hides the other fields. It only
     * formats an enum, and a class that wraps one date, bool or enum.
     */
    private static Stream<Annotation> jsonValue(JavaType owner, Property property) {
        if (owner.raw().isEnum() || on(members(owner, property)).anyMatch(mark -> isSet(mark, "JsonValue"))
                || Serializers.isFormatted(Scalars.boxed(property.type().raw()))
                        && owner.declaredProperties().size() == 1) {
            return Stream.empty();
        }
        return on(supertypes(owner.raw()).<AnnotatedElement>flatMap(parent ->
                        Stream.concat(Stream.of(parent.getDeclaredFields()), Annotations.methods(parent))))
                .filter(mark -> isSet(mark, "JsonValue"));
    }

    private static boolean hidesMember(Annotation mark) {
        return isSet(mark, "JsonIgnore") || nameOf(mark).equals("JsonbTransient")
                || nameOf(mark).equals("JsonProperty") && attribute(mark, "access").equals("WRITE_ONLY");
    }

    /** On a field, an annotation can leave out a field of its value. For a relation, that only ends a cycle. */
    private static boolean hidesPart(Annotation mark, JavaType type) {
        return type.arguments().stream().anyMatch(argument -> hidesPart(mark, argument))
                || !type.isOfJdk() && !type.raw().isEnum() && type.declaredProperties().stream().anyMatch(part ->
                        leavesOut(mark, type, part) && !Annotations.isTransient(type, part)
                        && on(members(type, part)).noneMatch(own -> nameOf(own).matches("(One|Many)To(One|Many)")));
    }

    private static boolean leavesOut(Annotation mark, JavaType owner, Property property) {
        return switch (nameOf(mark)) {
            case "JsonIgnoreProperties" -> !attribute(mark, "allowGetters").equals("true")
                    && lists(mark, owner, property);
            case "JsonIncludeProperties" -> !lists(mark, owner, property);
            case "JsonSerialize" -> Serializers.classes(mark, "as", "contentAs").anyMatch(shown ->
                    shown.isAssignableFrom(owner.raw()) && !has(shown, property));
            default -> false;
        };
    }

    /** Such a list has the names in JSON, which an annotation or a naming strategy may have changed. */
    private static boolean lists(Annotation mark, JavaType owner, Property property) {
        Stream<String> given = on(members(owner, property)).filter(own -> nameOf(own).equals("JsonProperty"))
                .map(own -> attribute(own, "value"));
        return Stream.concat(Stream.of(property.name()), given).anyMatch(name ->
                Stream.of((String[]) Annotations.valueOf(mark, "value")).anyMatch(one -> Layout.isSimilar(one, name)));
    }

    private static boolean has(Class<?> type, Property property) {
        return property.field().getDeclaringClass().isAssignableFrom(type)
                || accessors(type, property).findAny().isPresent();
    }

    private static Stream<AnnotatedElement> members(JavaType owner, Property property) {
        return Stream.concat(Stream.of(property.field()), accessors(owner.raw(), property));
    }

    private static Stream<Method> accessors(Class<?> type, Property property) {
        return supertypes(type).flatMap(Annotations::methods).filter(method -> isAccessor(method, property.name()));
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
        return elements.flatMap(element -> Stream.of(element.getAnnotations())).flatMap(HiddenFields::unbundled);
    }

    /** An annotation of the program, such as {@code @Sensitive}, can stand for those of Jackson. */
    private static Stream<Annotation> unbundled(Annotation mark) {
        boolean isBundle = Stream.of(mark.annotationType().getAnnotations())
                .anyMatch(inner -> nameOf(inner).equals("JacksonAnnotationsInside"));
        return isBundle ? on(Stream.of(mark.annotationType())) : Stream.of(mark);
    }

    /** The package is left out, because frameworks relocate Jackson. */
    static String nameOf(Annotation mark) {
        return mark.annotationType().getSimpleName();
    }
}
