package hollowcast;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;

/**
 * The enums and structs of a view. States share it for as long as its hash and the unfilled fields stay the same,
 * because the slots and the plans for classes depend on both.
 */
final class Schema {
    final String hash;
    private final ClassReader reader;
    private final Map<String, Layout> layouts = new HashMap<>();
    private final Map<String, List<String>> enums = new HashMap<>();

    Schema(String hash, List<Line> view, ClassReader reader) {
        this.reader = reader;
        this.hash = hash;
        Layout current = null;
        for (Line line : view) {
            switch (line.verb()) {
                case "enum" -> enums.put(line.text(1), line.from(2).stream().map(Line::decode).toList());
                case "struct" -> current = layout(line.text(1));
                case "field" -> current.add(slot(current, line), line);
                default -> { }
            }
        }
    }

    /** Returns the struct of a name, whose fields may follow later. */
    Layout layout(String name) {
        return layouts.computeIfAbsent(name, absent -> new Layout(name, reader));
    }

    ValueType type(String word, String label, String collection) {
        int open = word.indexOf('(');
        String inner = open < 0 ? "" : word.substring(open + 1, word.length() - 1);
        String name = Line.decode(inner);
        return switch (open < 0 ? word : word.substring(0, open)) {
            case "List" -> ValueType.list(type(inner, label, ""), label, collection);
            case "Struct" -> ValueType.struct(layout(name));
            case "Enum" -> ValueType.enumeration(name, enums.get(name));
            default -> ValueType.plain(word, label);
        };
    }

    private Slot slot(Layout owner, Line line) {
        ValueType type = type(line.word(2), line.text(8), line.text(7));
        List<String> steps = Arrays.stream(line.word(1).split("\\.")).map(Line::decode).toList();
        int[] conditions = line.text(5).isEmpty()
                ? null : Arrays.stream(line.text(5).split("[,=]")).mapToInt(Integer::parseInt).toArray();
        ByteBuffer defaultMessage = null;
        if (type.isPointer() && !line.text(4).isEmpty()) {
            byte[] bytes = HexFormat.of().parseHex(line.word(4));
            // It has the class of a mapping, so that the JIT compiler sees one kind of buffer.
            defaultMessage = ByteBuffer.allocateDirect(bytes.length).put(0, bytes).asReadOnlyBuffer()
                    .order(ByteOrder.LITTLE_ENDIAN);
        }
        int offset = line.count(3) * (type.isPointer() ? 1 : type.width());
        long defaultBits = type.width() == 0 ? 0 : line.number(4);
        boolean hidesNull = type.width() > 0 && conditions == null
                && reader.isUnfilled(owner.name + "." + String.join(".", steps));
        return new Slot(owner, owner.numberOf(steps), null, steps, type, offset, defaultBits, defaultMessage,
                conditions, hidesNull, line.text(6), line.text(8));
    }
}
