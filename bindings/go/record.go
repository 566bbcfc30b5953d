package hollowcast

import (
	"encoding/json"
	"fmt"
	"sync/atomic"
)

// Record is a record, or a struct within one. It reads its fields from the mapped file when they are asked for.
// The zero Record has no fields.
type Record recordFields

type recordFields = struct {
	// The compiler keeps a struct in registers only if it has at most four fields and four words.
	file   *mapping
	layout *layout
	at     int
	shape
}

// shape is the size of a struct.
type shape struct {
	words, pointers uint16
}

// shapeOf reads the upper half of a pointer to a struct.
func shapeOf(size uint32) shape { return shape{uint16(size), uint16(size >> 16)} }

// total counts the data words and the pointers.
func (s shape) total() uint64 { return uint64(s.words) + uint64(s.pointers) }

// Field returns the value of a field. A dotted name such as "address.city" leads into a nested record.
// If the record has no such field, the value is null.
func (r Record) Field(name string) Value {
	if r.layout == nil {
		return Value{}
	}
	if field := r.layout.byName[name]; field != nil {
		return r.read(field)
	}
	return r.follow(r.layout.named(name))
}

// Map copies all fields that are not null, in the forms of [Value.Any]. Each group is a map.
func (r Record) Map() map[string]any {
	if r.layout == nil {
		return nil
	}
	if r.isPacked() {
		buffer := rowBuffers.Get().(*RowBuffer)
		defer buffer.release()
		r = r.Unpack(buffer)
	}
	fields := make(map[string]any, r.countValues())
	for _, field := range r.layout.slots {
		value := r.read(field)
		if value.IsNull() {
			continue
		}
		group, last := fields, len(field.steps)-1
		for _, name := range field.steps[:last] {
			inner, ok := group[name].(map[string]any)
			if !ok {
				inner = map[string]any{}
				group[name] = inner
			}
			group = inner
		}
		group[field.steps[last]] = value.Any()
	}
	return fields
}

// countValues returns the number of fields that are not null. Counting them takes less time than growing a map.
func (r Record) countValues() (count int) {
	for _, field := range r.layout.slots {
		if !r.read(field).IsNull() {
			count++
		}
	}
	return count
}

// MarshalJSON writes [Record.Map] as JSON.
func (r Record) MarshalJSON() ([]byte, error) {
	return json.Marshal(r.Map())
}

// String returns the record as JSON.
func (r Record) String() string {
	text, err := r.MarshalJSON()
	if err != nil {
		return fmt.Sprint(r.Map())
	}
	return string(text)
}

func (r Record) read(field *slot) Value {
	if r.isPacked() {
		return r.readPacked(field)
	}
	if field.conditions != nil && !r.meets(field.conditions) {
		return Value{}
	}
	if !field.typ.isPointer() {
		return field.number(r.bits(field.offset, field.typ.width))
	}
	if field.offset < int(r.pointers) {
		if value := pointerAt(field.typ, r.file, r.at+8*(int(r.words)+field.offset)); value.typ != nil {
			return value
		}
	}
	return field.defaultValue()
}

// number returns the value of a field that is no pointer, given its stored bits.
func (field *slot) number(stored uint64) Value {
	if field.hidesNull && stored == 0 {
		return Value{}
	}
	return Value{typ: field.typ, bits: stored ^ field.defaultBits}
}

// meets tells whether a member of a union is present in a record that is not packed.
func (r Record) meets(conditions []condition) bool {
	for _, needed := range conditions {
		if r.bits(needed.offset, 16) != needed.value {
			return false
		}
	}
	return true
}

// defaultValue returns what a null pointer stands for.
func (field *slot) defaultValue() Value {
	if field.defaultMessage == nil {
		return Value{}
	}
	return pointerAt(field.typ, field.defaultMessage, 0)
}

// bits reads from the data section. A row from before a field was added is narrower.
func (r Record) bits(offset, width int) uint64 {
	if offset >= 64*int(r.words) {
		return 0
	}
	return r.file.bits(r.at, offset, width)
}

func (r Record) follow(path []*slot) Value {
	var value Value
	for at, field := range path {
		if at > 0 {
			r = value.Record()
		}
		if r.layout == nil {
			return Value{}
		}
		value = r.read(field)
	}
	return value
}

// next returns a later struct of the same list.
func (r Record) next(count int) Record {
	r.at += 8 * count * (int(r.words) + int(r.pointers))
	return r
}

// Field is the name of a field, and remembers where that field lies. [Field.Of] therefore needs a few nanoseconds less
// than [Record.Field]. It works with every version.
type Field struct {
	name string
	last atomic.Pointer[slot]
}

// NewField returns a handle for the fields of this name.
func NewField(name string) *Field {
	return &Field{name: name}
}

// Of returns the same as [Record.Field].
func (f *Field) Of(record Record) Value {
	if last := f.last.Load(); last != nil && last.owner == record.layout {
		return record.read(last)
	}
	if record.layout != nil {
		field := record.layout.byName[f.name]
		noteRead(field)
		f.last.Store(field)
	}
	return record.Field(f.name)
}
