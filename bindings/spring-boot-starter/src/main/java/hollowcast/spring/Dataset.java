package hollowcast.spring;

import hollowcast.Consumer;
import hollowcast.ConsumerBuilder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.springframework.boot.context.properties.bind.DefaultValue;

/** The properties below {@code hollowcast.datasets.NAME}. */
record Dataset(String url, String name, String ring, @DefaultValue List<String> types,
        @DefaultValue Map<String, Index> indexes, Duration poll, Duration pace,
        @DefaultValue("1m") Duration startTimeout, String stateDirectory,
        @DefaultValue("true") boolean forceCollections, Boolean packed) {

    enum Kind { HASH, UNIQUE, SORTED, INTERVAL }

    record Index(@DefaultValue("hash") Kind kind, String type, List<String> fields, boolean ignoreCase) {
        Index {
            if (type == null || fields == null || fields.isEmpty()) {
                throw new IllegalArgumentException("an index needs the properties type and fields");
            }
        }
    }

    Dataset {
        if (url == null || url.isBlank()) {
            throw new IllegalArgumentException("a dataset needs the property url");
        }
    }

    ConsumerBuilder builder(String label) {
        ConsumerBuilder builder = Consumer.builder(url).metricsName(label).forceCollections(forceCollections)
                .types(types.toArray(String[]::new));
        given(name).ifPresent(builder::name);
        given(ring).ifPresent(builder::ring);
        given(stateDirectory).map(Path::of).ifPresent(builder::stateDirectory);
        Optional.ofNullable(poll).ifPresent(builder::poll);
        Optional.ofNullable(packed).ifPresent(builder::packed);
        Optional.ofNullable(pace).ifPresent(builder::pace);
        indexes.forEach((index, of) -> {
            String[] fields = of.fields.toArray(String[]::new);
            switch (of.kind) {
                case UNIQUE -> builder.uniqueIndex(index, of.type, fields);
                case SORTED -> builder.sortedIndex(index, of.type, fields);
                case INTERVAL -> builder.intervalIndex(index, of.type, fields);
                default -> builder.hashIndex(index, of.type, fields);
            }
            if (of.ignoreCase) {
                builder.ignoreCase(index);
            }
        });
        return builder;
    }

    /** A placeholder such as ${RING:} leaves an empty text. */
    private static Optional<String> given(String text) {
        return Optional.ofNullable(text).filter(found -> !found.isEmpty());
    }
}
