import com.netflix.hollow.core.index.HollowPrimaryKeyIndex;
import com.netflix.hollow.core.read.HollowBlobInput;
import com.netflix.hollow.core.read.engine.HollowBlobReader;
import com.netflix.hollow.core.read.engine.HollowReadStateEngine;
import com.netflix.hollow.core.write.HollowBlobWriter;
import com.netflix.hollow.core.write.HollowWriteStateEngine;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.logging.LogManager;

/**
 * Publishes releases of any records with Netflix Hollow, as the files 0, 1, 2 and so on: a snapshot, then deltas.
 * The arguments are a folder and the fields of the key. The input is a list of releases, as src/packed.rs writes JSON.
 * The reply is the memory of the first release, and the number of records after the last delta.
 */
final class HollowReleases {
    private static final String TYPE = "Record";

    private HollowReleases() { }

    public static void main(String[] arguments) throws Exception {
        LogManager.getLogManager().reset();
        List<?> releases = (List<?>) readValue();
        HollowModel model = new HollowModel(TYPE);
        for (Object release : releases) {
            ((List<?>) release).forEach(record -> model.observe(record, release == releases.get(0)));
        }
        HollowWriteStateEngine producer = new HollowWriteStateEngine();
        HollowReadStateEngine consumer = new HollowReadStateEngine();
        model.declare(producer);
        long memory = 0;
        for (int number = 0; number < releases.size(); number++) {
            producer.prepareForNextCycle();
            ((List<?>) releases.get(number)).forEach(record -> model.write(producer, record));
            ByteArrayOutputStream blob = new ByteArrayOutputStream();
            if (number == 0) {
                new HollowBlobWriter(producer).writeSnapshot(blob);
                new HollowBlobReader(consumer).readSnapshot(HollowBlobInput.serial(blob.toByteArray()));
                HollowPrimaryKeyIndex keys = new HollowPrimaryKeyIndex(consumer, TYPE, arguments[1].split(","));
                memory = consumer.calcApproxDataSize() + keys.approxHeapFootprintInBytes();
            } else {
                new HollowBlobWriter(producer).writeDelta(blob);
                new HollowBlobReader(consumer).applyDelta(HollowBlobInput.serial(blob.toByteArray()));
            }
            Files.write(Path.of(arguments[0], String.valueOf(number)), blob.toByteArray());
        }
        System.out.println(memory + " " + consumer.getTypeState(TYPE).getPopulatedOrdinals().cardinality());
    }

    private static Object readValue() throws Exception {
        int tag = Harness.INPUT.readUnsignedByte();
        return switch (tag) {
            case 'n' -> null;
            case 'b' -> Harness.INPUT.readBoolean();
            case 'i' -> Harness.INPUT.readLong();
            case 'f' -> Harness.INPUT.readDouble();
            case 't' -> new String(Harness.INPUT.readNBytes(Harness.INPUT.readInt()), StandardCharsets.UTF_8);
            case 'l' -> Harness.readList(Harness.INPUT.readInt(), HollowReleases::readValue);
            case 'o' -> readMembers();
            default -> throw new IllegalArgumentException("unknown tag " + tag);
        };
    }

    private static Map<String, Object> readMembers() throws Exception {
        Map<String, Object> members = new TreeMap<>();
        for (int left = Harness.INPUT.readInt(); left > 0; left--) {
            members.put((String) readValue(), readValue());
        }
        return members;
    }
}
