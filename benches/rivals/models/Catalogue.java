import com.netflix.hollow.core.write.objectmapper.HollowInline;
import com.netflix.hollow.core.write.objectmapper.HollowPrimaryKey;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;

/**
 * A seeded catalogue with the sizes of Debian's. The searched values have fixed numbers of matches, so a larger
 * catalogue only has more unrelated records. In a smaller one, the matches shrink too.
 */
final class Catalogue {
    static final int DEBIAN_PACKAGES = 208_699;
    static final String COMMON_TAG = "role::program";
    static final String RARE_TAG = "game::board";
    static final String WORD = "chess";

    /** The maintainer of {@link #maintained}. */
    final Maintainer maintainer = new Maintainer(0);
    final List<Package> maintained = new ArrayList<>();
    final List<Package> packages = new ArrayList<>();
    final int withCommonTag;
    final int withBothTags;
    final int withWord;
    private final Random random = new Random(1);
    private final int size;

    Catalogue(int size) {
        this.size = size;
        withCommonTag = matches(21_783);
        withBothTags = matches(201);
        withWord = matches(99);
        List<Maintainer> others = IntStream.range(1, records(2_532)).mapToObj(Maintainer::new).toList();
        int ownSources = matches(350);
        var sources = new ArrayList<Source>();
        for (int at = 0; at < records(113_173); at++) {
            sources.add(new Source(at, at < ownSources ? maintainer : others.get(at % others.size())));
        }
        for (int at = 0; at < size; at++) {
            boolean isOwn = at < matches(645);
            Source source = sources.get(isOwn ? at % ownSources : ownSources + at % (sources.size() - ownSources));
            packages.add(new Package(source, random));
            if (isOwn) {
                maintained.add(packages.get(at));
            }
        }
        // The rare tag is on twice as many packages as have both tags.
        List<Package> tagged = sample(withCommonTag + withBothTags);
        tagged.subList(0, withCommonTag).forEach(one -> one.tags.add(COMMON_TAG));
        tagged.subList(withCommonTag - withBothTags, tagged.size()).forEach(one -> one.tags.add(RARE_TAG));
        sample(withWord).forEach(one -> one.summary += " " + WORD);
        Collections.shuffle(packages, random);
        for (int at = 0; at < size; at++) {
            packages.get(at).id = at;
        }
    }

    /** Returns some random packages. */
    List<Package> sample(int count) {
        return random.ints(0, size).distinct().limit(count).mapToObj(packages::get).toList();
    }

    private int records(int inDebian) {
        return (int) Math.max(2, (long) inDebian * size / DEBIAN_PACKAGES);
    }

    private int matches(int inDebian) {
        return Math.min(inDebian, records(inDebian));
    }

    @HollowPrimaryKey(fields = "email")
    static final class Maintainer {
        @HollowInline final String email;
        @HollowInline String name;

        Maintainer(int number) {
            email = "maintainer-" + number + "@example.org";
            name = "Maintainer " + number;
        }
    }

    @HollowPrimaryKey(fields = {"name", "version"})
    static final class Source {
        @HollowInline final String name;
        @HollowInline final String version;
        final Maintainer maintainer;

        Source(int number, Maintainer maintainer) {
            name = "source-" + number;
            version = number % 7 + "." + number % 31 + "-1";
            this.maintainer = maintainer;
        }
    }

    @HollowPrimaryKey(fields = "id")
    static final class Package {
        long id;
        long size;
        @HollowInline String summary;
        final Source source;
        final List<String> tags = new ArrayList<>();

        Package(Source source, Random random) {
            this.source = source;
            size = random.nextInt(1 << 20);
            summary = String.join(" ", random.ints(6, 0, 20_000).mapToObj(word -> "w" + word).toList());
            random.ints(random.nextInt(3), 0, 600).distinct().forEach(tag -> tags.add("tag::" + tag));
        }
    }
}
