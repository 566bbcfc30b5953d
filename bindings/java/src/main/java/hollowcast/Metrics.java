package hollowcast;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.DoubleUnaryOperator;
import java.util.stream.Collectors;

/** Formats the {@linkplain Consumer#metrics metrics of consumers} for Prometheus. */
public final class Metrics {
    /** The value of the header Content-Type for {@link #text}. */
    public static final String CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8";

    /**
     * One value of a metric.
     *
     * @param family the name of the metric
     * @param kind {@code gauge}, {@code counter} or {@code histogram}
     * @param help what the metric means
     * @param name that of the family; in a histogram, followed by {@code _bucket}, {@code _sum} or {@code _count}
     * @param labels the labels by their names
     * @param value the value; a counter begins at 0 with each new agent
     */
    public record Sample(String family, String kind, String help, String name, Map<String, String> labels,
            double value) { }

    private Metrics() { }

    /**
     * Returns the metrics of consumers in the text format of Prometheus. Of samples with the same name and labels, it
     * has the first, so give two consumers of one dataset different {@linkplain ConsumerBuilder#metricsName names}.
     */
    public static String text(Iterable<Consumer> consumers) {
        var families = new LinkedHashMap<String, Map<String, Sample>>();
        consumers.forEach(consumer -> consumer.metrics().forEach(sample -> families
                .computeIfAbsent(sample.family, name -> new LinkedHashMap<>()).putIfAbsent(series(sample), sample)));
        var text = new StringBuilder();
        families.forEach((name, samples) -> {
            Sample first = samples.values().iterator().next();
            text.append("# HELP " + name + " " + escaped(first.help) + "\n# TYPE " + name + " " + first.kind + "\n");
            samples.forEach((series, sample) -> text.append(series + " "
                    + (sample.value == (long) sample.value ? "" + (long) sample.value : sample.value) + "\n"));
        });
        return text.toString();
    }

    /** Like {@link #text(Iterable)}. */
    public static String text(Consumer... consumers) {
        return text(List.of(consumers));
    }

    /** Reads the lines of a block {@code metrics}. */
    static List<Sample> read(List<Line> lines) {
        var samples = new ArrayList<Sample>();
        List<String> family = List.of("", "", "");
        for (Line line : lines) {
            if (line.verb().equals("family")) {
                family = List.of(line.text(1), line.text(2), line.text(3));
            } else if (line.verb().equals("sample")) {
                var labels = new LinkedHashMap<String, String>();
                for (int at = 3; at + 1 < line.words().size(); at += 2) {
                    labels.put(line.text(at), line.text(at + 1));
                }
                samples.add(new Sample(family.get(0), family.get(1), family.get(2), line.text(1),
                        Collections.unmodifiableMap(labels), Double.parseDouble(line.text(2))));
            }
        }
        return List.copyOf(samples);
    }

    /** Returns the samples of a consumer that has lost its agent. */
    static List<Sample> failing(List<Sample> last) {
        return changed(last, "hollowcast_refresh_failing", old -> 1);
    }

    /** Adds the columns of this process, of which the agent knows nothing. */
    static List<Sample> withColumns(List<Sample> samples, long bytes) {
        return bytes == 0 ? samples : changed(samples, "hollowcast_dataset_resident_bytes", old -> old + bytes);
    }

    private static List<Sample> changed(List<Sample> samples, String name, DoubleUnaryOperator change) {
        return samples.stream().map(old -> !old.name.equals(name) ? old
                : new Sample(old.family, old.kind, old.help, name, old.labels, change.applyAsDouble(old.value)))
                .toList();
    }

    private static String series(Sample sample) {
        return sample.labels.isEmpty() ? sample.name : sample.labels.entrySet().stream()
                .map(label -> label.getKey() + "=\"" + escaped(label.getValue()).replace("\"", "\\\"") + "\"")
                .collect(Collectors.joining(",", sample.name + "{", "}"));
    }

    private static String escaped(String text) {
        return text.replace("\\", "\\\\").replace("\n", "\\n");
    }
}
