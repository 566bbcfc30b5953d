package hollowcast;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/** Runs the programs of the README and the manual outside the repository, against the packaged jars. */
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

    @Test
    void theProgramEndsWithAMistypedPath() throws Exception {
        String program = codeIn("README.md", "java").get(0).replace("data/items", "data/itmes").replace("(30)", "(1)");
        contains("HollowcastException", outputOf(program, "! java -cp \"$JARS.jar\" Shop.java"));
    }

    @Test
    void theProducerWorksWithoutATemporaryFolder() throws Exception {
        String program = programInTheReference("Catalogue");
        contains("\nversion 2\nrefused by minimum count\n",
                outputOf(program, "TMPDIR=absent java -Djava.io.tmpdir=absent -cp \"$JARS.jar\" Shop.java 2>errors"));
    }

    @Test
    void fieldsAreReadByName() throws Exception {
        contains("\nTeapot costs 19.5\n",
                outputOf(programInTheReference("Prices"), "java -cp \"$JARS.jar\" Shop.java"));
    }

    @Test
    void aScanIsFiltered() throws Exception {
        contains("\nKettle costs 35.0\n1 teapot\n",
                outputOf(programInTheReference("Expensive"), "java -cp \"$JARS.jar\" Shop.java"));
    }

    @Test
    void theObjectModelPrintsWhatItsCommentsSay() throws Exception {
        String program = codeIn("../../docs/object-models.md", "java").get(0);
        var lines = Pattern.compile("(?<=; // ).*").matcher(program).results().map(MatchResult::group).toList();
        contains("\n" + lines.get(0) + "\n" + lines.get(1) + "\n",
                outputOf(program, "java -cp \"$JARS.jar\" Shop.java"));
    }

    private static String programInTheReference(String name) throws Exception {
        return codeIn("../../docs/reference/java.md", "java").stream().filter(code -> code.contains("class " + name))
                .findAny().orElseThrow();
    }

    private static List<String> codeIn(String page, String language) throws Exception {
        return Pattern.compile("(?s)```" + language + "\n(.*?)```").matcher(Files.readString(Path.of(page)))
                .results().map(block -> block.group(1)).toList();
    }

    private void runReadme(String preparation, String java) throws Exception {
        String program = codeIn("README.md", "java").get(0);
        contains("\nTeapot costs 19.5\nKettle is expensive\n", outputOf(program, preparation + java));
    }

    /** Publishes as the README says, and runs commands beside a program in Shop.java. */
    private String outputOf(String program, String commands) throws Exception {
        Files.writeString(folder.resolve("Shop.java"), program);
        Path tools = Files.createDirectory(folder.resolve("tools"));
        Files.createSymbolicLink(tools.resolve("hollowcast"), Path.of(System.getenv("HOLLOWCAST_PROGRAM")));
        Files.createSymbolicLink(tools.resolve("java"), Path.of(System.getProperty("java.home"), "bin", "java"));

        var script = new ProcessBuilder("sh", "-ec", codeIn("README.md", "sh").get(1) + commands);
        script.environment().remove("HOLLOWCAST_PROGRAM");
        script.environment().put("PATH", tools + ":" + System.getenv("PATH"));
        script.environment().put("HOLLOWCAST_STATE_DIR", folder.resolve("state").toString());
        script.environment().put("JARS", System.getProperty("jars"));
        return run(script);
    }
}
