package hollowcast;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs programs in JVMs of their own: how they end, and what their surroundings may lack. */
class ProcessTest extends Fixture {
    /** Prints the version or the failure, and then ends as its second argument says. It never closes the consumer. */
    static final class Service {
        public static void main(String[] arguments) throws Exception {
            try {
                Consumer consumer = Consumer.builder(arguments[0]).name("shop").start(Duration.ofMinutes(1));
                if (arguments[1].equals("drain")) {
                    Runtime.getRuntime().addShutdownHook(new Thread(() -> drain(consumer)));
                }
                System.out.println("version " + consumer.state().version());
            } catch (HollowcastException | IllegalArgumentException failure) {
                System.out.println(failure.getMessage());
            }
            switch (arguments[1]) {
                case "throw" -> throw new IllegalStateException("bad data");
                case "exit" -> System.exit(1);
                case "drain" -> Thread.sleep(600_000);
                default -> { }
            }
        }

        /** The consumer still works after its own hook. */
        private static void drain(Consumer consumer) {
            while (Thread.getAllStackTraces().keySet().stream()
                    .anyMatch(thread -> thread.getName().equals("hollowcast-shutdown"))) {
                consumer.refresh();
            }
            consumer.refresh();
            System.out.println("drained");
        }
    }

    /** The agent cannot see how a program ends that is in another container, nor one that a script has started. */
    @ParameterizedTest
    @CsvSource({"drain, 2", "throw, 1", "exit, 1"})
    void onlyCrashesSendAHostBack(String end, int third) throws Exception {
        movies();
        Path hidden = script("hidden", "\"" + Programs.hollowcast() + "\" \"$@\"\necho >> \"$0.ended\"");
        var versions = new ArrayList<String>();
        for (int start = 1; start <= 4; start++) {
            String how = start == 1 ? "drain" : end;
            ProcessBuilder command = service(how).redirectError(ProcessBuilder.Redirect.DISCARD);
            command.environment().put("HOLLOWCAST_PROGRAM", hidden.toString());
            Process service = command.start();
            try {
                versions.add(service.inputReader().readLine());
                if (how.equals("drain")) {
                    service.toHandle().destroy();
                    assertEquals("drained", service.inputReader().readLine());
                }
                service.waitFor();
            } finally {
                service.destroyForcibly();
            }
            dataset.publish("Movie", "id", SOLARIS);
            int count = start;
            until(() -> folder.resolve("hidden.ended").toFile().length() == count);
        }
        assertEquals(List.of("version 1", "version 2", "version 2", "version " + third), versions);
    }

    @Test
    void pathsNeedNoLocale() throws Exception {
        movies();
        contains("version 1", run(withUmlaut("HOLLOWCAST_STATE_DIR")));
        if (System.getProperty("os.name").equals("Linux")) {
            contains("LC_ALL=C.UTF-8", run(withUmlaut("HOLLOWCAST_AGENT")));
        }
    }

    @Test
    void withoutAHomeTheErrorTellsWhatToSet() throws Exception {
        movies();
        ProcessBuilder service = service("return");
        service.environment().keySet().removeAll(List.of("HOME", "XDG_CACHE_HOME", "HOLLOWCAST_STATE_DIR"));
        contains("call stateDirectory on the builder, or set HOLLOWCAST_STATE_DIR", run(service));
        rejects("both set", () -> dataset.open(builder -> builder.stateDirectory(folder)));
    }

    @Test
    void allStartsAndReleasesShareOneCopyOfTheEmbeddedProgram() throws Exception {
        movies();
        embed("# The first release.");
        List<Process> together = List.of(embedded().start(), embedded().start(), embedded().start());
        for (Process service : together) {
            assertEquals("version 1", service.inputReader().readLine());
            service.destroyForcibly().waitFor();
        }
        assertEquals(1, copies("tmp").size());
        Files.writeString(copies("tmp").get(0), "#!/bin/sh\nexit 1\n");
        contains("version 1", run(embedded()));
        embed("# The second release.");
        contains("version 1", run(embedded()));
        assertEquals(1, copies("tmp").size());
        contains("second", Files.readString(copies("tmp").get(0)));
    }

    @Test
    void theEmbeddedProgramAvoidsUnfitFolders() throws Exception {
        movies();
        embed("");
        Path own = Files.createDirectories(folder.resolve("tmp/hollowcast-" + Files.getAttribute(folder, "unix:uid")));
        Files.setPosixFilePermissions(own, PosixFilePermissions.fromString("rwxrwxrwx"));
        contains("version 1", run(embedded()));
        assertEquals(List.of(0, 1), List.of(copies("tmp").size(), copies("home").size()));

        Files.delete(own);
        Files.createSymbolicLink(own, Files.createDirectory(folder.resolve("elsewhere")));
        ProcessBuilder homeless = embedded();
        homeless.environment().put("HOME", "/dev/null");
        contains("version 1", run(homeless));
        assertEquals(List.of(0, 1), List.of(copies("elsewhere").size(), copies("own").size()));
    }

    @Test
    void anEmbeddedProgramThatDoesNotRunLeavesItToThePath() throws Exception {
        movies();
        embed("exit 127");
        Path tools = Files.createDirectory(folder.resolve("tools"));
        ProcessBuilder service = embedded();
        service.environment().put("PATH", tools.toString());
        contains("to its path], and the PATH has none", run(service));
        Files.createSymbolicLink(tools.resolve("hollowcast"), Path.of(Programs.hollowcast()));
        contains("version 1", run(service));
        assertFalse(copies("tmp").iterator().hasNext());
    }

    private ProcessBuilder service(String end) {
        ProcessBuilder service = java(Service.class.getName(), dataset.url(), end).directory(folder.toFile());
        service.environment().put("HOLLOWCAST_STATE_DIR", folder.resolve("own").toString());
        return service;
    }

    /** The shell spells the path, since this JVM may have no locale either. */
    private ProcessBuilder withUmlaut(String variable) {
        ProcessBuilder service = service("return");
        service.command().addAll(0, List.of("sh", "-c",
                "export LC_ALL=C " + variable + "=\"$PWD/$(printf 'k\\303\\266ln 100%%')\"; exec \"$@\"", "sh"));
        return service;
    }

    /** A script stands for the program, which is large. */
    private void embed(String line) throws IOException {
        String place = "jar/META-INF/hollowcast/" + System.getProperty("os.name") + "-" + System.getProperty("os.arch");
        Files.createDirectories(folder.resolve(place));
        script(place + "/hollowcast", line + "\nexec \"" + Programs.hollowcast() + "\" \"$@\"");
    }

    private ProcessBuilder embedded() {
        ProcessBuilder service = service("return");
        int at = service.command().indexOf("-cp") + 1;
        service.command().set(at, "jar:" + service.command().get(at));
        service.command().add(1, "-Djava.io.tmpdir=tmp");
        service.environment().keySet().removeAll(List.of("HOLLOWCAST_PROGRAM", "XDG_CACHE_HOME"));
        service.environment().put("HOME", folder.resolve("home").toString());
        return service;
    }

    private List<Path> copies(String below) throws IOException {
        try (Stream<Path> all = Files.walk(folder.resolve(below))) {
            return all.filter(path -> path.endsWith("hollowcast") || path.endsWith("partial")).toList();
        }
    }
}
