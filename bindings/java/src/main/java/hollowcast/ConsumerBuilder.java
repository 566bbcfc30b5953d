package hollowcast;

import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/** The options of a {@link Consumer}. Checks and listeners run on the consumer's thread, and delay the next version. */
public final class ConsumerBuilder {
    Converters converters = Converters.NONE;
    private final StringBuilder hello = new StringBuilder("hello 1\n");
    private final List<Consumer.Check> checks = new ArrayList<>();
    private final List<BiConsumer<State, State>> changeListeners = new ArrayList<>();
    private final List<java.util.function.Consumer<HollowcastException>> failureListeners = new ArrayList<>();
    private final Map<Class<?>, Consumer.Check> derivations = new LinkedHashMap<>();
    private long pinned;
    private boolean likeHollow;
    private boolean hasName;
    private boolean hasPart;
    private Boolean isPacked;
    private String metricsLine = "metrics\n";
    private String stateDirectory;
    private Path socket;
    private Path program;
    private List<String> arguments = List.of();
    private boolean forcesCollections = true;

    ConsumerBuilder(String url) {
        say("dataset", url).say("program", Programs.build());
        // A sidecar has other variables than this program.
        Map.of("ring", "HOLLOWCAST_RING", "host", "HOLLOWCAST_HOST").forEach((verb, name) -> {
            if (Programs.variable(name) != null) {
                say(verb, Programs.variable(name));
            }
        });
        String path = Programs.variable("HOLLOWCAST_AGENT");
        socket = path == null ? null : Programs.path(path);
    }

    /**
     * Joins the fleet under the name of the program, which all its instances share.
     *
     * <p>A member reports its version and its trouble, and rollouts count it. If its process dies twice within a minute
     * of showing a version, it starts with the version before. An end is a death unless {@link Consumer#close} comes
     * before it, or SIGTERM, SIGINT or SIGHUP asks for it.
     */
    public ConsumerBuilder name(String name) {
        hasName = true;
        return say("name", name);
    }

    /** Sets the part of the fleet that the consumer belongs to. The default is the variable HOLLOWCAST_RING. */
    public ConsumerBuilder ring(String ring) {
        return say("ring", ring);
    }

    /** Sets the label {@code dataset} of {@link Consumer#metrics}. The default is the last part of the URL. */
    public ConsumerBuilder metricsName(String name) {
        metricsLine = Line.format("metrics", name);
        return this;
    }

    /**
     * Sets the folder in which a child agent keeps the data. The default is the variable HOLLOWCAST_STATE_DIR, or else
     * {@code ~/.cache/hollowcast}. An agent on a socket has its own.
     */
    public ConsumerBuilder stateDirectory(Path path) {
        stateDirectory = Programs.path(path.toString()).toString();
        return this;
    }

    /** Loads only these types, and fetches nothing of the others. */
    public ConsumerBuilder types(String... types) {
        Stream.of(types).forEach(type -> say("type", type));
        return this;
    }

    /**
     * Holds only one part of these types: the keys in range {@code index} of {@code count}, counted from 0. Other types
     * stay whole. Sizes, scans and indexes cover the part, and a key of another one is a {@link ForeignKeyException}.
     *
     * @param count a power of two up to 64; the dataset must be published with at least as many {@code --parts}
     */
    public ConsumerBuilder part(int index, int count, String... types) {
        hasPart = true;
        Stream<String> numbers = Stream.of(index, count).map(String::valueOf);
        return say("needs", ViewReader.PARTIAL_TYPES)
                .say("range", Stream.concat(numbers, Stream.of(types)).toArray(String[]::new));
    }

    /**
     * Chooses packed rows, which take less memory and give the same answers. The default is the variable
     * HOLLOWCAST_PACKED, or else the setting of the agent, or else whether the dataset has packed snapshots, as a new
     * one does. A list or nested struct is unpacked each time that its field is read.
     *
     * <p>Without packed snapshots, the consumer starts with plain rows while the agent packs them; see
     * {@link Status#packing}. The state directory must then be on a disk.
     */
    public ConsumerBuilder packed(boolean isChosen) {
        isPacked = isChosen;
        return this;
    }

    /** Sets the time between two looks at the store. The default is 10 s. */
    public ConsumerBuilder poll(Duration interval) {
        if (interval.toMillis() < 1) {
            throw new IllegalArgumentException("the time between polls is " + interval + "; it must be 1 ms or more");
        }
        return say("poll", Long.toString(interval.toMillis()));
    }

    /**
     * Sets the shortest time between two new versions. By default there is none. Pins, take-backs, waits for a position
     * and {@link Consumer#refresh} are not paced.
     */
    public ConsumerBuilder pace(Duration shortest) {
        if (shortest.isNegative()) {
            throw new IllegalArgumentException(
                    "pace: the minimum refresh interval is " + shortest + "; it must be zero or more");
        }
        return say("pace", Long.toString(shortest.toMillis()));
    }

    /** Starts at a version and stays there, as after {@link Consumer#pin}. */
    public ConsumerBuilder pinned(long version) {
        pinned = Consumer.checkVersion(version);
        return this;
    }

    /**
     * Declares an {@link Index} that finds records with equal values.
     *
     * @param fields dotted names, also through lists and references, as in {@code "source.maintainer.name"}. All must
     *     lie behind the same references. A lone {@code "summary:words"} has the words for {@link Search#words}
     */
    public ConsumerBuilder hashIndex(String name, String type, String... fields) {
        return index(name, "hash", type, fields);
    }

    /** Like {@link #hashIndex}, and refuses versions in which two records have the same values. */
    public ConsumerBuilder uniqueIndex(String name, String type, String... fields) {
        return index(name, "unique", type, fields);
    }

    /** Like {@link #hashIndex}, and finds ranges and prefixes as well. */
    public ConsumerBuilder sortedIndex(String name, String type, String... fields) {
        return index(name, "sorted", type, fields);
    }

    /**
     * Declares an {@link IntervalIndex} on a first and a last value, which both belong to the interval: numbers, times,
     * texts or addresses. A null end is open. A field such as {@code "until:exclusive"} excludes its value.
     */
    public ConsumerBuilder intervalIndex(String name, String type, String first, String last) {
        return say("needs", "intervals").index(name, "interval", type, first, last);
    }

    /** Declares an {@link IntervalIndex} on a network, or on a text that is a prefix. */
    public ConsumerBuilder intervalIndex(String name, String type, String field) {
        return say("needs", "intervals").index(name, "interval", type, field);
    }

    /**
     * Declares an {@link IntervalIndex} whose intervals follow fields that must be equal: {@code "sku", "from",
     * "until:exclusive"}. After such fields, a network is {@code "FIELD:network"} and a prefix {@code "FIELD:prefix"}.
     */
    public ConsumerBuilder intervalIndex(String name, String type, String... fields) {
        return say("needs", "intervals").index(name, "interval", type, fields);
    }

    /** Makes indexes that are already declared ignore letter case in texts, by Unicode's simple case folding. */
    public ConsumerBuilder ignoreCase(String... names) {
        for (String name : names) {
            if (hello.indexOf("\n" + Line.format("index", name).replace('\n', ' ')) < 0) {
                throw new IllegalArgumentException("there is no index " + name + "; declare it before ignoreCase");
            }
            say("needs", "ignore-case").say("ignore-case", name);
        }
        return this;
    }

    /**
     * Prepares {@link State#deepChangesSince} for a type, with an index on each reference that can be reached from it.
     * References to types that are not loaded are left out.
     *
     * @param excluded references not to follow, such as {@code "Package.depends"}. Calls for one type add up
     */
    public ConsumerBuilder trackReferences(String type, String... excluded) {
        return say("needs", ReferenceIndex.FEATURE)
                .say("track", Stream.concat(Stream.of(type), Stream.of(excluded)).toArray(String[]::new));
    }

    /**
     * Computes a value, such as a cache, that {@link State#derived} returns together with its version.
     *
     * <p>It runs after the tests of {@link #accept}, before each switch to another version, including pins. After an
     * exception, the consumer keeps its version. It tries again after a pause, and at once after
     * {@link Consumer#refresh} or a new pin.
     *
     * <p>A compaction keeps the value, so a {@link State} or {@link Struct} in it keeps old files mapped. Several
     * classes are derived in the order of the calls, and a later one can read the earlier ones. A second call for the
     * same class replaces the first.
     */
    public <T> ConsumerBuilder derive(Class<T> type, Consumer.Derivation<T> derivation) {
        Objects.requireNonNull(derivation);
        derivations.put(Objects.requireNonNull(type), (old, next) -> {
            var values = new HashMap<>(next.derived);
            values.put(type, derivation.derive(old == null ? null : old.derived(type), old, next));
            next.derived = values;
        });
        return this;
    }

    /**
     * Adds a test that each version must pass before {@link Consumer#state} returns it. An exception refuses the
     * version: the old state stays in use, the fleet learns the message, and a rollout is aborted.
     *
     * @param <C> keeps Kotlin from choosing this method for a lambda, whose result it would then drop
     */
    public <C extends Consumer.Check> ConsumerBuilder accept(C check) {
        checks.add(Objects.requireNonNull(check));
        return this;
    }

    /**
     * Like {@link #accept(Consumer.Check)}, for a test with a result: {@code false} refuses the version too. Put the
     * call of a void method in braces, as in {@code (old, next) -> { verify(next); }}.
     */
    public ConsumerBuilder accept(Consumer.Condition condition) {
        return accept((Consumer.Check) condition);
    }

    /**
     * Refuses versions that lack a type or one of these fields, in which a field has another type, or that
     * {@linkplain State#unfilledFields no longer populate} one.
     *
     * @param fields dotted names with types as {@code hollowcast publish} prints them or its {@code --column} takes
     *     them: {@code Int64}, {@code List(Text)}, {@code timestamp}, {@code decimal(9,2)}. A field with a logical type
     *     also has its stored type. A {@code ?} does not count.
     */
    public ConsumerBuilder require(String type, Map<String, String> fields) {
        var sorted = new TreeMap<>(fields);
        return accept((Requirement) (old, next) -> {
            Table table = next.table(type);
            sorted.forEach((name, expected) -> {
                Slot slot = table.layout.get(name);
                table.layout.reader.fieldWatch.noteRead(slot);
                if (!slot.hasType(expected)) {
                    String found = (slot.type().name() + " " + slot.label()).strip();
                    throw new IllegalArgumentException(
                            type + "." + name + " is " + found + ", but the program expects " + expected);
                }
                UnfilledCheck.checkField(table, slot);
            });
        });
    }

    /**
     * Refuses versions that {@link State#table(Class)} cannot read into a class: the schema does not fit, or a field
     * that cannot be null, such as a primitive, is {@linkplain State#unfilledFields no longer populated}.
     *
     * <p>A consumer that refuses a rollback keeps the bad version. To follow a rollback to a version from before a
     * field was added, declare that field with a boxed type, or give it an initial value other than 0 or false.
     *
     * <p>It also logs one warning for each stored constant that an enum of the class lacks, because reading such a
     * record throws. For that it reads the enums of all records at the start, and later those of the changed ones.
     */
    public ConsumerBuilder require(Class<?> type) {
        return accept((old, next) -> next.table(type)).accept(new UnfilledCheck(type)).accept(new EnumCheck(type));
    }

    /** Reads fields and takes keys of a class that the producer has stored with this converter. */
    public ConsumerBuilder converter(Converter converter) {
        converters = converters.with(converter);
        return this;
    }

    /**
     * Reads null into a primitive field of your classes as Netflix Hollow does: as MIN_VALUE or NaN. A class with an
     * annotation of Hollow does not need this.
     */
    public ConsumerBuilder likeHollow(boolean isLikeHollow) {
        likeHollow = isLikeHollow;
        return this;
    }

    /** Calls a listener with the old and the new state after each move to another version. At first, old is null. */
    public ConsumerBuilder onChange(BiConsumer<State, State> listener) {
        changeListeners.add(Objects.requireNonNull(listener));
        return this;
    }

    /**
     * Calls a listener when a refresh has failed or the agent is lost. The consumer keeps its state and tries again.
     * Without a listener, failures go to the {@link System.Logger} {@code hollowcast}.
     */
    public ConsumerBuilder onFailure(java.util.function.Consumer<HollowcastException> listener) {
        failureListeners.add(Objects.requireNonNull(listener));
        return this;
    }

    /** Uses the agent that listens on a Unix socket. The default is the variable HOLLOWCAST_AGENT. */
    public ConsumerBuilder socket(Path path) {
        socket = Objects.requireNonNull(path);
        return this;
    }

    /**
     * Starts an agent as a child process even if HOLLOWCAST_AGENT is set. All consumers of the process with the same
     * program, arguments and state directory share one child.
     *
     * @param path the program; null for HOLLOWCAST_PROGRAM, or else the one on the class path, or else in the PATH
     * @param further arguments of {@code hollowcast agent}, such as {@code --state-dir}
     */
    public ConsumerBuilder agent(Path path, String... further) {
        socket = null;
        program = path;
        arguments = List.of(further);
        return this;
    }

    /**
     * Sets whether the consumer calls {@link System#gc} to unmap old versions, which it does by default. That happens
     * when the disk is full, and at most once a minute in the process if the old versions of all consumers exceed
     * 10,000 files, or both 64 MiB and half of the current versions.
     *
     * <p>With false, neither the old versions nor the disk of this consumer cause a collection. Those of other
     * consumers still do, so set it for all of them.
     */
    public ConsumerBuilder forceCollections(boolean isAllowed) {
        forcesCollections = isAllowed;
        return this;
    }

    /**
     * Returns as soon as there is a state: the current version, or the one that the host served last if the store does
     * not answer soon. It waits for a first version, and for an agent on a socket, for as long as it takes.
     */
    public Consumer start() {
        return start(ChronoUnit.FOREVER.getDuration());
    }

    /** Like {@link #start()}, but throws {@link HollowcastException} with the last failure after a time. */
    public Consumer start(Duration timeout) {
        Objects.requireNonNull(timeout);
        var all = new ArrayList<>(arguments);
        if (stateDirectory != null) {
            if (Programs.stateDirectoryIn(arguments) != null) {
                throw new IllegalArgumentException("stateDirectory and agent both set the state directory; keep one");
            }
            all.addAll(List.of(Programs.STATE_DIR, stateDirectory));
        }
        String lines = hello + metricsLine + packedLines();
        var classes = new ClassReader(converters, likeHollow, new FieldWatch());
        return new Consumer(new Follower.Options(lines, pinned, hasName, hasPart, socket, program, all,
                List.copyOf(checks), List.copyOf(derivations.values()), List.copyOf(changeListeners),
                List.copyOf(failureListeners), forcesCollections, classes), timeout);
    }

    /** Reads the variable here, because a sidecar has other variables than this program. */
    private String packedLines() {
        if (isPacked != null) {
            return isPacked ? Line.format("needs", ViewReader.PACKED_ROWS) + "packed yes\n" : "packed no\n";
        }
        String value = Objects.toString(Programs.variable("HOLLOWCAST_PACKED"), "");
        return switch (value.toLowerCase(Locale.ROOT)) {
            case "" -> "";
            case "1", "true", "yes", "on" -> "packed yes\n";
            case "0", "false", "no", "off" -> "packed no\n";
            default -> throw new IllegalArgumentException(
                    "HOLLOWCAST_PACKED is \"" + value + "\"; set it to true or false");
        };
    }

    private ConsumerBuilder index(String name, String kind, String type, String... fields) {
        return say("index", Stream.concat(Stream.of(name, kind, type), Stream.of(fields)).toArray(String[]::new));
    }

    private ConsumerBuilder say(String verb, String... texts) {
        hello.append(Line.format(verb, texts));
        return this;
    }
}
