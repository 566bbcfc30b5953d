package hollowcast;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.stream.Stream;

/** Finds the program {@code hollowcast}, and tells the builds of the user's program apart. */
final class Programs {
    private static final String NAME = "hollowcast";
    /** The profile {@code embedded} of the pom puts the program here. */
    private static final String RESOURCE = "META-INF/hollowcast/" + System.getProperty("os.name") + "-"
            + System.getProperty("os.arch") + "/" + NAME;
    /** An entry of the class path can be any folder, such as the home directory. */
    private static final int MOST_FILES_OF_A_FOLDER = 10_000;

    private static Path unpacked;
    private static String build;

    private Programs() { }

    /** Returns a variable of the environment, or null if it is not set or empty. */
    static String variable(String name) {
        String value = System.getenv(name);
        return value == null || value.isEmpty() ? null : value;
    }

    /** Returns HOLLOWCAST_PROGRAM, or a copy of the program on the class path, or the name to look for in the PATH. */
    static synchronized String hollowcast() throws IOException {
        String given = variable("HOLLOWCAST_PROGRAM");
        if (given != null) {
            return given;
        }
        // Some systems delete old temporary files.
        if (unpacked == null || !Files.exists(unpacked)) {
            try (InputStream packed = Programs.class.getClassLoader().getResourceAsStream(RESOURCE)) {
                if (packed == null) {
                    return NAME;
                }
                Path copy = Files.createTempDirectory(NAME).resolve(NAME);
                copy.getParent().toFile().deleteOnExit();
                copy.toFile().deleteOnExit();
                Files.copy(packed, copy);
                unpacked = Files.setPosixFilePermissions(copy, PosixFilePermissions.fromString("r-x------"));
            }
        }
        return unpacked.toString();
    }

    /** Returns a text that changes when a jar or class of this process is replaced. */
    static synchronized String build() {
        if (build == null) {
            String paths = System.getProperty("java.class.path", "") + File.pathSeparator
                    + System.getProperty("jdk.module.path", "");
            build = Long.toHexString(Stream.of(paths.split(File.pathSeparator))
                    .filter(entry -> !entry.isEmpty()).mapToLong(Programs::stamp).sum());
        }
        return build;
    }

    private static long stamp(String entry) {
        try (Stream<Path> files = Files.walk(Path.of(entry).toRealPath())) {
            return files.limit(MOST_FILES_OF_A_FOLDER).map(Path::toFile)
                    .filter(file -> file.getName().matches(".*\\.(class|[jw]ar)"))
                    .mapToLong(file -> Xxh3.hash(file.length(), 64, file.lastModified())).sum();
        } catch (IOException | UncheckedIOException | InvalidPathException unreadable) {
            return 0;
        }
    }
}
