import hollowcast.Consumer;
import hollowcast.Producer;
import hollowcast.Table;
import java.nio.file.Path;
import java.util.List;

/** Hollowcast's producer for Java, with the classes of Hollow's. The argument is the program {@code hollowcast}. */
final class HollowcastMovies extends Harness<HollowMovies.Movie> {
    private final Path program;
    private Producer producer;
    private Consumer consumer;

    private HollowcastMovies(Path program) {
        this.program = program;
    }

    public static void main(String[] arguments) throws Exception {
        var movies = new HollowcastMovies(Path.of(arguments[0]).toAbsolutePath());
        movies.serve();
        movies.stopConsumer();
    }

    @Override
    HollowMovies.Movie readMovie() throws Exception {
        return new HollowMovies.Movie();
    }

    @Override
    long[] begin(Path folder, List<HollowMovies.Movie> all) throws Exception {
        stopConsumer();
        String url = folder.resolve("dataset").toString();
        producer = Producer.builder(url).program(program).stateDirectory(folder.resolve("producer"))
            .packedSnapshots(true).build();
        Time build = time(() -> producer.runCycle(cycle -> all.parallelStream().forEach(cycle::add)));
        consumer = Consumer.builder(url).agent(program, "--state-dir", folder.resolve("reader").toString())
            .hashIndex("by_title", "Movie", "title").start();
        return new long[] {consumer.state().version(), build.elapsed(), 0, 0, 0, 0};
    }

    @Override
    long[] change(List<HollowMovies.Movie> upserts, int[] removed, List<String> oldTitles) throws Exception {
        Time publish = time(() -> producer.runIncrementalCycle(changes -> {
            upserts.forEach(changes::addOrModify);
            for (int id : removed) {
                changes.deleteByKey(HollowMovies.Movie.class, id);
            }
        }));
        consumer.refresh();
        return new long[] {consumer.state().version(), publish.elapsed(), 0, 0, 0};
    }

    @Override
    int year(int id) {
        return movies().get(id).getInt("year");
    }

    @Override
    String title(int id) {
        return movies().get(id).getString("title");
    }

    @Override
    int yearByTitle(String title) {
        return consumer.state().index("by_title").find(title).iterator().next().getInt("year");
    }

    @Override
    long allYears() {
        return movies().stream().mapToLong(movie -> movie.getInt("year")).sum();
    }

    private Table movies() {
        return consumer.state().table("Movie");
    }

    private void stopConsumer() {
        if (consumer != null) {
            consumer.close();
        }
    }
}
