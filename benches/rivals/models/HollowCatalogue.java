import com.netflix.hollow.api.consumer.HollowConsumer;
import com.netflix.hollow.api.consumer.fs.HollowFilesystemBlobRetriever;
import com.netflix.hollow.api.producer.HollowProducer;
import com.netflix.hollow.api.producer.fs.HollowFilesystemPublisher;
import com.netflix.hollow.core.index.HollowHashIndex;
import com.netflix.hollow.core.index.HollowHashIndexResult;
import com.netflix.hollow.core.read.engine.object.HollowObjectTypeReadState;
import com.netflix.hollow.core.read.iterator.HollowOrdinalIterator;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.function.IntToLongFunction;

/** The catalogue in Netflix Hollow. The consumer whose refreshes are timed has only the index of maintainers. */
final class HollowCatalogue {
    private final HollowProducer.Incremental producer;
    private final HollowConsumer timed;
    private final HollowConsumer other;
    private final HollowHashIndex byMaintainer;
    private final HollowHashIndex byTag;
    private final HollowObjectTypeReadState packages;
    private final HollowObjectTypeReadState taggedPackages;
    private final int idField;
    private final int sizeField;
    private long version;

    HollowCatalogue(Path folder, Catalogue catalogue) {
        producer = HollowProducer.withPublisher(new HollowFilesystemPublisher(folder))
                .withBlobStagingDir(folder.resolve("staged").toFile())
                .withVersionMinter(() -> ++version)
                .withNumStatesBetweenSnapshots(1000)
                .noIntegrityCheck()
                .buildIncremental();
        producer.initializeDataModel(Catalogue.Package.class);
        publish(catalogue.packages);
        timed = start(folder);
        other = start(folder);
        byMaintainer = new HollowHashIndex(timed.getStateEngine(), "Package", "", "source.maintainer.name");
        byMaintainer.listenForDeltaUpdates();
        byTag = new HollowHashIndex(other.getStateEngine(), "Package", "", "tags.element.value");
        byTag.listenForDeltaUpdates();
        packages = (HollowObjectTypeReadState) timed.getStateEngine().getTypeState("Package");
        taggedPackages = (HollowObjectTypeReadState) other.getStateEngine().getTypeState("Package");
        idField = packages.getSchema().getPosition("id");
        sizeField = packages.getSchema().getPosition("size");
    }

    private HollowConsumer start(Path folder) {
        HollowConsumer consumer = HollowConsumer.withBlobRetriever(new HollowFilesystemBlobRetriever(folder)).build();
        consumer.triggerRefreshTo(version);
        return consumer;
    }

    void publish(List<Catalogue.Package> changed) {
        producer.runIncrementalCycle(cycle -> changed.forEach(cycle::addOrModify));
    }

    void refresh() {
        timed.triggerRefreshTo(version);
    }

    void refreshTags() {
        other.triggerRefreshTo(version);
    }

    long indexBytes() {
        return byMaintainer.approxHeapFootprintInBytes();
    }

    /** Adds the keys of the packages that the last delta has written. */
    long changedKeys() {
        var written = (BitSet) packages.getPopulatedOrdinals().clone();
        written.andNot(packages.getPreviousOrdinals());
        return written.stream().mapToLong(ordinal -> packages.readLong(ordinal, idField)).sum();
    }

    long maintainedBy(String name) {
        return sum(byMaintainer.findMatches(name), ordinal -> 1);
    }

    long sizesMaintainedBy(String name) {
        return sum(byMaintainer.findMatches(name), ordinal -> packages.readLong(ordinal, sizeField));
    }

    long count(String tag) {
        return byTag.findMatches(tag).numResults();
    }

    long withBoth(String common, String rare) {
        HollowHashIndexResult many = byTag.findMatches(common);
        return sum(byTag.findMatches(rare), ordinal -> many.contains(ordinal) ? 1 : 0);
    }

    /** Hollow has no order, so the program sorts the matches. */
    long smallestSizes(String common, String rare, int count) {
        HollowHashIndexResult many = byTag.findMatches(common);
        return byTag.findMatches(rare).stream().filter(many::contains).boxed()
                .sorted(Comparator.comparingLong(ordinal -> taggedPackages.readLong(ordinal, sizeField)))
                .limit(count).mapToLong(ordinal -> taggedPackages.readLong(ordinal, sizeField)).sum();
    }

    private static long sum(HollowHashIndexResult matches, IntToLongFunction value) {
        long sum = 0;
        HollowOrdinalIterator ordinals = matches.iterator();
        for (int at = ordinals.next(); at != HollowOrdinalIterator.NO_MORE_ORDINALS; at = ordinals.next()) {
            sum += value.applyAsLong(at);
        }
        return sum;
    }
}
