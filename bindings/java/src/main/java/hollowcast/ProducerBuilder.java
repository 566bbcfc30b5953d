package hollowcast;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/** The options of a {@link Producer}. Checks and rollouts take the values of {@code hollowcast publish}. */
public final class ProducerBuilder {
    final String url;
    final Set<Class<?>> types = new LinkedHashSet<>();
    final Map<Class<?>, List<String>> keys = new HashMap<>();
    final Map<Class<?>, String> typeNames = new HashMap<>();
    /** The class and the name of each field of {@link #includeField}. */
    final Set<List<Object>> included = new HashSet<>();
    final List<String> arguments = new ArrayList<>();
    Converters converters = Converters.NONE;
    java.util.function.Consumer<String> warningListener = Warnings::log;
    Boolean likeHollow;
    Path stateDirectory;
    Path program;
    /** The schema of generated code, which {@link TestDataset} prefers to that of the classes. */
    Expectation like;
    /** A {@link TestDataset} has no consumers from which a field must be hidden. */
    boolean isForTests;

    ProducerBuilder(String url) {
        this.url = Objects.requireNonNull(url);
    }

    /** Names classes of records, so that their types exist without objects, and {@link #build} checks them. */
    public ProducerBuilder types(Class<?>... classes) {
        types.addAll(List.of(classes));
        return this;
    }

    /** Sets the key of a class, instead of an annotation. Without fields, the class has no key. */
    public ProducerBuilder key(Class<?> type, String... fields) {
        keys.put(type, List.of(fields));
        return this;
    }

    /** Sets the name of the type for a class. By default, it is the simple name of the class. */
    public ProducerBuilder typeName(Class<?> type, String name) {
        typeNames.put(type, Objects.requireNonNull(name));
        return this;
    }

    /**
     * Publishes a field in spite of an annotation such as {@code @JsonIgnore}, {@code @JsonSerialize} or
     * {@code @Transient}, also in the subclasses of its class. It is stored as it is, without its serializer.
     *
     * @throws IllegalArgumentException if the class has no such field, or only a static or transient one
     */
    public ProducerBuilder includeField(Class<?> type, String field) {
        List<String> fields = JavaType.of(type).declaredProperties().stream().map(JavaType.Property::name).toList();
        if (!fields.contains(field)) {
            throw new IllegalArgumentException(type.getName() + " has no field " + field + " that can be published;"
                    + " name one of " + fields);
        }
        included.add(List.of(type, field));
        return this;
    }

    /**
     * Sets whether objects are stored as Netflix Hollow and the bridge store them, which continues a bridged dataset.
     * By default they are if one of the classes has an annotation of Hollow.
     */
    public ProducerBuilder likeHollow(boolean isLikeHollow) {
        likeHollow = isLikeHollow;
        return this;
    }

    /** Stores the fields of a class as another class. */
    public ProducerBuilder converter(Converter converter) {
        converters = converters.with(converter);
        return this;
    }

    /** Passes warnings to a listener instead of the logger {@code hollowcast}. */
    public ProducerBuilder onWarning(java.util.function.Consumer<String> listener) {
        warningListener = Objects.requireNonNull(listener);
        return this;
    }

    /** Refuses a version in which a type has fewer records. */
    public ProducerBuilder minCount(String type, long records) {
        return arguments("--min-count=" + type + "=" + records);
    }

    /** Refuses a version that loses more records: {@code 10%}, {@code 1000} or {@code Movie=10%}. */
    public ProducerBuilder maxShrink(String limit) {
        return arguments("--max-shrink=" + limit);
    }

    /** Refuses a version that removes more keys, however many it adds: {@code 10%} or {@code Movie=1000}. */
    public ProducerBuilder maxRemoved(String limit) {
        return arguments("--max-removed=" + limit);
    }

    /** Refuses records that fail a filter: {@code price>0} or {@code Item:name!=null}. */
    public ProducerBuilder require(String filter) {
        return arguments("--require=" + filter);
    }

    /** Refuses records of a type that have the same values in these fields. */
    public ProducerBuilder unique(String type, String... fields) {
        return arguments("--unique=" + type + ":" + String.join(",", fields));
    }

    /** Refuses periods that overlap. The fields are those of an index: {@code "sku", "from", "until:exclusive"}. */
    public ProducerBuilder noOverlap(String type, String... fields) {
        return arguments("--no-overlap=" + type + ":" + String.join(",", fields));
    }

    /** Refuses references to records that do not exist. */
    public ProducerBuilder noDangling() {
        return arguments("--no-dangling");
    }

    /** Allows a complete cycle to remove any number of keys. Otherwise, the limit is 10 % of a type, or five keys. */
    public ProducerBuilder allowShrink() {
        return arguments("--allow-shrink", "--allow-empty");
    }

    /**
     * Allows the stored fields with these names to lose their values: {@code fax}, {@code size.width} or
     * {@code Item=fax}. Setting HOLLOWCAST_ALLOW_MISSING=fax does the same. Without names, a class may lack any field,
     * but a rename and a field that becomes null in all records are still refused.
     */
    public ProducerBuilder allowMissing(String... fields) {
        return fields.length == 0 ? arguments("--allow-missing")
                : arguments(Stream.of(fields).map("--allow-missing="::concat).toArray(String[]::new));
    }

    /**
     * Sets whether snapshots have packed rows, from which new hosts start fastest. A new dataset has them unless you
     * pass false, and an existing one keeps its last choice.
     */
    public ProducerBuilder packedSnapshots(boolean arePacked) {
        arguments.removeIf(argument -> argument.startsWith("--packed="));
        return arguments("--packed=" + arePacked);
    }

    /** Releases each version in a rollout, such as {@code canary:10m,10%:20m,100%}. */
    public ProducerBuilder plan(String plan) {
        return arguments("--plan=" + plan);
    }

    /** Publishes versions, but keeps consumers at theirs until an operator releases them. */
    public ProducerBuilder holdBack(String reason) {
        return arguments("--hold-back=" + reason);
    }

    /** Sets the state directory, where the program keeps the last version. The default is HOLLOWCAST_STATE_DIR. */
    public ProducerBuilder stateDirectory(Path folder) {
        stateDirectory = folder;
        return this;
    }

    /** Sets the program {@code hollowcast}. By default, it is found as for a consumer. */
    public ProducerBuilder program(Path path) {
        program = path;
        return this;
    }

    /**
     * Adds any other arguments of {@code hollowcast publish}, such as {@code "--deltas", "rows"}.
     *
     * @throws IllegalArgumentException for {@code --column}, because the classes decide the types of their fields
     */
    public ProducerBuilder arguments(String... further) {
        arguments.addAll(checked(further));
        return this;
    }

    static List<String> checked(String... arguments) {
        for (String argument : arguments) {
            if (argument.equals("--column") || argument.startsWith("--column=")) {
                throw new IllegalArgumentException("--column has no effect on a producer, whose classes decide the"
                        + " types of their fields; leave it out, and change the class of the field if need be");
            }
        }
        return List.of(arguments);
    }

    /**
     * Returns a producer, without reading or writing the dataset.
     *
     * @throws IllegalArgumentException if a class of {@link #types} cannot be stored
     */
    public Producer build() {
        var copy = new ProducerBuilder(url).stateDirectory(stateDirectory).program(program);
        copy.keys.putAll(keys);
        copy.typeNames.putAll(typeNames);
        copy.arguments.addAll(arguments);
        copy.likeHollow = likeHollow;
        copy.like = like;
        copy.isForTests = isForTests;
        copy.included.addAll(included);
        copy.types.addAll(types);
        copy.converters = converters;
        copy.warningListener = warningListener;
        // Only a cycle learns whether JPA's annotations count, so the classes must fit one of both cases.
        IllegalArgumentException refusal = refusal(StoredTypes.NONE);
        if (refusal != null && refusal(StoredTypes.UNKNOWN) != null) {
            throw refusal;
        }
        return new Producer(copy);
    }

    private IllegalArgumentException refusal(StoredTypes stored) {
        try {
            Classes.of(types, this, stored);
            return null;
        } catch (IllegalArgumentException refusal) {
            return refusal;
        }
    }
}
