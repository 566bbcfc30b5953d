package hollowcast.bridge;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Runs a copy of the packaged jar, in a folder outside the checkout. */
class JarIT extends Fixture {
    @Test
    void theJarPublishesAFolderOnceOrFollowsIt() throws Exception {
        Files.copy(Path.of(System.getProperty("jar")), folder.resolve("hollow-bridge.jar"));
        Path temporary = Files.createDirectory(folder.resolve("temporary"));
        contains(run(0, "--help"), "FOLDER URL", "--once");
        contains(run(2, "blobs", "dataset", "--plan"), "--plan is unknown");
        contains(run(1, "blobs", "dataset"), "blobs is no folder");

        var producer = producer();
        produce(producer, new HistoryTest.Item(1, "Tea"));
        contains(run(1, "blobs", "dataset", "--once"), "announced.version does not exist");
        Path announcement = Files.writeString(blobs().resolve("announced.version"), "101");
        contains(run(0, "blobs", "dataset", "--once", "--", "--tag", "by=jar"), "101: published version 1");
        assertEquals("jar", newest().tags().get("by"));

        Process following = start("blobs", "dataset");
        try {
            until(() -> Files.readString(folder.resolve("output")).contains("has Hollow's version 101"));
            Files.writeString(announcement, "" + produce(producer, new HistoryTest.Item(1, "Cup")));
            until(() -> newest().table("Item").get(1).getString("title").equals("Cup"));
            following.destroy();
            following.waitFor();
        } finally {
            following.destroyForcibly();
        }
        try (Stream<Path> left = Files.list(temporary)) {
            assertEquals(List.of(), left.toList());
        }
    }

    private Process start(String... arguments) throws IOException {
        var command = new ArrayList<>(List.of(Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1", "--sun-misc-unsafe-memory-access=allow", "-Djava.io.tmpdir=temporary",
                "-jar", "hollow-bridge.jar"));
        command.addAll(List.of(arguments));
        var builder = new ProcessBuilder(command).directory(folder.toFile());
        builder.environment().put("HOLLOWCAST_STATE_DIR", "state");
        return builder.redirectErrorStream(true).redirectOutput(folder.resolve("output").toFile()).start();
    }

    private String run(int status, String... arguments) throws Exception {
        Process process = start(arguments);
        try {
            assertEquals(status, process.waitFor(), Files.readString(folder.resolve("output")));
            String output = Files.readString(folder.resolve("output"));
            assertFalse(output.contains("WARNING: "), output);
            return output;
        } finally {
            process.destroyForcibly();
        }
    }
}
