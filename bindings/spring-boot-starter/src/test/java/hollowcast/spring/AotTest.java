package hollowcast.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import hollowcast.TestDataset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplicationAotProcessor;

/** Runs what {@code spring-boot:process-aot} runs, and starts the service from the generated code. */
@Timeout(240)
class AotTest {
    @TempDir
    Path folder;

    @Test
    void theBuildFixesOnlyTheNames() throws Exception {
        String classes = folder + "/classes";
        SpringApplicationAotProcessor.main(new String[] {AotService.class.getName(), folder + "/sources",
            folder + "/resources", classes, "shop", "shop", "--hollowcast.datasets.items.url="});
        String path = classes + ":" + System.getProperty("java.class.path");
        var options = new ArrayList<>(List.of("-proc:none", "-cp", path, "-d", classes));
        try (Stream<Path> sources = Files.walk(folder.resolve("sources"))) {
            sources.filter(Files::isRegularFile).forEach(source -> options.add(source.toString()));
        }
        assertEquals(0, ToolProvider.getSystemJavaCompiler().run(null, null, null, options.toArray(String[]::new)));

        String url = TestDataset.in(folder).publish("Item", "id", "{\"id\": 1, \"title\": \"Teapot\"}").url();
        Process service = new ProcessBuilder(System.getProperty("java.home") + "/bin/java", "-XX:TieredStopAtLevel=1",
                "-Dspring.aot.enabled=true", "-cp", path, AotService.class.getName(),
                "--hollowcast.datasets.items.url=" + url, "--hollowcast.datasets.shops.url=" + url,
                "--hollowcast.datasets.items.state-directory=" + folder + "/state")
                .redirectErrorStream(true).redirectOutput(folder.resolve("log").toFile()).start();
        try {
            int status = service.waitFor();
            String log = Files.readString(folder.resolve("log"));
            assertEquals(0, status, log);
            assertTrue(log.contains("read Teapot") && log.contains("the dataset shops has no Consumer bean"), log);
        } finally {
            service.destroyForcibly();
        }
    }
}
