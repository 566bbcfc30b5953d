package hollowcast;

import hollowcast.JavaType.Property;
import java.lang.annotation.Annotation;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/** Finds the annotations of Netflix Hollow, JPA and Kotlin by their names, so that the library depends on none. */
final class Annotations {
    static final String HOLLOW = "com.netflix.hollow.core.write.objectmapper.";

    private Annotations() { }

    static Annotation hollow(AnnotatedElement element, String name) {
        return find(element, HOLLOW + name);
    }

    /** Returns what Kotlin's compiler has noted about a class, or null for a Java class. */
    static Annotation kotlin(Class<?> type) {
        return find(type, "kotlin.Metadata");
    }

    /** Returns a name that an annotation of Hollow gives, or null. The element can be null. */
    static String hollowName(AnnotatedElement element, String annotation, String attribute) {
        String value = element == null ? null : (String) valueOf(hollow(element, annotation), attribute);
        return value == null || value.isEmpty() ? null : value;
    }

    /** Tells whether a class or one of its fields has an annotation of Hollow. */
    static boolean isOfHollow(Class<?> type) {
        return isAnnotatedByHollow(type) || lineage(type).flatMap(owner -> Stream.of(owner.getDeclaredFields()))
                .filter(field -> (field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0)
                .anyMatch(Annotations::isAnnotatedByHollow);
    }

    static boolean isAnnotatedByHollow(AnnotatedElement element) {
        return Stream.of(element.getAnnotations())
                .anyMatch(annotation -> annotation.annotationType().getName().startsWith(HOLLOW));
    }

    static String typeName(Class<?> type) {
        return Objects.requireNonNullElse(hollowName(type, "HollowTypeName", "name"), type.getSimpleName());
    }

    /** Returns the key that {@link PrimaryKey} or Hollow's annotation declares, or null. */
    static List<String> key(Class<?> type) {
        PrimaryKey ours = type.getAnnotation(PrimaryKey.class);
        String[] fields = ours != null ? ours.value() : (String[]) valueOf(hollow(type, "HollowPrimaryKey"), "fields");
        return fields == null ? null : List.of(fields);
    }

    /** Returns the key that JPA's annotations declare, or null. */
    static List<String> jpaKey(JavaType type) {
        var key = new ArrayList<String>();
        for (Property property : type.declaredProperties()) {
            if (hasJpa(type, property, "Id")) {
                key.add(property.name());
            } else if (hasJpa(type, property, "EmbeddedId")) {
                property.type().declaredProperties().stream().filter(part -> !isTransient(property.type(), part))
                        .forEach(part -> key.add(property.name() + "." + part.name()));
            }
        }
        return key.isEmpty() ? null : key;
    }

    static boolean isTransient(JavaType owner, Property property) {
        return hasJpa(owner, property, "Transient");
    }

    static boolean hasJpa(AnnotatedElement element, String name) {
        return find(element, "jakarta.persistence." + name) != null
                || find(element, "javax.persistence." + name) != null;
    }

    /** As in JPA, the annotations of getters count unless the key is annotated on a field. */
    private static boolean hasJpa(JavaType owner, Property property, String name) {
        return hasJpa(property.field(), name)
                || lineage(owner.raw()).flatMap(Annotations::methods)
                        .anyMatch(method -> isGetter(method, property.name()) && hasJpa(method, name))
                && owner.properties().stream().map(Property::field)
                        .noneMatch(field -> hasJpa(field, "Id") || hasJpa(field, "EmbeddedId"));
    }

    static boolean isGetter(Method method, String field) {
        return method.getName().equalsIgnoreCase("get" + field) || method.getName().equalsIgnoreCase("is" + field);
    }

    static Stream<Method> methods(Class<?> type) {
        try {
            return Stream.of(type.getDeclaredMethods());
        } catch (NoClassDefFoundError optionalDependency) {
            return Stream.empty();
        }
    }

    /** Returns a class and its superclasses. */
    static Stream<Class<?>> lineage(Class<?> type) {
        return Stream.<Class<?>>iterate(type, Objects::nonNull, Class::getSuperclass);
    }

    private static Annotation find(AnnotatedElement element, String name) {
        return Stream.of(element.getAnnotations()).filter(found -> found.annotationType().getName().equals(name))
                .findAny().orElse(null);
    }

    static Object valueOf(Annotation annotation, String attribute) {
        try {
            return annotation == null ? null : annotation.annotationType().getMethod(attribute).invoke(annotation);
        } catch (ReflectiveOperationException failure) {
            throw new IllegalArgumentException("cannot read " + attribute + " of " + annotation, failure);
        }
    }
}
