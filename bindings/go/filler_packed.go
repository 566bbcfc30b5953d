package hollowcast

import (
	"reflect"
	"runtime"
	"slices"
)

// wordCost is what a word of a packed row takes from the budget at most: 1 to unpack it, and the rest to check it.
const wordCost = 1 + mostCheckedWords/mostRowWords

// packedCursor is a struct in a packed row. The filler stands before one of its pointers.
type packedCursor struct {
	// data has the wanted data words, and no pointers.
	data     Record
	pointers []packedField
	next     int
	// These are the filler's position and its count of skipped words before the first pointer.
	firstBit, firstWords uint64
}

// runPacked decodes a packed record in one pass. It skips the pointers that the plan lacks, and stops after its last.
func (p *plan) runPacked(r Record, target reflect.Value) error {
	f := fillers.Get().(*filler)
	field, size, bit := r.packedStruct()
	f.section, f.row, f.budget = r.file, unpacker{packedRows: r.file.packed, bit: bit}, wordCost*mostRowWords
	err := f.packedStruct(p, field, size, destinationOf(target), true)
	if f.budget < 0 || f.row.bit > 8*uint64(len(f.row.rows)) {
		err = r.damage()
	}
	runtime.KeepAlive(r.file)
	f.section, f.row.packedRows = nil, nil
	clear(f.unpacked.file.bytes)
	f.unpacked.file.bytes = f.unpacked.file.bytes[:0]
	f.finish()
	return err
}

// damage returns the error for a packed record that cannot be read.
func (r Record) damage() error { return damageIn(r.layout.name + " in " + r.file.name) }

func damageIn(place string) error {
	return &failure{ErrCorrupt, "hollowcast: a packed row of " + place +
		" is damaged; stop the program, and empty its state directory"}
}

// spend takes words from the budget, and tells whether the row can still be sound.
func (f *filler) spend(words uint64) bool {
	f.budget -= wordCost * int64(min(words, mostRowWords+1))
	return f.budget >= 0
}

// packedStruct reads the struct at the filler's position, and moves behind it. With isLast, nothing else of the row is
// wanted, so it and the other methods may stop anywhere.
func (f *filler) packedStruct(p *plan, field *packedField, size shape, to destination, isLast bool) error {
	var err error
	if p.action != fillStruct {
		p, to, err = behindPointers(p, to)
	}
	if int(size.pointers) > len(field.children) || f.depth > mostDepth {
		f.budget = -1
		return nil
	}
	words, start := size.words, len(f.data.bytes)
	if p.action == fillStruct {
		words = min(words, p.dataWords)
	}
	lanes := field.lanes
	if words > 0 {
		f.data.bytes = slices.Grow(f.data.bytes, 8*int(words))[:start+8*int(words)]
		clear(f.data.bytes[start:])
		f.row.bit, lanes = f.row.readLanes(lanes, f.row.bit, f.data.bytes[start:])
	}
	f.row.bit, _ = f.row.skipLanes(lanes, uint64(size.words), f.row.bit)
	cursor := packedCursor{
		data:     Record{&f.data, nil, start, shape{words: words}},
		pointers: field.children[:size.pointers], firstBit: f.row.bit, firstWords: f.row.words,
	}
	if err == nil {
		f.depth++
		err = f.packedMembers(p, &cursor, to, isLast)
		f.depth--
	}
	if !isLast && cursor.next < len(cursor.pointers) {
		f.seek(&cursor, len(cursor.pointers))
	}
	f.data.bytes = f.data.bytes[:start]
	return err
}

// behindPointers follows the pointers of a Go type. After an error, the destination must not be used.
func behindPointers(p *plan, to destination) (_ *plan, _ destination, err error) {
	for p = p.resolved(); p.action == followPointer; p = p.element.resolved() {
		if to, err = to.follow(p); err != nil {
			break
		}
	}
	return p, to, err
}

// packedMembers reads the members of a struct, or of a group in it.
func (f *filler) packedMembers(p *plan, cursor *packedCursor, to destination, isLast bool) error {
	if p.action != fillStruct {
		return f.value(p, f.unpackMembers(p.stored, cursor), to)
	}
	var first firstError
	if null := p.setNumbers(cursor.data, to); null != nil {
		first.note(null, null.refusedNull())
	}
	if p.gaps != nil {
		f.openGaps(p, to)
	}
	for at := range p.steps {
		step, isLast := &p.steps[at], isLast && at == len(p.steps)-1
		if step.pointer < 0 {
			f.packedMember(step, cursor, to, isLast, &first)
			continue
		}
		isNull, err := true, error(nil)
		if step.pointer < len(cursor.pointers) {
			if cursor.next != step.pointer {
				f.seek(cursor, step.pointer)
			}
			cursor.next++
			isNull, err = f.packedPointer(step.plan, &cursor.pointers[step.pointer], to.field(step.offset), isLast)
		}
		if first.note(step, err); isNull && !step.isCleared(to) {
			f.null(step, to, &first)
		}
	}
	if p.gaps != nil {
		return f.closeGaps(p, to, &first)
	}
	return first.within(p.typ)
}

// packedMember runs any step. to is the struct.
func (f *filler) packedMember(step *step, cursor *packedCursor, to destination, isLast bool, first *firstError) {
	if step.hasTwin {
		f.texts.flush()
	}
	isNull, err := true, error(nil)
	switch from := step.from; {
	case from.isGroup:
		isNull, err = f.packedGroup(step.plan, cursor, to.field(step.offset), isLast)
	case !from.typ.isPointer():
		f.member(step, cursor.data, to, first)
		return
	case cursor.has(from.slot):
		f.seek(cursor, from.offset)
		cursor.next++
		isNull, err = f.packedPointer(step.plan, &cursor.pointers[from.offset], to.field(step.offset), isLast)
	}
	if from := step.from; isNull && !from.isGroup && cursor.hasDefault(from.slot) {
		isNull, err = false, f.value(step.plan, from.defaultValue(), to.field(step.offset))
	}
	if first.note(step, err); isNull {
		f.null(step, to, first)
	}
}

// has tells whether a pointer of the struct belongs to a field.
func (c *packedCursor) has(field *slot) bool {
	return field.offset < len(c.pointers) && c.data.meets(field.conditions)
}

// hasDefault tells whether a null pointer in a field stands for a value.
func (c *packedCursor) hasDefault(field *slot) bool {
	return field.defaultMessage != nil && c.data.meets(field.conditions)
}

// seek moves before a pointer. Only twins, and groups whose fields lie apart, make it go back.
func (f *filler) seek(cursor *packedCursor, pointer int) {
	if f.budget < 0 {
		return
	}
	if pointer < cursor.next {
		cursor.next, f.row.bit, f.row.words = 0, cursor.firstBit, cursor.firstWords
	}
	f.row.skipPointers(cursor.pointers[cursor.next:pointer], 1)
	if cursor.next = pointer; f.row.words > mostRowWords {
		f.budget = -1
	}
}

func (f *filler) packedGroup(p *plan, cursor *packedCursor, to destination, isLast bool) (isNull bool, err error) {
	next, row := cursor.next, f.row
	isNull = f.isNullGroup(p.stored.layout, cursor)
	if cursor.next, f.row = next, row; isNull {
		return true, nil
	}
	if p, to, err = behindPointers(p, to); err != nil {
		return false, err
	}
	return false, f.packedMembers(p, cursor, to, isLast)
}

// isNullGroup tells whether all fields of a group are null. It asks the numbers first, which needs no skipping.
func (f *filler) isNullGroup(group *layout, cursor *packedCursor) bool {
	for _, field := range group.slots {
		if !field.typ.isPointer() && !cursor.data.read(field).IsNull() || cursor.hasDefault(field) {
			return false
		}
	}
	for _, field := range group.slots {
		if field.typ.isPointer() && cursor.has(field) {
			f.seek(cursor, field.offset)
			header, _ := f.row.number(&cursor.pointers[field.offset].header, f.row.bit)
			if _, kind, _ := splitHeader(header); kind != packedNull {
				return false
			}
		}
	}
	return true
}

// packedPointer reads the pointer at the filler's position, and moves behind it.
func (f *filler) packedPointer(p *plan, field *packedField, to destination, isLast bool) (isNull bool, err error) {
	start := f.row.bit
	header, next := f.row.number(&field.header, start)
	count, kind, upper := splitHeader(header)
	if f.row.bit = next; kind == packedNull || f.budget < 0 {
		return true, nil
	}
	if p.action == followPointer {
		if p, to, err = behindPointers(p, to); err != nil {
			f.unpackPointer(p.stored, field, start)
			return false, err
		}
	}
	switch size := shapeOf(uint32(upper)); {
	case kind == packedShared && p.action == copyText:
		v := f.section.sharedValue(p.stored, count)
		f.text(v.file, v.bits, v.size, to)
	case kind == packedShared:
		err = f.value(p, f.section.sharedValue(p.stored, count), to)
	case kind == packedText && p.action == copyText:
		f.packedText(field, count, to)
	case kind == packedStruct && p.stored.kind == kindStruct:
		if f.spend(size.total()) {
			err = f.packedStruct(p, field, size, to, isLast)
		}
	case kind == packedStructs && p.action == fillSlice && p.stored.element.kind == kindStruct:
		err = f.packedStructs(p, field, count, size, to)
	case kind == packedList && upper == pointerList && p.action == fillSlice && p.stored.element.isPointer() &&
		len(field.children) > 0:
		err = f.packedPointers(p, &field.children[0], count, to)
	default:
		if v := f.unpackPointer(p.stored, field, start); !v.IsNull() {
			err = f.value(p, v, to)
		}
	}
	return false, err
}

func (f *filler) packedText(field *packedField, tokens uint64, to destination) {
	start := len(f.texts.bytes)
	f.texts.bytes = f.row.appendTokens(f.texts.bytes, field, f.row.bit, tokens)
	f.row.bit += tokens * field.tokenBits
	f.spend(uint64(len(f.texts.bytes)-start) / 8)
	f.texts.addAppended(start, to.text())
}

func (f *filler) packedStructs(p *plan, field *packedField, count uint64, size shape, to destination) (first error) {
	if !f.spend(count * max(size.total(), 1)) {
		return nil
	}
	elements, length := to.resetList(p, int(count))
	if length == 0 {
		return nil
	}
	inner := p.element.resolved()
	for index := 0; index < length && f.budget >= 0; index++ {
		if err := f.packedStruct(inner, field, size, elements.element(index, inner.size), false); first == nil {
			first = err
		}
	}
	return first
}

func (f *filler) packedPointers(p *plan, field *packedField, count uint64, to destination) (first error) {
	if !f.spend(count) {
		return nil
	}
	elements, length := to.resetList(p, int(count))
	for index := 0; index < length && f.budget >= 0; index++ {
		element := elements.element(index, p.element.size)
		isNull, err := f.packedPointer(p.element, field, element, false)
		if isNull {
			err = decodeNull(element.value(p.element.typ))
		}
		if first == nil {
			first = err
		}
	}
	return first
}

// unpackPointer unpacks the pointer at a bit, and moves behind it. The value is not checked yet.
func (f *filler) unpackPointer(typ *valueType, field *packedField, bit uint64) Value {
	out := f.beginUnpacking(1)
	f.row.bit = bit
	if f.unpackInto(&out, field, 0); f.budget < 0 {
		return Value{}
	}
	return pointerAt(typ, &f.unpacked.file, 0)
}

// unpackMembers unpacks a struct or a group for a decoder. The other pointers around a group stay null.
func (f *filler) unpackMembers(typ *valueType, cursor *packedCursor) Value {
	size := shape{cursor.data.words, uint16(len(cursor.pointers))}
	out := f.beginUnpacking(size.total())
	copy(out.out[:8*int(size.words)], f.data.bytes[cursor.data.at:])
	for _, field := range typ.layout.slots {
		if field.typ.isPointer() && cursor.has(field) && f.budget >= 0 {
			f.seek(cursor, field.offset)
			f.unpackInto(&out, &cursor.pointers[field.offset], uint64(size.words)+uint64(field.offset))
			cursor.next++
		}
	}
	if f.budget >= 0 && !typ.layout.isGroup() {
		// The struct is paid for, and its check will count it again.
		f.budget += int64(size.total())
	}
	return Record{&f.unpacked.file, nil, 0, size}.asValue(typ)
}

func (f *filler) beginUnpacking(words uint64) unpacker {
	out := unpacker{packedRows: f.row.packedRows, out: f.unpacked.emptied()}
	out.allocate(words)
	f.unpacked.file.bytes = out.out
	return out
}

// unpackInto unpacks the pointer at the filler's position into a word of out, and moves behind it.
func (f *filler) unpackInto(out *unpacker, field *packedField, word uint64) {
	before := out.words
	out.bit = f.row.bit
	out.pointer(field, word, 1)
	if out.words > mostRowWords {
		// A damaged row may have left bytes in the spare capacity, which must not reach the next one.
		f.budget, f.unpacked.file.bytes = -1, nil
		return
	}
	f.row.bit, f.unpacked.file.bytes = out.bit, out.out
	f.budget -= int64(out.words - before)
}
