package hollowcast;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.function.Executable;

class LauncherTest extends Fixture {
    @PrimaryKey("id")
    record Item(int id) { }

    @Test
    void aFileThatIsNoProgramSaysWhy() throws Exception {
        says("Permission denied", Files.writeString(folder.resolve("plain"), "#!/bin/sh\n"));
        says("Permission denied", folder);
        says("it ends with status 0 and no answer", program(""));
        says("No such file", folder.resolve("absent"));
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void aProgramForAnotherSystemSaysWhy() throws Exception {
        String sound = Files.readString(Path.of("/bin/true"), ISO_8859_1);
        says("No such file", program(sound.replace("/ld-", "/ld_")));
        says("it ends with status 127", program(sound.replace("libc.so", "libX.so")));
    }

    private Path program(String bytes) throws IOException {
        Path path = Files.writeString(Files.createTempFile(folder, "program", ""), bytes, ISO_8859_1);
        assertTrue(path.toFile().setExecutable(true));
        return path;
    }

    private void says(String reason, Path program) {
        List<Executable> starts = List.of(() -> Consumer.builder(dataset.url()).agent(program).start(),
                () -> Producer.builder(dataset.url()).program(program).build().runCycle(all -> all.add(new Item(1))));
        for (Executable start : starts) {
            HollowcastException error = assertThrows(HollowcastException.class, start);
            List.of("cannot run " + program, reason, "HOLLOWCAST_PROGRAM").forEach(part -> contains(part, error));
        }
    }
}
