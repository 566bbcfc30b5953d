package hollowcast;

import static java.nio.charset.StandardCharsets.UTF_8;

import hollowcast.Internal.Type;
import hollowcast.RecordMapping.Target;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

/** Collects the input of one cycle, from several threads. Records go into files; changes wait for the last of a key. */
final class Draft {
    final List<String> arguments = new CopyOnWriteArrayList<>();
    private final ProducerBuilder options;
    private final Workspace workspace;
    private final Map<Place, Change> changes = new ConcurrentHashMap<>();
    private final AtomicInteger running = new AtomicInteger();
    private final Collection<Class<?>> knownRoots;
    private final StoredTypes stored;
    /** The outlines of the large referenced objects that a complete cycle has written. */
    private final Fingerprints outlines = new Fingerprints();
    /** Is null until it is needed, because reading the stored types may take the arguments of this cycle. */
    private volatile Classes classes;
    private volatile boolean hasEnded;
    /** A version would lack a record if the populator, or one of its threads, swallowed this. */
    private volatile RuntimeException failure;

    private record Place(String type, String key) { }

    /** Why a record changes. A change does not replace one with a later constant. */
    private enum Cause { STUB, REFERENCE, CALL }

    /**
     * Without a line, it removes the record. {@code stamp} is that of {@link Visit}. A doubtful change comes from a
     * referenced object that may be a stub.
     */
    private record Change(byte[] line, Cause cause, long stamp, boolean isDoubtful) {
        static final Change REMOVAL = new Change(null, Cause.CALL, 0, false);
    }

    private record Found(Type type, Object object) { }

    /** An object with its outline. It is implied if another record only refers to it. */
    private record Visit(Target target, Found found, boolean isImplied, byte[] outline, JsonLine out) {
        byte[] line() {
            return out.isAbridged ? out.of(target.printer(), found.object) : outline;
        }

        int identity() {
            return System.identityHashCode(found.object);
        }

        /** Recognises the same object in the same state, without keeping it alive. */
        long stamp() {
            return Xxh3.hash(outline, identity());
        }
    }

    private interface Step {
        void run() throws IOException;
    }

    private interface Visitor {
        /** Returns whether to go on to the objects that the record refers to. */
        boolean visit(Visit visit) throws IOException;
    }

    Draft(Collection<Class<?>> knownRoots, ProducerBuilder options, Workspace workspace) {
        this.knownRoots = knownRoots;
        this.options = options;
        this.workspace = workspace;
        stored = new StoredTypes(
                () -> Optional.of(new PublishCommand(options, arguments, workspace).storedTypes()));
    }

    void add(Object record) {
        guarded(() -> walk(record, visit -> (!visit.out.isAbridged || outlines.add(visit.outline, visit.identity()))
                && workspace.file(null, visit.target.name()).addOnce(visit.line())));
    }

    void upsert(Object record) {
        var visited = new HashSet<Place>();
        guarded(() -> walk(record, visit -> {
            Place place = place(visit.target, visit.target.keyPrinter(), visit.found.object);
            Change known = changes.get(place);
            if (visit.isImplied && known != null && (known.cause == Cause.CALL || known.stamp == visit.stamp())) {
                return false;
            }
            Stubs.Verdict verdict = visit.isImplied ? Stubs.judge(visit.found.type, visit.found.object) : null;
            if (verdict == Stubs.Verdict.STUB) {
                byte[] line = visit.out.of(visit.target.stubPrinter(), visit.found.object);
                return change(place, new Change(line, Cause.STUB, visit.stamp(), false));
            }
            Cause cause = visit.isImplied ? Cause.REFERENCE : Cause.CALL;
            return visited.add(place)
                    && change(place, new Change(visit.line(), cause, visit.stamp(), verdict == Stubs.Verdict.DOUBT));
        }));
    }

    private boolean change(Place place, Change change) {
        return changes.merge(place, change, (old, next) -> next.cause.compareTo(old.cause) < 0 ? old : next) == change;
    }

    void delete(Object given) {
        guarded(() -> {
            Object record = unwrapped(given);
            Target target = target(classOf(record));
            changes.put(place(target, target.keyPrinter(), record), Change.REMOVAL);
        });
    }

    void delete(Class<?> type, Object[] values) {
        guarded(() -> {
            Target target = target(type);
            Type root = classes.roots.get(type);
            Object[] key = KeyValues.spread(values, target.key());
            changes.put(place(target, (none, out) -> {
                if (key.length != target.key().size()) {
                    throw new IllegalArgumentException("the key of " + target.name() + " has the fields " + target.key()
                            + ", but " + key.length + " values were given");
                }
                for (int at = 0; at < key.length; at++) {
                    String field = target.key().get(at);
                    String name = target.name() + "." + field;
                    Internal.Member member = Scalar.ofKey(root, root.key.get(at)).last();
                    Object value = KeyValues.stored(key[at], field,
                            ValueType.plain(member.stored(), Objects.toString(member.label(), "")), options.converters);
                    value = Scalars.asKey(member, name, Objects.requireNonNull(value, () -> name + " is null"));
                    classes.printKey(value, out.raw((at == 0 ? "{\"" : ",\"") + field + "\":"));
                }
                out.raw("}");
            }, null), Change.REMOVAL);
        });
    }

    /** Refuses further records. */
    void end() {
        hasEnded = true;
    }

    /** Completes the files, and returns the classes of the version. */
    Classes finish(boolean isIncremental) throws IOException {
        if (running.get() > 0) {
            throw new IllegalStateException("a thread is still adding records; let the populator wait for it");
        } else if (failure != null) {
            throw failure;
        } else if (classes == null && knownRoots.isEmpty()) {
            throw new IllegalStateException("the cycle has no objects; pass their classes to the builder's types");
        } else if (classes == null) {
            learn(knownRoots.iterator().next());
        }
        // A stub must be merged, and the program takes only one kind of file. Merging all fields replaces them.
        boolean hasStub = changes.values().stream().anyMatch(change -> change.cause == Cause.STUB);
        for (var entry : changes.entrySet()) {
            if (entry.getValue().isDoubtful) {
                Place place = entry.getKey();
                throw new IllegalArgumentException("the referenced " + place.type + " " + place.key.strip()
                        + " has nothing but its key and zeros or empty collections, which would replace its stored"
                        + " record; refer to the complete object, or if it is complete, add it to the cycle itself");
            }
            byte[] line = entry.getValue().line;
            workspace.file(line == null ? "delete" : hasStub ? "merge" : "upsert", entry.getKey().type)
                    .add(line == null ? entry.getKey().key.getBytes(UTF_8) : line);
        }
        if (!isIncremental) {
            classes.mapping().targets().forEach(target -> workspace.file(null, target.name()));
        } else if (changes.isEmpty()) {
            // The program needs a file to name the version.
            Target any = classes.mapping().targets().stream().filter(target -> !target.key().isEmpty()).findFirst()
                    .orElseThrow(() -> new IllegalArgumentException("an incremental cycle needs a class with a key"));
            workspace.file("delete", any.name());
        }
        return classes;
    }

    private void guarded(Step step) {
        running.incrementAndGet();
        try {
            if (hasEnded) {
                throw new IllegalStateException("the cycle has ended; let the populator wait for its threads");
            }
            step.run();
        } catch (IOException full) {
            failure = new UncheckedIOException(full);
            throw failure;
        } catch (RuntimeException misfit) {
            failure = misfit;
            throw misfit;
        } catch (Error error) {
            failure = new IllegalStateException("a record was not added", error);
            throw error;
        } finally {
            running.decrementAndGet();
        }
    }

    /** Prints a record and those that it refers to. It does not recurse, because a chain can be long. */
    private void walk(Object given, Visitor visitor) throws IOException {
        Object record = unwrapped(given);
        Classes known = with(classOf(record));
        var found = new ArrayList<Found>();
        found.add(new Found(known.roots.get(classOf(record)), record));
        var out = new JsonLine((type, object) -> found.add(new Found(type, object)));
        for (int at = 0; at < found.size(); at++) {
            int before = found.size();
            Found next = found.get(at);
            Target target = known.mapping().target(next.type);
            if (!visitor.visit(new Visit(target, next, at > 0, out.of(target.printer(), next.object, at > 0), out))) {
                found.subList(before, found.size()).clear();
            }
        }
    }

    private static Place place(Target target, RecordMapping.Printer key, Object object) {
        if (target.key().isEmpty()) {
            throw new IllegalArgumentException(target.name() + " has no key, so only a complete cycle can change it");
        }
        return new Place(target.name(), new String(new JsonLine(null).of(key, object), UTF_8));
    }

    private Target target(Class<?> type) {
        Classes known = with(type);
        return known.mapping().target(known.roots.get(type));
    }

    private Classes with(Class<?> type) {
        Classes known = classes;
        return known != null && known.roots.containsKey(type) ? known : learn(type);
    }

    private synchronized Classes learn(Class<?> type) {
        if (classes == null) {
            classes = Classes.of(knownRoots, options, stored);
        }
        if (!classes.roots.containsKey(type)) {
            var all = new ArrayList<>(classes.roots.keySet());
            all.add(type);
            Classes more = Classes.of(all, options, stored);
            if (more.likeHollow != classes.likeHollow && all.size() > 1) {
                throw new IllegalArgumentException(type.getName() + " has annotations of Hollow, but the classes before"
                        + " it have none; call the builder's likeHollow, or pass all classes to its types");
            }
            classes = more;
        }
        return classes;
    }

    private static Object unwrapped(Object record) {
        return Proxies.unwrap(Objects.requireNonNull(record, "a record cannot be null"));
    }

    private static Class<?> classOf(Object record) {
        return record instanceof Enum<?> constant ? constant.getDeclaringClass() : record.getClass();
    }
}
