package hollowcast.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary.Failure;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** Runs the service of the README in a JVM of its own, and its test. */
@Timeout(240)
class ReadmeTest {
    @TempDir
    Path folder;
    private String port;

    @Test
    void theServiceHasJsonHealthAndMetrics() throws Exception {
        String all = code("xml") + code("properties") + code("java");
        assertTrue(all.toLowerCase(Locale.ROOT).lines().filter(line -> line.contains("hollowcast")).count() <= 10);
        String classes = System.getProperty("java.class.path");
        Files.writeString(folder.resolve("application.properties"), code("properties"));
        assertEquals(0, ToolProvider.getSystemJavaCompiler().run(null, null, null, "-proc:none", "-cp", classes, "-d",
                folder + "/classes", Files.writeString(folder.resolve("Shop.java"), shop()).toString()));
        assertEquals(0, start("sh", "-ec", code("sh")).waitFor());

        Process service = start(System.getProperty("java.home") + "/bin/java", "-XX:TieredStopAtLevel=1", "-cp",
                "classes:" + classes, "com.example.shop.Shop", "--server.address=127.0.0.1", "--server.port=0",
                "--hollowcast.datasets.items.poll=100ms");
        try {
            while (!log().contains("Started Shop")) {
                assertTrue(service.isAlive(), log());
                Thread.sleep(50);
            }
            port = found("started on port (\\d+)", log());
            String teapot = "200 {\"sku\":\"T-1\",\"title\":\"Teapot\",\"price\":19.5}";
            assertEquals(teapot, get("/items/T-1"));
            assertEquals("404 ", get("/items/T-9"));
            assertEquals("UP", health("").at("/components/hollowcast/status").asString());
            assertEquals(1, health("").at("/components/hollowcast/details/items/version").asInt());
            assertEquals(1, Double.parseDouble(
                    found("\nhollowcast_dataset_version.dataset=\"items\". (.*)", get("/actuator/prometheus"))));

            Files.move(folder.resolve("data"), folder.resolve("away"));
            while (!health("").at("/components/hollowcast/status").asString().equals("DEGRADED")) {
                Thread.sleep(50);
            }
            for (String group : new String[] {"", "/liveness", "/readiness"}) {
                assertEquals("UP", health(group).get("status").asString());
            }
            assertEquals(teapot, get("/items/T-1"));
        } finally {
            service.destroyForcibly().waitFor();
        }
    }

    @Test
    void theTestPasses() throws Exception {
        String test = found("(?s)## Test.*?```java\n(.*?)```", Files.readString(Path.of("README.md")));
        assertEquals(0, ToolProvider.getSystemJavaCompiler().run(null, null, null, "-proc:none", "-cp",
                System.getProperty("java.class.path"), "-d", folder.toString(),
                Files.writeString(folder.resolve("Shop.java"), shop()).toString(),
                Files.writeString(folder.resolve("ShopTest.java"), test).toString()));
        ClassLoader before = Thread.currentThread().getContextClassLoader();
        try (var loader = new URLClassLoader(new URL[] {folder.toUri().toURL()}, before)) {
            Thread.currentThread().setContextClassLoader(loader);
            var results = new SummaryGeneratingListener();
            LauncherFactory.create().execute(LauncherDiscoveryRequestBuilder.request()
                    .selectors(DiscoverySelectors.selectClass("com.example.shop.ShopTest")).build(), results);
            assertEquals(List.of(), results.getSummary().getFailures().stream().map(Failure::getException).toList());
            assertEquals(1, results.getSummary().getTestsSucceededCount());
        } finally {
            Thread.currentThread().setContextClassLoader(before);
        }
    }

    /** Returns the class of the service, with the customizer in it. */
    private static String shop() throws IOException {
        String readme = Files.readString(Path.of("README.md"));
        return code("java").replace("@SpringBootApplication", found("(?s)```java\n(import .*?)@Bean", readme)
                + "@SpringBootApplication")
                .replace("class Shop {", "class Shop {" + found("(?s)(@Bean.*?)```", readme));
    }

    private static String code(String language) throws IOException {
        return found("(?s)```" + language + "\n(.*?)```", Files.readString(Path.of("README.md")));
    }

    private static String found(String pattern, String text) {
        Matcher match = Pattern.compile(pattern).matcher(text);
        assertTrue(match.find(), () -> pattern + " is missing in " + text);
        return match.group(1);
    }

    private String log() throws IOException {
        return Files.readString(folder.resolve("log"));
    }

    private Process start(String... command) throws IOException {
        var builder = new ProcessBuilder(command).directory(folder.toFile()).redirectErrorStream(true)
                .redirectOutput(folder.resolve("log").toFile());
        Path program = Path.of(builder.environment().remove("HOLLOWCAST_PROGRAM"));
        builder.environment().put("PATH", program.getParent() + ":" + System.getenv("PATH"));
        builder.environment().put("HOLLOWCAST_STATE_DIR", folder.resolve("state").toString());
        return builder.start();
    }

    private JsonNode health(String group) throws Exception {
        return new ObjectMapper().readTree(found("^200 (.*)", get("/actuator/health" + group)));
    }

    private String get(String path) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path)).build();
        HttpResponse<String> answer = HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString());
        return answer.statusCode() + " " + answer.body();
    }
}
