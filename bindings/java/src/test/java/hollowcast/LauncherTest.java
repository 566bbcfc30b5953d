package hollowcast;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

class LauncherTest extends Fixture {
    @PrimaryKey("id")
    record Item(int id) { }

    @Test
    void aFileThatIsNoProgramSaysWhy() throws Exception {
        says("cannot run: there is no permission", Files.writeString(folder.resolve("plain"), "#!/bin/sh\n"));
        says("cannot run: it is a folder", folder);
        says("interpreter /absent/sh is missing", program("#!/absent/sh\n"));
        says("cannot run: it ends with status 0 and no output", program(""));
        says("install hollowcast", folder.resolve("absent"));
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void aProgramForAnotherSystemSaysWhy() throws Exception {
        String sound = Files.readString(Path.of("/bin/true"), ISO_8859_1);
        says("cannot run: its dynamic loader", program(sound.replace("/ld-", "/ld_")));
        says("cannot run: its dynamic loader", program(sound.replace("/ld-", "/no-")));
        says("libX.so", program(sound.replace("libc.so", "libX.so")));
        // Only the header is kept, with a machine for which no emulator is installed.
        says("cannot run: this system has the architecture", program(sound.substring(0, 18) + "\1\0"));
    }

    private Path program(String bytes) throws IOException {
        Path path = Files.writeString(Files.createTempFile(folder, "program", ""), bytes, ISO_8859_1);
        assertTrue(path.toFile().setExecutable(true));
        return path;
    }

    private void says(String part, Path program) {
        contains(part, assertThrows(HollowcastException.class,
                () -> Consumer.builder(dataset.url()).agent(program).start()));
        contains(part, assertThrows(HollowcastException.class, () -> Producer.builder(dataset.url()).program(program)
                .build().runCycle(cycle -> cycle.add(new Item(1)))));
    }
}
