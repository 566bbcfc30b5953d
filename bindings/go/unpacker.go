package hollowcast

import (
	"encoding/binary"
	"runtime"
	"slices"
)

const (
	mostRowWords = 1 << 19
	mostDepth    = 64
)

// The kinds in the header of a packed pointer.
const (
	packedNull = iota
	packedText
	packedData
	packedStruct
	packedStructs
	packedList
	packedShared
	packedVerbatim
)

func splitHeader(header uint64) (count, kind, upper uint64) {
	return header & (1<<29 - 1), header >> 29 & 7, header >> 32
}

// unpacker turns the bits of a row into ordinary words.
type unpacker struct {
	*packedRows
	bit uint64
	// words counts those that were skipped or written. It exceeds mostRowWords if the row is damaged.
	words uint64
	// out is nil while values are skipped. Its spare capacity is zero.
	out []byte
}

// packedPointer unpacks only what it cannot read in place: a text or struct waits until it is asked for, and a shared
// value is made of ordinary words.
func (r Record) packedPointer(field *slot) Value {
	u := unpacker{packedRows: r.file.packed}
	parent, size, start := r.packedStruct()
	if field.offset >= int(size.pointers) {
		return Value{}
	}
	u.bit, _ = u.skipLanes(parent.lanes, uint64(size.words), start)
	u.skipPointers(parent.children[:field.offset], 1)
	child := &parent.children[field.offset]
	header, next := u.number(&child.header, u.bit)
	switch count, kind, upper := splitHeader(header); {
	case kind == packedNull || u.words > mostRowWords || next > 8*uint64(len(u.rows)):
		return Value{}
	case kind == packedText && field.typ.kind == kindText || kind == packedData && field.typ.kind == kindData:
		return Value{field.typ, r.file, 1<<63 | child.number<<48 | next, target{size: uint32(min(count, 8*mostRowWords))}}
	case kind == packedStruct && field.typ.kind == kindStruct:
		return r.file.nestedValue(field.typ, child, shapeOf(uint32(upper)), next)
	case kind == packedShared:
		return r.file.sharedValue(field.typ, count).checked()
	}
	file := u.begin(1)
	u.pointer(child, 0, 1)
	if file.bytes = u.out; u.words > mostRowWords {
		return Value{}
	}
	return pointerAt(field.typ, file, 0).checked()
}

// sharedValue returns a subtree in the tables of a packed section. It is not checked yet.
func (m *mapping) sharedValue(typ *valueType, index uint64) Value {
	size := uint32(peek(m.packed.tables, 64*index) >> 32)
	return Value{typ, m, m.packed.tablesAt + 8*index + 8, target{size: size}}
}

// skipPointers moves behind one pointer of each field. out must be nil.
func (u *unpacker) skipPointers(fields []packedField, depth int) {
	for at := range fields {
		field := &fields[at]
		header, next := u.number(&field.header, u.bit)
		switch count, kind, _ := splitHeader(header); kind {
		case packedText:
			u.bit = next + count*field.tokenBits
		case packedNull, packedShared:
			u.bit = next
		default:
			u.pointer(field, 0, depth)
		}
	}
}

// begin ends the skipping. Small values take one allocation.
func (u *unpacker) begin(words uint64) *mapping {
	both := new(struct {
		file mapping
		room [128]byte
	})
	u.out, u.words = both.room[:0], 0
	u.allocate(words)
	return &both.file
}

// allocate adds words that are zero, and returns the first.
func (u *unpacker) allocate(words uint64) (start uint64) {
	start = u.words
	if u.words += words; u.out != nil && u.words <= mostRowWords {
		u.out = slices.Grow(u.out, int(8*u.words)-len(u.out))[:8*u.words]
	}
	return start
}

func (u *unpacker) set(at, word uint64) {
	if 8*at < uint64(len(u.out)) {
		binary.LittleEndian.PutUint64(u.out[8*at:], word)
	}
}

func (u *unpacker) elements(field *packedField, at, count, data, pointers uint64, depth int) {
	if pointers > uint64(len(field.children)) || depth > mostDepth {
		u.words += mostRowWords + 1
	}
	for ; count > 0 && data+pointers > 0 && u.words <= mostRowWords; count, at = count-1, at+data+pointers {
		if u.out == nil {
			u.bit, _ = u.skipLanes(field.lanes, data, u.bit)
			u.skipPointers(field.children[:pointers], depth+1)
			continue
		}
		u.bit, _ = u.readLanes(field.lanes, u.bit, u.out[8*at:8*(at+data)])
		for child := range pointers {
			u.pointer(&field.children[child], at+data+child, depth+1)
		}
	}
}

// readLanes fills data words, and returns the bit after them and the lanes that follow.
func (p *packedRows) readLanes(lanes []lane, bit uint64, words []byte) (uint64, []lane) {
	at := 0
	for ; at < len(lanes) && 8*lanes[at].word < uint64(len(words)); at++ {
		// Most numbers need no more than this, and a call would take as long again.
		lane, number := &lanes[at], peek(p.rows, bit)
		if bin := &lane.code[number&7]; bin.kind == 0 && bin.length <= 57 {
			number, bit = number>>(bin.tagBits&3)&bin.mask+bin.base, bit+uint64(bin.length)
		} else {
			number, bit = p.number(&lane.code, bit)
		}
		word := words[8*lane.word : 8*lane.word+8]
		binary.LittleEndian.PutUint64(word, binary.LittleEndian.Uint64(word)|number<<(lane.shift&63))
	}
	return bit, lanes[at:]
}

func (u *unpacker) pointer(field *packedField, at uint64, depth int) {
	header, next := u.number(&field.header, u.bit)
	count, kind, upper := splitHeader(header)
	data, pointers, start := upper&0xFFFF, upper>>16, u.words
	if u.bit = next; kind == packedNull || start > mostRowWords {
		return
	}
	var pointer uint64
	switch kind {
	case packedText, packedData:
		if u.bit += count * field.tokenBits; u.out == nil {
			return
		}
		text := u.appendTokens(u.out, field, next, count)
		u.out = binary.LittleEndian.AppendUint64(text, 0)[:len(text)]
		length := uint64(len(text)) - 8*start + packedData - kind
		u.allocate((length + 7) / 8)
		pointer = 1 | 2<<32 | length<<35
	case packedStruct:
		u.elements(field, u.allocate(data+pointers), 1, data, pointers, depth)
		pointer = upper << 32
	case packedStructs:
		u.set(u.allocate(1+count*(data+pointers)), count<<2|upper<<32)
		u.elements(field, start+1, count, data, pointers, depth)
		pointer = 1 | compositeList<<32 | count*(data+pointers)<<35
	case packedList:
		words, isPointer := (count*[8]uint64{0, 1, 8, 16, 32, 64, 64}[upper&7]+63)/64, min(upper/6, 1)
		u.elements(field, u.allocate(words), words, 1-isPointer, isPointer, depth)
		pointer = 1 | upper<<32 | count<<35
	default:
		pointer = u.copySubtree(kind, count)
	}
	if pointer == 0 {
		u.set(at, 0xFFFFFFFC)
	} else {
		u.set(at, pointer|(start-at-1)<<2)
	}
}

// copySubtree copies a shared or verbatim subtree, and returns its pointer.
func (u *unpacker) copySubtree(kind, index uint64) uint64 {
	area, bit := u.tables, 64*index
	if kind == packedVerbatim {
		area, bit = u.rows, u.bit
	}
	lead := peek(area, bit) | peek(area, bit+32)<<32
	words := uint64(uint32(lead) >> 2)
	if kind == packedVerbatim {
		u.bit += 64 + 64*words
	} else if u.out == nil {
		words = 0
	}
	at := u.allocate(words)
	if from := bit/8 + 8; kind != packedVerbatim && 8*at < uint64(len(u.out)) && from <= uint64(len(area)) {
		copy(u.out[8*at:], area[from:])
		return lead &^ 0xFFFFFFFC
	}
	for ; 8*at < uint64(len(u.out)); at++ {
		bit += 64
		u.set(at, peek(area, bit)|peek(area, bit+32)<<32)
	}
	return lead &^ 0xFFFFFFFC
}

// appendTokens appends a text. It stops where that exceeds a row or the section.
func (p *packedRows) appendTokens(text []byte, field *packedField, bit, count uint64) []byte {
	rows, tokens, width := p.rows, field.tokens, field.tokenBits
	end, limit := min(bit+count*width, 8*uint64(len(rows))), len(text)+8*mostRowWords
	for mask := uint64(1)<<(width&63) - 1; bit < end && len(text) <= limit; bit += width {
		at := 8 * (peek(rows, bit) & mask)
		token := binary.LittleEndian.Uint64(tokens[at : at+8])
		text = binary.LittleEndian.AppendUint64(text, token)[:len(text)+int(token>>56&7)]
	}
	return text
}

// isPacked tells whether the value is a Text or Data that has its field and its first token in bits, and counts its
// tokens in size.
func (v Value) isPacked() bool { return int64(v.bits) < 0 && v.file != nil }

func (v Value) firstToken() (field *packedField, bit uint64) {
	return &v.file.packed.fields[v.bits<<1>>49], v.bits & (1<<48 - 1)
}

// appendPacked goes through a buffer of its own, because a token overwrites the bytes after it.
func (v Value) appendPacked(buffer []byte) []byte {
	const atOnce = 16
	var piece [8 * atOnce]byte
	p, start := v.file.packed, len(buffer)
	field, bit := v.firstToken()
	for done := uint64(0); done < uint64(v.size) && len(buffer)-start <= 8*mostRowWords; done += atOnce {
		buffer = append(buffer, p.appendTokens(piece[:0], field, bit+done*field.tokenBits, min(atOnce, uint64(v.size)-done))...)
	}
	runtime.KeepAlive(v.file)
	return buffer
}

// appendToScratch is like [Value.AppendTo], but saves a copy by overwriting up to eight bytes after the text.
func (v Value) appendToScratch(buffer []byte) []byte {
	if !v.isPacked() {
		return v.appendBytes(buffer)
	}
	field, bit := v.firstToken()
	buffer = v.file.packed.appendTokens(buffer, field, bit, uint64(v.size))
	runtime.KeepAlive(v.file)
	return buffer
}

func (v Value) packedText() string {
	var buffer [keyOnStack]byte
	return string(v.appendPacked(buffer[:0]))
}

func (v Value) hasPackedBytes(bytes []byte) bool {
	// A token writes eight bytes, also at the end of a key.
	var buffer [keyOnStack + 8]byte
	field, bit := v.firstToken()
	text := v.file.packed.appendTokens(buffer[:0], field, bit, uint64(v.size))
	runtime.KeepAlive(v.file)
	return string(text) == string(bytes)
}
