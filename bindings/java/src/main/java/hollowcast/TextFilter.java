package hollowcast;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.Arrays;

/** Passes the records in which a Text consists of some bytes. An unset Text counts as its default, if it has one. */
record TextFilter(Slot slot, byte[] bytes) implements Filter {
    @Override
    public Sieve in(Part part) {
        ByteBuffer message = slot.defaultMessage();
        if (message != null && Values.hasBytes(slot.type(), message, Values.target(message, 0), bytes, 0)) {
            // A column cannot tell an unset Text from a member of a union that is not present, which stays null.
            return Sieve.ofRecords(part,
                    record -> record.storedText(slot) == null ? !record.isNull(slot) : record.hasText(slot, bytes, 0));
        }
        Sieve inRows = Sieve.ofRecords(part, record -> record.hasText(slot, bytes, 0));
        PackedRows section = part.packed();
        var text = new String(bytes, UTF_8);
        // Bytes that are no UTF-8 must not find the replacement character.
        if (section == null || !Arrays.equals(text.getBytes(UTF_8), bytes)) {
            return inRows;
        }
        Column dictionary = section.columns.values(section, slot);
        if (dictionary != null) {
            long code = dictionary.last;
            while (code > 0 && !text.equals(dictionary.text(code))) {
                code--;
            }
            return code == 0 ? Sieve.NONE : Sieve.ofCodes(dictionary, code, code);
        }
        Column hashes = section.columns.hashes(section, slot);
        int hash = Column.hashOf(text);
        return hashes == null ? inRows : (first, rows) -> inRows.keep(first, rows & hashes.within(first, hash, hash));
    }
}
