package hollowcast;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Gives each test a dataset and a deadline. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
abstract class Fixture {
    static final String SOLARIS = "{\"id\": 1, \"title\": \"Solaris\", \"genres\": [\"drama\", \"space\"]}";
    static final String STALKER = "{\"id\": 2, \"title\": \"Stalker\", \"genres\": [\"drama\"]}";

    @TempDir
    Path folder;
    TestDataset dataset;
    final List<String> warnings = new CopyOnWriteArrayList<>();
    private Path disk;

    @BeforeEach
    void begin() {
        dataset = TestDataset.in(folder);
    }

    @AfterEach
    void end() throws IOException, InterruptedException {
        dataset.close();
        if (disk != null) {
            run(new ProcessBuilder("rm", "-r", disk.toString()));
        }
    }

    /** Returns a folder in which an agent can pack rows. The temporary folder may be on tmpfs. */
    Path disk() throws IOException {
        if (disk == null) {
            disk = Files.createTempDirectory(Path.of("/var/tmp"), "hollowcast");
        }
        return disk;
    }

    /** Publishes JSON lines, with single quotes for double ones, as the type Row with the key id and more fields. */
    void publishRows(String fields, Stream<String> records, String... options) throws Exception {
        Files.writeString(folder.resolve("schema.capnp"), """
                @0xd1c0a5e5b1a2c3d9;
                using H = import "/hollowcast.capnp";
                struct Row $H.key(["id"]) { id @0 :Int32; %s }
                """.formatted(fields));
        Files.write(folder.resolve("rows.jsonl"), records.map(one -> one.replace('\'', '"')).toList());
        run("publish", Stream.concat(Stream.of("Row=rows.jsonl", "--schema=schema.capnp", "--allow-missing=*"),
                Stream.of(options)).toArray(String[]::new));
    }

    /** Starts a consumer with rows of one form, which is closed with the dataset. */
    Consumer open(boolean isPacked, UnaryOperator<ConsumerBuilder> options) throws IOException {
        String states = Files.createTempDirectory(disk(), "state").toString();
        return dataset.open(builder -> options.apply(builder.agent(null, "--state-dir", states).packed(isPacked)));
    }

    ProducerBuilder builder() {
        return Producer.builder(dataset.url()).stateDirectory(folder.resolve("producer")).onWarning(warnings::add);
    }

    TestDataset movies() {
        return dataset.publish("Movie", "id", SOLARIS, STALKER);
    }

    static String title(State state, long id) {
        return state.table("Movie").get(id).getString("title");
    }

    static void contains(String part, Object found) {
        assertTrue(String.valueOf(found).contains(part), () -> part + " is missing in " + found);
    }

    static void rejects(String part, Executable mistake) {
        contains(part, assertThrows(IllegalArgumentException.class, mistake).getMessage());
    }

    static void fails(HollowcastException.Kind kind, Executable request) {
        assertEquals(kind, assertThrows(HollowcastException.class, request).kind());
    }

    /** The timeout of the test interrupts the wait. */
    static void until(Callable<Boolean> condition) throws Exception {
        while (!condition.call()) {
            Thread.sleep(20);
        }
    }

    static boolean refreshes(Consumer consumer) {
        try {
            consumer.refresh();
            return true;
        } catch (HollowcastException failure) {
            return false;
        }
    }

    /** Returns the agents of this process that use the folder of this test. */
    List<ProcessHandle> agents() {
        return ProcessHandle.current().children()
                .filter(child -> child.info().commandLine().orElse("").contains(folder.toString()))
                .filter(child -> child.info().commandLine().orElse("").contains(" agent ")).toList();
    }

    void killAgent() throws Exception {
        ProcessHandle agent = agents().get(0);
        agent.destroyForcibly();
        agent.onExit().get();
    }

    /** Prepares a JVM with the classes of the tests. The arguments begin with its options or its main class. */
    static ProcessBuilder java(String... arguments) {
        var command = new ArrayList<>(List.of(System.getProperty("java.home") + "/bin/java", "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC", "-cp", System.getProperty("java.class.path")));
        command.addAll(List.of(arguments));
        return new ProcessBuilder(command);
    }

    /** Writes a shell script into the folder. */
    Path script(String name, String text) throws IOException {
        Path path = Files.writeString(folder.resolve(name), "#!/bin/sh\n" + text + "\n");
        assertTrue(path.toFile().setExecutable(true));
        return path;
    }

    /** Runs a command of hollowcast on the dataset. */
    String run(String verb, String... arguments) throws IOException, InterruptedException {
        var command = new ArrayList<>(List.of(Programs.hollowcast(), verb, dataset.url()));
        command.addAll(List.of(arguments));
        var builder = new ProcessBuilder(command);
        builder.environment().put("HOLLOWCAST_STATE_DIR", folder.resolve("producer").toString());
        return run(builder);
    }

    /** Runs a command in the folder, and returns its output. */
    String run(ProcessBuilder command) throws IOException, InterruptedException {
        Path output = folder.resolve("output");
        Process process = command.directory(folder.toFile()).redirectErrorStream(true)
                .redirectOutput(output.toFile()).start();
        try {
            assertEquals(0, process.waitFor(), Files.readString(output));
            return Files.readString(output);
        } finally {
            process.destroyForcibly();
        }
    }
}
