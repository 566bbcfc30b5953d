import hollowcast.Consumer;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Measures the read of a list of floats into a {@code float[]}, beside that of the same values into a {@code byte[]}.
 *
 * <p>The arguments are "plain" or "packed", the folder of prepare_vectors.py and a state directory.
 */
final class Vectors {
    record Floats(float[] vector) { }

    record Bytes(byte[] vector) { }

    /** Keeps the compiler from dropping the copy. */
    private Object lastVector;

    private Vectors() { }

    public static void main(String[] arguments) throws IOException {
        String form = arguments[0];
        Path folder = Path.of(arguments[1]);
        Path stateDirectory = Path.of(arguments[2]);
        List<String> keys = Files.readAllLines(folder.resolve("keys.txt"));
        try (Consumer lists = open(folder.resolve(form), stateDirectory);
                Consumer bytes = open(folder.resolve("bytes").resolve(form), stateDirectory)) {
            var vectors = new Vectors();
            var timing = new Timing(form, "bytes", keys.size());
            timing.add("vector", 1, at -> vectors.lastOfList(lists, keys.get(at)),
                    at -> vectors.lastOfBytes(bytes, keys.get(at)));
            timing.measure("vectors/" + form);
        }
    }

    private static Consumer open(Path dataset, Path stateDirectory) {
        return Consumer.builder(dataset.toString()).stateDirectory(stateDirectory).start();
    }

    /** Returns the bits of the last element. */
    private long lastOfList(Consumer consumer, String key) {
        float[] vector = consumer.state().table("Item", Floats.class).get(key).vector();
        lastVector = vector;
        return Float.floatToRawIntBits(vector[vector.length - 1]);
    }

    private long lastOfBytes(Consumer consumer, String key) {
        byte[] vector = consumer.state().table("Item", Bytes.class).get(key).vector();
        lastVector = vector;
        return ByteBuffer.wrap(vector).order(ByteOrder.LITTLE_ENDIAN).getInt(vector.length - Float.BYTES);
    }
}
