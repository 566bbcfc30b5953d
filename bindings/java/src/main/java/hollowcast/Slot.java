package hollowcast;

import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.List;
import java.util.stream.Stream;

/**
 * Where a field lies, seen from the struct {@code owner}.
 *
 * @param number tells it from the owner's other fields, also from the nested ones. It counts from 0
 * @param outer the field with the nested struct that holds this one; null if the owner holds it
 * @param steps the names of the structs and groups around the field, and its own
 * @param offset counts bits, or pointers for a pointer
 * @param defaultMessage has the value of a null pointer at its root; null if there is none
 * @param conditions pairs of a byte in the data section and the value that it must have; null if there are none
 * @param hidesNull whether this is an unfilled number, Bool or enum that cannot be null. Its default stands for null
 */
record Slot(Layout owner, int number, Slot outer, List<String> steps, ValueType type, int offset, long defaultBits,
        ByteBuffer defaultMessage, int[] conditions, boolean hidesNull, String references, String label) {

    /** Continues the way to this field with a field of the struct that it holds. */
    Slot then(Slot inner) {
        List<String> all = Stream.concat(steps.stream(), inner.steps.stream()).toList();
        return new Slot(owner, owner.numberOf(all), inner.outer == null ? this : then(inner.outer), all, inner.type,
                inner.offset, inner.defaultBits, inner.defaultMessage, inner.conditions, inner.hidesNull,
                inner.references, inner.label);
    }

    /** Tells for each data word, up to the last that is needed, whether one of some fields depends on it. */
    static boolean[] wordsOf(List<Slot> slots) {
        var words = new BitSet();
        for (Slot slot : slots) {
            if (!slot.type.isPointer()) {
                words.set(slot.offset / 64);
            }
            for (int pair = 0; slot.conditions != null && pair < slot.conditions.length; pair += 2) {
                words.set(slot.conditions[pair] / 8);
            }
        }
        boolean[] isWanted = new boolean[words.length()];
        words.stream().forEach(word -> isWanted[word] = true);
        return isWanted;
    }

    /** Tells whether a struct with these data words has the field, which may be optional or in a union. */
    boolean isPresentIn(long[] words) {
        for (int pair = 0; conditions != null && pair < conditions.length; pair += 2) {
            if ((char) (words[conditions[pair] >> 3] >>> 8 * conditions[pair]) != conditions[pair + 1]) {
                return false;
            }
        }
        return !hidesNull || type.truncate(words[offset >>> 6] >>> offset) != 0;
    }

    /** Returns a value that is no pointer from the data words of its struct. */
    long bitsIn(long[] words) {
        return type.truncate(words[offset >>> 6] >>> offset ^ defaultBits);
    }

    /** Tells whether a text names the stored type, the logical type with or without its arguments, or both. */
    boolean hasType(String text) {
        String stored = type.name();
        Stream<String> logical = Stream.of(label, label.replaceAll("\\(.*", ""), label.replace(",0)", ")"))
                .filter(form -> !form.isEmpty())
                .flatMap(form -> Stream.of(form, stored + form, stored.replaceFirst("[^()]+(?=\\)|$)", form)));
        return Stream.concat(Stream.of(stored), logical).anyMatch(text.replaceAll("[? ]", "")::equalsIgnoreCase);
    }

    String name() {
        return String.join(".", steps);
    }

    @Override
    public String toString() {
        return owner.name + "." + name();
    }
}
