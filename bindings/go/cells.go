package hollowcast

import "encoding/binary"

// cellsFeature is needed by a view with runs that have no keys.
const cellsFeature = "index-cells"

// visitCells is like visit, for the records with a key. A cell only suggests a row, so a damaged one yields no
// wrong record. The caller keeps the table alive.
func (r *run) visitCells(hash uint64, key []byte, to receiver) bool {
	if r.buckets == 0 {
		return true
	}
	bounds := binary.LittleEndian.Uint64(r.starts[4*rangeOf(hash, r.buckets):])
	end, tag := min(int(bounds>>32), len(r.groups)), uint32(hash)<<r.rowBits
	for at := int(uint32(bounds)); at+4 <= end; at += 4 {
		number := int(binary.LittleEndian.Uint32(r.groups[at:]) ^ tag)
		if number >= r.rows {
			continue
		}
		part, row := r.locate(number)
		record := part.first.next(row)
		if !part.isAlive(row) || !hasIndexKey(record.read(r.field), key) {
			continue
		}
		if to.rows == nil && !to.records(record) || to.rows != nil && !to.rows(record, r.offset+number) {
			return false
		}
	}
	return true
}

// hasIndexKey tells whether a plain text, an integer or null has these bytes in an index of one field.
func hasIndexKey(stored Value, key []byte) bool {
	switch {
	case stored.IsNull() || key[0] == 0:
		return stored.IsNull() && key[0] == 0
	case stored.kind() != kindText:
		var buffer [9]byte
		return string(appendIndexInteger(buffer[:0], stored.integer())) == string(key)
	case key[0] == 1:
		key = key[1:]
	}
	return stored.hasBytes(key)
}
