package hollowcast;

import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Tells where JPA's annotations would change a type that the dataset has. It reads the schema only when asked. */
final class StoredTypes {
    static final StoredTypes NONE = new StoredTypes(() -> Optional.of(Expectation.of()));
    /** Assumes that the dataset has all types, and that they ignore the annotations. */
    static final StoredTypes UNKNOWN = new StoredTypes(Optional::empty);

    private final Supplier<Optional<Expectation>> source;
    private Optional<Expectation> schema;

    StoredTypes(Supplier<Optional<Expectation>> source) {
        this.source = source;
    }

    /** Tells whether a class is stored without a key. {@code path} has a type, and the fields that lead from it. */
    boolean lacksKey(List<String> path, String name) {
        return schema().map(stored -> {
            String struct = struct(stored, path, name);
            return struct != null && !stored.hasKey(struct);
        }).orElse(true);
    }

    boolean hasField(List<String> path, String name, String field) {
        return schema().map(stored -> stored.field(struct(stored, path, name), field) != null).orElse(true);
    }

    private synchronized Optional<Expectation> schema() {
        if (schema == null) {
            schema = source.get();
        }
        return schema;
    }

    /** The path comes first, because a nested struct keeps its stored name when its class is renamed. */
    private static String struct(Expectation stored, List<String> path, String name) {
        String struct = stored.struct(StructNames.of(path.get(0)));
        for (String step : path.subList(1, path.size())) {
            Line field = stored.field(struct, step);
            struct = field == null ? null : stored.struct(
                    field.text(6).isEmpty() ? field.word(2).replaceAll(".*\\(|\\)", "") : field.text(6));
        }
        return struct != null ? struct : stored.struct(StructNames.of(name));
    }
}
