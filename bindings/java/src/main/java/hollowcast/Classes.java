package hollowcast;

import hollowcast.Internal.Form;
import hollowcast.Internal.Member;
import hollowcast.Internal.Type;
import hollowcast.JavaType.Property;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Describes the classes of a producer as types. It does not change after {@link #of}, so threads can share it. */
final class Classes {
    /** Only a class that contains itself, or ever larger arguments of itself, has more nested type arguments. */
    private static final int DEEPEST_ARGUMENT = 40;

    final boolean likeHollow;
    /** The classes whose objects the program adds. */
    final Map<Class<?>, Type> roots = new LinkedHashMap<>();
    private final ProducerBuilder options;
    private final StoredTypes stored;
    private final Map<String, Type> objects = new LinkedHashMap<>();
    private final Map<String, JavaType> owners = new HashMap<>();
    private boolean hasHollowAnnotation;
    private RecordMapping mapping;

    /** Names a field in messages. {@code path} leads to it in the stored schema, as in {@link StoredTypes}. */
    private record Place(String text, List<String> path) {
        Place then(String nextText, String step) {
            return new Place(nextText, Stream.concat(path.stream(), Stream.of(step)).toList());
        }

        @Override
        public String toString() {
            return text;
        }
    }

    private Classes(ProducerBuilder options, StoredTypes stored, boolean likeHollow) {
        this.options = options;
        this.stored = stored;
        this.likeHollow = likeHollow;
    }

    static Classes of(Collection<Class<?>> roots, ProducerBuilder options, StoredTypes stored) {
        boolean likeHollow = options.likeHollow != null ? options.likeHollow
                : new Classes(options, stored, false).findsHollowAnnotation(roots);
        var classes = new Classes(options, stored, likeHollow);
        roots.forEach(root -> classes.roots.put(root, classes.root(root)));
        roots.forEach(classes::checkRoot);
        var tables = new LinkedHashSet<>(classes.roots.values());
        classes.objects.values().stream().filter(type -> !type.key.isEmpty()).forEach(tables::add);
        classes.mapping = new RecordMapping(tables, classes.owners.keySet(), likeHollow);
        return classes;
    }

    RecordMapping mapping() {
        return mapping;
    }

    /** Prints a part of a key, as the producer prints a field that holds it. */
    void printKey(Object value, JsonLine out) {
        Member member = Scalars.member("value", value.getClass(), null, self -> self, likeHollow);
        if (member == null) {
            throw new IllegalArgumentException(
                    "a " + value.getClass().getName() + " is no part of a key; pass its fields");
        }
        Scalar.of(member).print(value, false, out);
    }

    private boolean findsHollowAnnotation(Collection<Class<?>> classes) {
        try {
            classes.forEach(this::root);
            return hasHollowAnnotation;
        } catch (IllegalArgumentException refused) {
            // Hollow's rules take more classes, so they may reach an annotation behind the refused field.
            return hasHollowAnnotation || !likeHollow
                    && new Classes(options, stored, true).findsHollowAnnotation(classes);
        }
    }

    private Type root(Class<?> root) {
        return type(JavaType.of(root), null, null, new Place(root.getName(), List.of(className(root))));
    }

    private void checkRoot(Class<?> root) {
        if (!likeHollow && roots.get(root).key.isEmpty() && declaredKey(root) == null) {
            throw new IllegalArgumentException(root.getName() + " has no key; name its fields with @PrimaryKey or"
                    + " the builder's key, or name none there for records that are never looked up by a key");
        } else if (!options.types.contains(root)) {
            Annotations.lineage(root).skip(1).filter(this::mayHaveRecords).findFirst().ifPresent(parent -> {
                throw new IllegalArgumentException(root.getName() + " would be a type of its own, so readers of "
                        + parent.getSimpleName() + " would not find its records; if that is intended, pass the class"
                        + " to the builder's types");
            });
        }
    }

    private boolean mayHaveRecords(Class<?> type) {
        return roots.containsKey(type) || Annotations.hasJpa(type, "Entity")
                || declaredKey(type) != null && !Modifier.isAbstract(type.getModifiers());
    }

    /** {@code field} has annotations for the type, or is null. */
    private Type type(JavaType type, String givenName, Field field, Place place) {
        Class<?> raw = type.known(place);
        String name = Objects.requireNonNullElse(givenName, name(type, place, 0));
        if (type.isMap()) {
            return new Type(name, Form.MAP, List.of(), map -> ((Map<?, ?>) map).entrySet())
                    .add(reference("key", type.element(0, place),
                            Annotations.hollowName(field, "HollowMapTypeName", "keyTypeName"), null,
                            entry -> ((Map.Entry<?, ?>) entry).getKey(), place.then(place.text, "key")))
                    .add(reference("value", type.element(1, place),
                            Annotations.hollowName(field, "HollowMapTypeName", "valueTypeName"), null,
                            entry -> ((Map.Entry<?, ?>) entry).getValue(), place.then(place.text, "value")));
        } else if (type.isList()) {
            return new Type(name, Set.class.isAssignableFrom(raw) ? Form.SET : Form.LIST, List.of(),
                    Containers::elements).add(reference("element", type.element(0, place),
                            Annotations.hollowName(field, "HollowCollectionTypeName", "elementTypeName"), null,
                            value -> value, place));
        }
        boolean hasFields = likeHollow && raw.isEnum() || hollowFields(raw) != null;
        Member value = hasFields ? null : Scalars.member("value", raw, null, self -> self, likeHollow);
        return value != null ? new Type(name, Form.OBJECT, List.of(), null).add(value)
                : object(type.withoutUnusedArguments(), name, place);
    }

    private Type object(JavaType owner, String name, Place place) {
        Class<?> raw = owner.raw();
        if (!owners.computeIfAbsent(name, absent -> owner).equals(owner)) {
            throw new IllegalArgumentException(place + ": " + raw.getName() + " and " + owners.get(name).raw().getName()
                    + " would both be called " + name + "; rename one with the builder's typeName");
        } else if (objects.containsKey(name)) {
            return objects.get(name);
        }
        Proxies.refuse(raw);
        hasHollowAnnotation |= Annotations.isOfHollow(raw);
        var type = new Type(name, Form.OBJECT, key(owner, name, place), null);
        objects.put(name, type);
        Converter hidden = hollowFields(raw);
        if (hidden != null) {
            for (Property part : JavaType.of(hidden.stored).properties()) {
                Function<Object, Object> getter = value -> part.get(hidden.write(value));
                type.add(part.type().raw().isPrimitive()
                        ? Scalars.member(part.name(), part.type().raw(), null, getter, true)
                        : Member.reference(part.name(), type(part.type(), null, null, place), getter));
            }
        } else if (raw.isInterface() || raw.isAnonymousClass() || raw.isHidden() || raw == Object.class
                || !likeHollow && Modifier.isAbstract(raw.getModifiers())) {
            throw new IllegalArgumentException(place + " is a " + raw.getName() + ", which does not tell its fields;"
                    + " use a record or a concrete class, give the builder a converter, or make the field transient");
        } else if (!likeHollow && owner.isOfJdk()) {
            throw new IllegalArgumentException(place + " is a " + raw.getName() + ", for which Hollowcast has no type;"
                    + " give the builder a converter, or make the field transient");
        } else {
            addFields(type, owner, place);
        }
        return type;
    }

    private void addFields(Type type, JavaType owner, Place outer) {
        for (Property property : likeHollow ? owner.properties() : owner.declaredProperties()) {
            String name = property.name();
            Place place = outer.then(owner.raw().getName() + "." + name, name);
            if (!isPublished(type, owner, property, outer)) {
                continue;
            } else if (!property.field().trySetAccessible()) {
                throw new IllegalArgumentException(outer + ": cannot read " + place + "; give the builder a converter,"
                        + " make the field transient, or open its package to the module hollowcast");
            } else if (type.members.stream().anyMatch(member -> member.name().equals(name))) {
                throw new IllegalArgumentException(place + " is also a field of "
                        + property.field().getDeclaringClass().getName() + "; rename one, or make it transient");
            }
            new KotlinFields(options.converters).checkType(property, place.text, null);
            type.add(member(property, place));
        }
        if (owner.raw().isEnum()) {
            type.add(Scalars.member("_name", owner.raw(), null, self -> self, likeHollow));
        } else if (owner.isOfJdk() && type.members.isEmpty()) {
            throw new IllegalArgumentException(outer + " would be stored empty, as Hollow stores a "
                    + owner.raw().getName() + "; give the builder a converter, or make the field transient");
        }
    }

    /** Leaves out a new field with {@code @Transient}, and refuses any other field that an annotation hides. */
    private boolean isPublished(Type type, JavaType owner, Property property, Place outer) {
        String name = property.name();
        if (isIncluded(owner, name)) {
            return true;
        }
        boolean isTransient = Annotations.isTransient(owner, property) && !type.key.contains(name);
        if (isTransient && !stored.hasField(outer.path, type.name, name)) {
            return false;
        }
        Optional<String> obstacle = isTransient ? Optional.of("@Transient, but the dataset has the field")
                : HiddenFields.annotation(owner, property).map(mark -> mark + ", but would reach all consumers");
        if (obstacle.isPresent() && !options.isForTests) {
            throw new IllegalArgumentException(owner.raw().getName() + "." + name + " has " + obstacle.get()
                    + remedy(owner, name));
        }
        return true;
    }

    private boolean isIncluded(JavaType owner, String field) {
        return Annotations.lineage(owner.raw()).anyMatch(parent -> options.included.contains(List.of(parent, field)));
    }

    private static String remedy(JavaType owner, String field) {
        return "; to leave it out, "
                + (owner.raw().isRecord() ? "use a record without it" : "add the keyword transient")
                + ", or to publish it, call the builder's includeField(" + owner.raw().getSimpleName()
                + ".class, \"" + field + "\")";
    }

    private Member member(Property property, Place place) {
        Function<Object, Object> getter = property::get;
        Field field = property.field();
        Class<?> raw = property.type().known(place);
        Member inline = null;
        if (raw.getName().equals(Annotations.HOLLOW + "NullablePrimitiveBoolean")) {
            inline = Scalars.member(field.getName(), Boolean.class, field,
                    getter.andThen(value -> value == null ? null : value.toString().equals("TRUE")), likeHollow);
        } else if (Annotations.hollow(field, "HollowInline") != null || !likeHollow || raw.isPrimitive()
                || raw.isArray()) {
            Source source = converted(property.type(), getter, place);
            inline = Scalars.member(field.getName(), source.type.raw(), field, source.getter, likeHollow);
        }
        return inline != null ? inline : reference(field.getName(), property.type(),
                Annotations.hollowName(field, "HollowTypeName", "name"), field, getter, place);
    }

    private Member reference(String name, JavaType declared, String typeName, Field field,
            Function<Object, Object> getter, Place place) {
        if (declared.known(place) == Optional.class) {
            return reference(name, declared.element(0, place), typeName, field,
                    getter.andThen(value -> value == null ? null : ((Optional<?>) value).orElse(null)), place);
        }
        Source source = converted(declared, getter, place);
        Type type = type(source.type, typeName, field, place);
        boolean isWrapper = !likeHollow && objects.get(type.name) == type && type.key.isEmpty()
                && Scalar.of(type) != null;
        return Member.reference(name, type, isWrapper ? Losses.guardWrapper(type, source.getter) : source.getter);
    }

    /** The type and the getter of what is stored for a field. */
    private record Source(JavaType type, Function<Object, Object> getter) { }

    private Source converted(JavaType declared, Function<Object, Object> getter, Place place) {
        Converter own = options.converters.forClass(declared.raw());
        JavaType type = own == null ? declared : JavaType.of(own.stored);
        Function<Object, Object> value = own == null ? getter : getter.andThen(own::write);
        // A converter is the remedy for a lost comparator, but what it returns may still be of a subclass.
        value = own != null && type.isOfJdk() ? value : Losses.guard(type, place.text, value);
        Converter builtIn = hollowFields(type.raw()) != null ? null : JdkValues.CONVERTERS.forClass(type.raw());
        return builtIn == null ? new Source(type, value)
                : new Source(JavaType.of(builtIn.stored), value.andThen(builtIn::write));
    }

    private Converter hollowFields(Class<?> raw) {
        return likeHollow ? HollowFields.CONVERTERS.forClass(raw) : null;
    }

    private List<String> key(JavaType owner, String name, Place place) {
        List<String> key = declaredKey(owner.raw());
        if (key != null) {
            return key;
        }
        key = Annotations.jpaKey(owner);
        return key == null || stored.lacksKey(place.path, name) ? List.of() : key;
    }

    /** Returns null if neither the builder nor an annotation of the class says whether it has a key. */
    private List<String> declaredKey(Class<?> raw) {
        return options.keys.getOrDefault(raw, Annotations.key(raw));
    }

    /** Returns the name that Hollow gives a type. That of a map appears in the struct for its entries. */
    private String name(JavaType type, Place place, int depth) {
        Class<?> raw = type.raw();
        if (depth > DEEPEST_ARGUMENT) {
            throw new IllegalArgumentException(place + " has a type that never ends; give the builder a converter");
        } else if (options.converters.forClass(raw) != null) {
            return className(raw);
        } else if (type.isMap()) {
            return "MapOf" + name(type.element(0, place), place, depth + 1)
                    + "To" + name(type.element(1, place), place, depth + 1);
        } else if (type.isList() || raw == Optional.class) {
            return (raw == Optional.class ? "" : Set.class.isAssignableFrom(raw) ? "SetOf" : "ListOf")
                    + name(type.element(0, place), place, depth + 1);
        }
        hasHollowAnnotation |= Annotations.isAnnotatedByHollow(raw);
        List<JavaType> arguments = raw.isArray() ? List.of() : type.withoutUnusedArguments().arguments();
        return className(raw) + (arguments.isEmpty() ? "" : "Of") + arguments.stream()
                .map(argument -> name(argument, place, depth + 1)).collect(Collectors.joining("And"));
    }

    private String className(Class<?> raw) {
        return options.typeNames.getOrDefault(raw, Annotations.typeName(raw));
    }
}
