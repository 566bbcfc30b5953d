package hollowcast

// mostCheckedWords is the budget of a row. The structs of a list count twice, and an element without bits as three
// words, so that there are no more of them than the writer allows.
const mostCheckedWords = 3 * mostRowWords

// checked returns null unless the value is safe to read.
func (v Value) checked() Value {
	if v.check(mostCheckedWords, 0) < 0 {
		return Value{}
	}
	return v
}

// check takes the words of a value from a budget. It returns less than 0 if reading it as its type would leave its
// file, or take too long. The section knows no schema, so damage can put any pointer in any field.
func (v Value) check(budget int64, depth int) int64 {
	if v.file == nil {
		return budget
	}
	budget, count := v.checkOwnWords(budget, depth)
	if v.typ.kind == kindStruct {
		return v.Record().check(budget, depth)
	}
	for at := 0; at < count && budget >= 0; at++ {
		if v.typ.element.kind >= kindList {
			budget = v.At(at).check(budget, depth+1)
		} else {
			budget = v.file.checkBytes(int(v.bits)+8*at, budget)
		}
	}
	return budget
}

// checkOwnWords is [Value.check] without what the words point to. It also counts the elements that have pointers.
func (v Value) checkOwnWords(budget int64, depth int) (int64, int) {
	room, bytes, count := int64(len(v.file.bytes))-int64(v.bits), int64(v.size>>3), 0
	if int64(v.bits) < 0 || room < 0 || depth > 4*mostDepth {
		return -1, 0
	}
	if element := v.typ.element; v.typ.kind == kindStruct {
		if v.typ.layout.isGroup() {
			// It has the words of its struct.
			return budget, 0
		}
		bytes = 8 * int64(uint32(uint16(v.size))+v.size>>16)
	} else if element != nil {
		if room < 8 && (v.size&7 == compositeList || element.kind == kindStruct && bytes > 0) {
			return -1, 0
		}
		length, bits, tag := int64(v.Len()), int64(element.width), int64(0)
		if element.kind == kindStruct && length > 0 {
			size := shapeOf(uint32(v.file.word(int(v.bits)) >> 32))
			bits, tag, count = 64*(int64(size.words)+int64(size.pointers)), 8, int(length)*min(int(size.pointers), 1)
		} else if element.isPointer() {
			bits, count = 64, int(length)
		}
		if bytes = tag + (length*bits+63)/64*8; bits == 0 {
			budget -= 3 * length
		}
	}
	if budget -= (bytes + 7) / 8; bytes > room {
		return -1, 0
	}
	return budget, count
}

// checkBytes is the short form of [Value.check] for the pointer to a Text or Data, which most pointers are.
func (m *mapping) checkBytes(at int, budget int64) int64 {
	pointer := m.word(at)
	start, bytes := int64(at)+8+8*int64(int32(pointer)>>2), int64(pointer>>35)
	if start < 0 || start+bytes > int64(len(m.bytes)) {
		return -1
	}
	return budget - (bytes+7)/8
}

func (r Record) check(budget int64, depth int) int64 {
	for at := 0; r.pointers > 0 && at < len(r.layout.slots) && budget >= 0; at++ {
		if field := r.layout.slots[at]; field.typ.kind >= kindList || field.typ.isPointer() && field.conditions != nil {
			budget = r.read(field).check(budget, depth+1)
		} else if field.typ.isPointer() && field.offset < int(r.pointers) {
			budget = r.file.checkBytes(r.at+8*(int(r.words)+field.offset), budget)
		}
	}
	return budget
}
