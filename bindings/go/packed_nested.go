package hollowcast

import "sync/atomic"

// nestedStruct is a struct within a packed row. It is read in place like the row, so that one of its fields does not
// pay for the others. A [Record] has no room for its position, so it gets a mapping of its own.
type nestedStruct struct {
	file mapping
	// outer keeps the section mapped.
	outer *mapping
	field *packedField
	size  shape
	bit   uint64
	// known has the lists and structs that were read, so that a loop does not unpack them again.
	known atomic.Pointer[knownValue]
}

type knownValue struct {
	field *slot
	value Value
	next  *knownValue
}

// nestedPosition is negative as an int of either width, which marks a packed record. As a packed text, it is empty.
const nestedPosition = 1<<63 | 1<<31

// nestedValue returns the struct whose data words begin at a bit, or null if it is damaged.
func (m *mapping) nestedValue(typ *valueType, field *packedField, size shape, bit uint64) Value {
	if int(size.pointers) > len(field.children) {
		return Value{}
	}
	nested := &nestedStruct{outer: m, field: field, size: size, bit: bit}
	nested.file = mapping{bytes: m.bytes, name: m.name, packed: m.packed, nested: nested}
	return Value{typ: typ, file: &nested.file, bits: nestedPosition}
}

// subtree returns a list or struct of the record that n belongs to. If two goroutines add one at once, one is read
// again later.
func (n *nestedStruct) subtree(r Record, field *slot) Value {
	first := n.known.Load()
	for known := first; known != nil; known = known.next {
		if known.field == field {
			return known.value
		}
	}
	value := r.packedPointer(field)
	n.known.Store(&knownValue{field, value, first})
	return value
}
