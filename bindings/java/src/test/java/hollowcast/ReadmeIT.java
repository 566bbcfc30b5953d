package hollowcast;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/** Runs the program of the README outside the repository, against the packaged jars. */
class ReadmeIT extends Fixture {
    @Test
    void theProgramIsInThePath() throws Exception {
        runReadme("", "java -cp \"$JARS.jar\" Shop.java");
    }

    @Test
    @EnabledIfSystemProperty(named = "hollowcast.bin", matches = ".+")
    void theProgramIsInTheJarOfAModule() throws Exception {
        runReadme("rm tools/hollowcast\nPATH=tools\n",
                "java -p \"$JARS-embedded.jar\" --add-modules hollowcast Shop.java");
    }

    private void runReadme(String preparation, String java) throws Exception {
        List<String> blocks = Pattern.compile("(?s)```[a-z]+\n(.*?)```").matcher(Files.readString(Path.of("README.md")))
                .results().map(block -> block.group(1)).toList();
        Files.writeString(folder.resolve("Shop.java"), blocks.get(2));
        Path tools = Files.createDirectory(folder.resolve("tools"));
        Files.createSymbolicLink(tools.resolve("hollowcast"), Path.of(System.getenv("HOLLOWCAST_PROGRAM")));
        Files.createSymbolicLink(tools.resolve("java"), Path.of(System.getProperty("java.home"), "bin", "java"));

        var script = new ProcessBuilder("sh", "-ec", blocks.get(1) + preparation + java);
        script.environment().remove("HOLLOWCAST_PROGRAM");
        script.environment().put("PATH", tools + ":" + System.getenv("PATH"));
        script.environment().put("HOLLOWCAST_STATE_DIR", folder.resolve("state").toString());
        script.environment().put("JARS", System.getProperty("jars"));
        contains("\nTeapot costs 19.5\nKettle is expensive\n", run(script));
    }
}
