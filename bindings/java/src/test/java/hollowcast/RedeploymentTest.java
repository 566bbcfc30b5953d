package hollowcast;

import java.lang.ref.WeakReference;
import java.net.URL;
import java.net.URLClassLoader;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** An application server loads the library anew for each deployment, and must be able to drop the old one. */
class RedeploymentTest extends Fixture {
    /** Runs in a class loader of its own. */
    static final class Application {
        record Day(String name) { }

        public static void main(String[] arguments) {
            try (Consumer consumer = Consumer.builder(arguments[0]).start(Duration.ofMinutes(1))) {
                // The library looks into this class of the JDK, and must leave nothing in it.
                Object key = Optional.of(LocalDate.of(2026, 3, 4));
                System.out.println(consumer.state().table(Day.class).get(key).name());
            }
        }
    }

    /** Needs a new JVM, because the JDK's shared threads keep the class loader that was the first to use them. */
    static final class Server {
        public static void main(String[] arguments) throws Exception {
            WeakReference<ClassLoader> loader = deploy(arguments);
            Instant deadline = Instant.now().plusSeconds(30);
            while (!loader.refersTo(null) && Instant.now().isBefore(deadline)) {
                System.gc();
                Thread.sleep(100);
            }
            System.out.println(loader.refersTo(null) ? "released" : "still loaded");
        }

        private static WeakReference<ClassLoader> deploy(String[] arguments) throws Exception {
            URL[] folders = {folderOf(Consumer.class), folderOf(Application.class)};
            try (var loader = new URLClassLoader(folders, ClassLoader.getPlatformClassLoader())) {
                var main = loader.loadClass(Application.class.getName()).getMethod("main", String[].class);
                main.setAccessible(true);
                Thread.currentThread().setContextClassLoader(loader);
                main.invoke(null, (Object) arguments);
                Thread.currentThread().setContextClassLoader(null);
                return new WeakReference<>(loader);
            }
        }

        private static URL folderOf(Class<?> type) {
            return type.getProtectionDomain().getCodeSource().getLocation();
        }
    }

    @Test
    void aClosedConsumerReleasesItsClassLoader() throws Exception {
        @PrimaryKey("date")
        record Day(LocalDate date, String name) { }

        builder().build().runCycle(cycle -> cycle.add(new Day(LocalDate.of(2026, 3, 4), "Wednesday")));
        ProcessBuilder server = java(Server.class.getName(), dataset.url());
        server.environment().put("HOLLOWCAST_STATE_DIR", folder.resolve("own").toString());
        contains("Wednesday\nreleased", run(server));
    }
}
