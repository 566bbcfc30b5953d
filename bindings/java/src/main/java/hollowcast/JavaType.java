package hollowcast;

import java.lang.reflect.Field;
import java.lang.reflect.GenericArrayType;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.WildcardType;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A class with its type arguments. That of an array is the type of its elements.
 *
 * @param variable the name of a type variable whose argument is unknown; otherwise null
 */
record JavaType(Class<?> raw, List<JavaType> arguments, String variable) {
    /** A field that is neither static nor transient, with its type as the class of the object resolves it. */
    record Property(Field field, JavaType type) {
        String name() {
            return field.getName();
        }

        Object get(Object owner) {
            try {
                return field.get(owner);
            } catch (IllegalAccessException closed) {
                throw new IllegalArgumentException("cannot read " + field + "; open its package to hollowcast", closed);
            }
        }
    }

    static JavaType of(Class<?> raw, JavaType... arguments) {
        return new JavaType(raw, raw.isArray() ? List.of(of(raw.getComponentType())) : List.of(arguments), null);
    }

    /** Returns the class. {@code place} names the field in the error for an unknown one. */
    Class<?> known(Object place) {
        if (variable != null) {
            throw new IllegalArgumentException(place + " has the type " + variable + ", whose argument is unknown;"
                    + " declare the argument in a field or a subclass");
        }
        return raw;
    }

    boolean isMap() {
        return Map.class.isAssignableFrom(raw);
    }

    boolean isList() {
        return Collection.class.isAssignableFrom(raw) || raw.isArray() && raw != byte[].class && raw != char[].class;
    }

    boolean isOfJdk() {
        return raw.getName().startsWith("java.");
    }

    /** Returns the type of the elements of a collection, array or Optional, or of the keys (0) or values of a map. */
    JavaType element(int at, Object place) {
        JavaType container = isMap() ? as(Map.class) : isList() && !raw.isArray() ? as(Collection.class) : this;
        if (arguments.isEmpty() && raw.getTypeParameters().length > 0 || container.arguments.isEmpty()) {
            throw new IllegalArgumentException(place + " does not tell the class of its elements; add the objects one"
                    + " by one, or give a field a type such as List<String>");
        }
        return container.arguments.get(at);
    }

    /** Lists the fields in Hollow's order, which decides the order of sets: those of a superclass come last. */
    List<Property> properties() {
        var found = new ArrayList<Property>();
        for (JavaType owner = this; owner.raw.getSuperclass() != null && owner.raw != Enum.class;
                owner = owner.resolve(owner.raw.getGenericSuperclass())) {
            for (Field field : owner.raw.getDeclaredFields()) {
                if ((field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0
                        && !field.getName().equals("__assigned_ordinal")
                        && Annotations.hollow(field, "HollowTransient") == null) {
                    field.trySetAccessible();
                    found.add(new Property(field, owner.resolve(field.getGenericType())));
                }
            }
        }
        return found;
    }

    /** Lists the fields without those that the compiler adds, such as the outer object of an inner class. */
    List<Property> declaredProperties() {
        return properties().stream().filter(property -> !property.field.isSynthetic()).toList();
    }

    /** Drops arguments that no field depends on, so that {@code Id<Movie>} and {@code Id<Actor>} are one type. */
    JavaType withoutUnusedArguments() {
        return arguments.isEmpty() || usesArguments(new HashSet<>()) ? this : of(raw);
    }

    private boolean usesArguments(Set<Class<?>> seen) {
        return isMap() || isList() || raw == Optional.class || seen.add(raw)
                && of(raw).declaredProperties().stream().anyMatch(property -> property.type.hasVariable(seen));
    }

    private boolean hasVariable(Set<Class<?>> seen) {
        return variable != null || arguments.stream().anyMatch(type -> type.hasVariable(seen)) && usesArguments(seen);
    }

    private JavaType as(Class<?> supertype) {
        return raw == supertype ? this
                : Stream.concat(Stream.ofNullable(raw.getGenericSuperclass()), Stream.of(raw.getGenericInterfaces()))
                        .map(this::resolve).filter(parent -> supertype.isAssignableFrom(parent.raw)).findFirst()
                        .orElseThrow().as(supertype);
    }

    /** Puts the arguments into a type that the declaration of this class mentions. */
    private JavaType resolve(Type type) {
        if (type instanceof Class<?> plain) {
            return of(plain);
        } else if (type instanceof ParameterizedType generic) {
            return new JavaType((Class<?>) generic.getRawType(),
                    Stream.of(generic.getActualTypeArguments()).map(this::resolve).toList(), null);
        } else if (type instanceof GenericArrayType array) {
            JavaType element = resolve(array.getGenericComponentType());
            return new JavaType(element.raw.arrayType(), List.of(element), null);
        } else if (type instanceof WildcardType wildcard) {
            return resolve(wildcard.getUpperBounds()[0]);
        }
        int at = arguments.isEmpty() ? -1 : List.of(raw.getTypeParameters()).indexOf(type);
        return at < 0 ? new JavaType(Object.class, List.of(), type.getTypeName()) : arguments.get(at);
    }
}
