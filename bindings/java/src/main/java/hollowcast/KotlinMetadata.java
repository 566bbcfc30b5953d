package hollowcast;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.lang.annotation.Annotation;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Reads the properties of a Kotlin class from its annotation {@code kotlin.Metadata}, without a library of Kotlin.
 * Reflection shows only the {@code long} to which a duration compiles.
 *
 * <p>The attribute {@code d1} has one byte in each character: a zero, a message of Protocol Buffers after its length,
 * and then the message for the class. Its names are indexes into {@code d2}.
 */
final class KotlinMetadata {
    private static final int CLASS_PROPERTY = 10;
    private static final int PROPERTY_NAME = 2, PROPERTY_TYPE = 3, PROPERTY_FLAGS = 11;
    private static final int TYPE_IS_NULLABLE = 3, TYPE_CLASS = 6;
    private static final int LATEINIT_FLAG = 1 << 12;
    private static final int VARINT = 0, DELIMITED = 2;
    private static final ClassValue<Map<String, Declaration>> PROPERTIES = new ClassValue<>() {
        @Override
        protected Map<String, Declaration> computeValue(Class<?> type) {
            Annotation metadata = Annotations.kotlin(type);
            try {
                return metadata == null ? Map.of() : parse((String[]) Annotations.valueOf(metadata, "d1"),
                        (String[]) Annotations.valueOf(metadata, "d2"));
            } catch (RuntimeException unknownFormat) {
                throw new IllegalArgumentException("cannot read the Kotlin metadata of " + type.getName()
                        + ", so its types are unknown; upgrade Hollowcast, or use a Java record", unknownFormat);
            }
        }
    };

    /** A property. {@code className} is empty for a type parameter and for basic types such as Int and String. */
    record Declaration(String className, boolean isNullable, boolean isLateinit) { }

    /** The values of a message by the numbers of their fields: each is an Integer or a ByteBuffer. */
    private record Message(Map<Integer, List<Object>> fields) {
        static Message of(ByteBuffer bytes) {
            var fields = new HashMap<Integer, List<Object>>();
            while (bytes.hasRemaining()) {
                int tag = varint(bytes);
                Object value = switch (tag & 7) {
                    case VARINT -> varint(bytes);
                    case DELIMITED -> delimited(bytes);
                    default -> throw new IllegalArgumentException("unexpected tag " + tag);
                };
                fields.computeIfAbsent(tag >>> 3, number -> new ArrayList<>()).add(value);
            }
            return new Message(fields);
        }

        int number(int field, int absent) {
            return fields.containsKey(field) ? (Integer) fields.get(field).get(0) : absent;
        }

        List<Message> messages(int field) {
            return fields.getOrDefault(field, List.of()).stream().map(bytes -> of((ByteBuffer) bytes)).toList();
        }
    }

    private KotlinMetadata() { }

    /** Returns the properties that a class declares itself, by their names. A Java class has none. */
    static Map<String, Declaration> of(Class<?> type) {
        return PROPERTIES.get(type);
    }

    private static Map<String, Declaration> parse(String[] data, String[] names) {
        ByteBuffer bytes = ByteBuffer.wrap(String.join("", data).getBytes(ISO_8859_1));
        if (bytes.get() != 0) {
            throw new IllegalArgumentException("unknown encoding");
        }
        delimited(bytes);
        var properties = new HashMap<String, Declaration>();
        for (Message property : Message.of(bytes).messages(CLASS_PROPERTY)) {
            Message type = property.messages(PROPERTY_TYPE).get(0);
            int typeClass = type.number(TYPE_CLASS, -1);
            String className = typeClass < 0 ? "" : names[typeClass].replaceFirst("^L(.*);$", "$1").replace('/', '.');
            boolean isNullable = typeClass < 0 || type.number(TYPE_IS_NULLABLE, 0) != 0;
            boolean isLateinit = (property.number(PROPERTY_FLAGS, 0) & LATEINIT_FLAG) != 0;
            properties.put(names[property.number(PROPERTY_NAME, -1)],
                    new Declaration(className, isNullable, isLateinit));
        }
        return properties;
    }

    private static ByteBuffer delimited(ByteBuffer bytes) {
        int length = varint(bytes);
        ByteBuffer part = bytes.slice(bytes.position(), length);
        bytes.position(bytes.position() + length);
        return part;
    }

    private static int varint(ByteBuffer bytes) {
        long number = 0;
        for (int shift = 0; ; shift += 7) {
            byte next = bytes.get();
            number |= (next & 0x7FL) << shift;
            if (next >= 0) {
                return (int) number;
            }
        }
    }
}
