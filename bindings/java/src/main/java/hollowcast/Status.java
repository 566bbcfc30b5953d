package hollowcast;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/** Tells how current the state of a consumer was at one moment. */
public final class Status {
    private final Line line;
    private final HollowcastException failure;
    private final Mappings.Usage usage;

    Status(Line line, HollowcastException failure, Mappings.Usage usage) {
        this.line = line;
        this.failure = failure;
        this.usage = usage;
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

    @Override
    public String toString() {
        return "target " + target() + " of " + newest() + hold().map(hold -> " (" + hold + ")").orElse("")
                + ", confirmed at " + confirmedAt() + (failure == null ? "" : ", failing: " + failure.getMessage());
    }
}
