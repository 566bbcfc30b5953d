import com.netflix.hollow.api.producer.HollowProducer;
import com.netflix.hollow.api.producer.fs.HollowFilesystemAnnouncer;
import com.netflix.hollow.api.producer.fs.HollowFilesystemPublisher;
import com.netflix.hollow.core.write.objectmapper.HollowPrimaryKey;
import java.nio.file.Path;

/** Publishes one record with Netflix Hollow, for the bridge. */
public final class Produce {
    public static void main(String[] arguments) {
        Path folder = Path.of(arguments[0]);
        HollowProducer.withPublisher(new HollowFilesystemPublisher(folder))
                .withAnnouncer(new HollowFilesystemAnnouncer(folder)).build().runCycle(state -> state.add(new Item()));
    }

    @HollowPrimaryKey(fields = "sku")
    static final class Item {
        String sku = "T-1";
        String title = "Teapot";
    }
}
