package hollowcast;

import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Tells how current the state of a consumer was at one moment. The methods that begin with {@code get} are for
 * libraries such as Jackson, and return the entries of {@link #toMap}.
 */
public final class Status {
    private final Line line;
    private final HollowcastException failure;
    private final Mappings.Usage usage;
    private final long columnBytes;
    private final List<String> unfilledFields;

    Status(Line line, HollowcastException failure, Mappings.Usage usage, long columnBytes,
            List<String> unfilledFields) {
        this.columnBytes = columnBytes;
        this.line = line;
        this.failure = failure;
        this.usage = usage;
        this.unfilledFields = unfilledFields;
    }

    /** Returns when the store last confirmed the state as the one to serve. */
    public Instant confirmedAt() {
        return Instant.ofEpochMilli(line.number(1));
    }

    /** Returns the time since {@link #confirmedAt}. */
    public Duration age() {
        return Duration.between(confirmedAt(), Instant.now());
    }

    /** Returns the newest version of the dataset. */
    public long newest() {
        return line.number(2);
    }

    /** Returns the version that this consumer should have. */
    public long target() {
        return line.number(3);
    }

    /** Tells why the target is not the newest version: pinned, held-back, rolling-out, halted or taken-back. */
    public Optional<String> hold() {
        return Optional.of(line.text(4)).filter(hold -> !hold.isEmpty());
    }

    /** With packed rows, returns {@code packing} until the plain ones have left memory, and then {@code packed}. */
    public Optional<String> packing() {
        return Optional.of(line.text(5)).filter(packing -> !packing.isEmpty());
    }

    /** Returns the reason if the last refresh has failed. */
    public Optional<HollowcastException> failure() {
        return Optional.ofNullable(failure);
    }

    /** Returns the size of all mapped files, including {@link #retiredBytes}. */
    public long mappedBytes() {
        return usage.bytes();
    }

    /** Returns the size of the mapped files that the current state does not need. */
    public long retiredBytes() {
        return usage.retiredBytes();
    }

    /** Returns the number of the mapped files that the current state does not need. */
    public int retiredFiles() {
        return usage.retiredFiles();
    }

    /**
     * Returns the heap that scans and filters have taken for the columns of the current state. It is at most a quarter
     * of the size of the packed rows, and not part of {@link #mappedBytes}.
     */
    public long columnBytes() {
        return columnBytes;
    }

    /**
     * Returns the fields that the program names and the state does not fill, such as {@code Item.price}, sorted.
     * A program names fields by {@code require}, its classes, generated code, an index or a {@link Field}.
     */
    public List<String> unfilledFields() {
        return unfilledFields;
    }

    /** Returns {@link #confirmedAt} in ISO 8601. */
    public String getConfirmedAt() {
        return confirmedAt().toString();
    }

    /** Returns {@link #newest}. */
    public long getNewest() {
        return newest();
    }

    /** Returns {@link #target}. */
    public long getTarget() {
        return target();
    }

    /** Returns {@link #hold}, or null. */
    public String getHold() {
        return hold().orElse(null);
    }

    /** Returns {@link #packing}, or null. */
    public String getPacking() {
        return packing().orElse(null);
    }

    /** Returns the message of {@link #failure}, or null. */
    public String getFailure() {
        return failure == null ? null : failure.getMessage();
    }

    /** Returns {@link #mappedBytes}. */
    public long getMappedBytes() {
        return mappedBytes();
    }

    /** Returns {@link #retiredBytes}. */
    public long getRetiredBytes() {
        return retiredBytes();
    }

    /** Returns {@link #retiredFiles}. */
    public int getRetiredFiles() {
        return retiredFiles();
    }

    /** Returns {@link #columnBytes}. */
    public long getColumnBytes() {
        return columnBytes;
    }

    /** Returns {@link #unfilledFields}. */
    public List<String> getUnfilledFields() {
        return unfilledFields;
    }

    /** Returns all fields as texts, numbers, lists and nulls. {@link #packing} is only there if it is present. */
    public Map<String, Object> toMap() {
        var fields = new LinkedHashMap<String, Object>();
        fields.put("confirmedAt", getConfirmedAt());
        fields.put("newest", getNewest());
        fields.put("target", getTarget());
        fields.put("hold", getHold());
        fields.put("failure", getFailure());
        fields.put("mappedBytes", getMappedBytes());
        fields.put("retiredBytes", getRetiredBytes());
        fields.put("retiredFiles", getRetiredFiles());
        fields.put("columnBytes", getColumnBytes());
        fields.put("unfilledFields", getUnfilledFields());
        packing().ifPresent(packing -> fields.put("packing", packing));
        return fields;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Status status && toMap().equals(status.toMap());
    }

    @Override
    public int hashCode() {
        return toMap().hashCode();
    }

    @Override
    public String toString() {
        return "Status" + toMap();
    }
}
