package hollowcast;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledForJreRange;
import org.junit.jupiter.api.condition.JRE;

class OldFilesTest {
    static final class Unload {
        public static void main(String[] arguments) {
            System.exit(OldFiles.unload(ByteBuffer.allocateDirect(8)) ? 1 : 0);
        }
    }

    @Test
    @EnabledForJreRange(max = JRE.JAVA_20)
    void theWarningNamesTheMissingModule() throws Exception {
        Process child = Fixture.java("--limit-modules=java.base", Unload.class.getName())
                .redirectErrorStream(true).start();
        String output = new String(child.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, child.waitFor(), output);
        assertTrue(output.contains("add the module jdk.unsupported"), output);
    }
}
