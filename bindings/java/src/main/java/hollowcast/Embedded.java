package hollowcast;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.ProcessBuilder.Redirect;
import java.net.URL;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import java.util.zip.CheckedInputStream;

/**
 * Copies the program from the class path to a place where it can run.
 *
 * <p>A process that is killed cannot delete its copy. So all processes of a user share one, in a private folder
 * {@code hollowcast-UID}, and take turns by a lock. A running program is not harmed when another release deletes it.
 */
final class Embedded {
    private static final String NAME = "hollowcast";
    /** The profile {@code embedded} of the pom puts the program here. */
    private static final String RESOURCE = "META-INF/hollowcast/" + System.getProperty("os.name") + "-"
            + System.getProperty("os.arch") + "/" + NAME;
    private static final Set<PosixFilePermission> PRIVATE = PosixFilePermissions.fromString("rwx------");

    private static String found;

    private Embedded() { }

    /** Returns the path of a copy, or the name to look for in the PATH. {@code stateDirectory} may be null. */
    static synchronized String program(String stateDirectory) throws IOException {
        // Some systems delete old temporary files.
        if (found == null || !found.equals(NAME) && !new File(found).canExecute()) {
            URL packed = Embedded.class.getClassLoader().getResource(RESOURCE);
            found = packed == null ? NAME : unpack(packed, stateDirectory);
        }
        return found;
    }

    private static String unpack(URL packed, String stateDirectory) throws IOException {
        String home = Programs.variable("HOME");
        String cache = Programs.variable("XDG_CACHE_HOME");
        var reasons = new ArrayList<String>();
        for (String place : Stream.of(System.getProperty("java.io.tmpdir"),
                cache != null || home == null ? cache : home + "/.cache", stateDirectory,
                Programs.variable("HOLLOWCAST_STATE_DIR")).filter(Objects::nonNull).toList()) {
            try {
                // All class loaders share a literal, and two of them must not ask for the lock of a file at once.
                synchronized ("hollowcast.Embedded") {
                    return copy(packed, privateFolder(Path.of(place).toAbsolutePath())).toString();
                }
            } catch (IOException | InvalidPathException unfit) {
                reasons.add(unfit.toString());
            }
        }
        String message = "the embedded program runs neither in java.io.tmpdir, ~/.cache nor the state directory "
                + reasons;
        String path = Objects.requireNonNullElse(Programs.variable("PATH"), "");
        if (Stream.of(path.split(":")).noneMatch(folder -> new File(folder, NAME).canExecute())) {
            throw new IOException(message + ", and the PATH has none; set HOLLOWCAST_PROGRAM to one that runs");
        }
        System.getLogger(NAME).log(System.Logger.Level.WARNING, message + "; using the one in the PATH");
        return NAME;
    }

    private static Path privateFolder(Path place) throws IOException {
        // The JVM does not tell its user's number, and in a container the user often has no name.
        Path probe = Files.createTempFile(Files.isDirectory(place) ? place : Files.createDirectories(place), NAME, "");
        Object user = Files.getAttribute(probe, "unix:uid");
        Files.delete(probe);
        Path folder = Files.createDirectories(
                place.resolve(NAME + "-" + user), PosixFilePermissions.asFileAttribute(PRIVATE));
        if (!user.equals(Files.getAttribute(folder, "unix:uid", NOFOLLOW_LINKS))
                || !Files.isDirectory(folder, NOFOLLOW_LINKS) || isWritableByOthers(folder)) {
            throw new IOException(folder + " is not a private folder of this user");
        }
        return folder;
    }

    private static boolean isWritableByOthers(Path folder) throws IOException {
        Set<PosixFilePermission> permissions = Files.getPosixFilePermissions(folder);
        return permissions.contains(PosixFilePermission.GROUP_WRITE)
                || permissions.contains(PosixFilePermission.OTHERS_WRITE);
    }

    private static Path copy(URL packed, Path folder) throws IOException {
        Path lock = folder.resolve("lock");
        try (FileChannel turn = FileChannel.open(lock, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            turn.lock();
            if (!Files.isExecutable(Files.setPosixFilePermissions(lock, PRIVATE))) {
                throw new IOException(folder + " is mounted noexec");
            }
            String checksum = checksum(packed.openStream());
            Path copy = folder.resolve(checksum).resolve(NAME);
            try {
                if (!Files.isExecutable(copy) || !checksum.equals(checksum(Files.newInputStream(copy)))) {
                    empty(folder, lock);
                    Path partial = Files.createDirectory(copy.getParent()).resolve("partial");
                    try (InputStream bytes = packed.openStream()) {
                        Files.copy(bytes, partial);
                    }
                    Files.move(Files.setPosixFilePermissions(partial, PRIVATE), copy, StandardCopyOption.ATOMIC_MOVE);
                    // It may be built for another C library.
                    Process trial = Launcher.start(new ProcessBuilder(copy.toString(), "--version")
                            .redirectOutput(Redirect.DISCARD).redirectError(Redirect.DISCARD));
                    if (trial.onExit().join().exitValue() != 0) {
                        Launcher.check(copy.toString(), trial, "");
                        throw new IOException(copy + " does not run on this system");
                    }
                }
                return copy;
            } catch (IOException failure) {
                empty(folder, lock);
                throw failure;
            }
        }
    }

    private static void empty(Path folder, Path lock) throws IOException {
        try (Stream<Path> all = Files.walk(folder)) {
            all.skip(1).filter(path -> !path.equals(lock)).sorted(Comparator.reverseOrder())
                    .forEachOrdered(path -> path.toFile().delete());
        }
    }

    private static String checksum(InputStream bytes) throws IOException {
        try (var checked = new CheckedInputStream(bytes, new CRC32())) {
            return checked.transferTo(OutputStream.nullOutputStream()) + "-" + checked.getChecksum().getValue();
        }
    }
}
