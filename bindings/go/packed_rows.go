package hollowcast

import (
	"encoding/binary"
	"math"
	"runtime"
)

// packedRows is a packed section, as docs/internals/packed-rows.md specifies it. Its slices are of a mapping, which the
// caller keeps alive.
type packedRows struct {
	rows, tables, blocks, offsets []byte
	offsetBits                    uint64
	// tablesAt is the position of the tables in the file.
	tablesAt uint64
	// fields begins with the record.
	fields []packedField
	shape
}

// packedField has the codes for a path of pointers.
type packedField struct {
	number, tokenBits uint64
	tokens            []byte
	lanes             []lane
	children          []packedField
	header            code
}

// lane is a part of a data word.
type lane struct {
	word, shift uint64
	// lengths has a byte for each bin of the code. A skip reads only this, because the codes of a wide row would not
	// stay in the processor's cache.
	lengths uint64
	code    code
}

// code tells how a number is stored. The next three bits choose the bin.
type code [8]struct {
	base, mask uint64
	// length counts the bits of the tag too.
	tagBits, length, kind uint8
}

// openPacked checks the section that begins at a byte of a file. It panics like the rest of a malformed view.
func openPacked(file []byte, at int, count uint64, size shape) *packedRows {
	rest := file[at:len(file):len(file)]
	cut := func(words uint64) (area []byte) {
		area, rest = rest[:8*words:8*words], rest[8*words:]
		return area
	}
	halves := func() (uint64, uint64) {
		word := binary.LittleEndian.Uint64(cut(1))
		return word & math.MaxUint32, word >> 32
	}
	readCode := func() (bins code) {
		for at := range bins {
			bin, base, form := &bins[at], binary.LittleEndian.Uint64(cut(1)), cut(1)
			insist(form[0] <= 3 && form[1] <= 64 && form[2] <= 17)
			bin.base, bin.mask, bin.tagBits, bin.length, bin.kind = base, 1<<form[1]-1, form[0], form[0]+form[1], form[2]
		}
		return bins
	}
	zero, root := halves()
	format, slots := halves()
	width, offsetBits := halves()
	fieldWords, tableWords := halves()
	rowWords, _ := halves()
	insist(zero == 0 && root == 4 && format == 1 && slots == count && offsetBits <= 32 && shapeOf(uint32(width)) == size)
	fields := cut(fieldWords)
	p := &packedRows{offsetBits: offsetBits, tablesAt: uint64(len(file) - len(rest)), shape: size}
	p.tables, p.rows = cut(tableWords), cut(rowWords)
	p.blocks, p.offsets = cut(((slots+31)/32+2)/2), cut((slots*offsetBits+63)/64+1)
	insist(uint64(len(rest)) == (slots+63)/64*8 && slots <= 1<<25 && rowWords > 0)

	firstChildren := []uint64{1}
	for rest = fields; len(rest) > 0; {
		lanes, children := halves()
		tokens, tokenBits := halves()
		insist(tokenBits <= 12 && len(p.fields) < 2048)
		field := packedField{number: uint64(len(p.fields)), tokenBits: tokenBits, header: readCode()}
		if tokenBits > 0 {
			field.tokens = p.tables[8*tokens:][:8<<tokenBits]
		}
		for least := uint64(0); lanes > 0; lanes-- {
			position, upper := halves()
			insist(upper == 0 && position%8 == 0 && position >= least && position < 1<<22)
			added := lane{word: position / 64, shift: position % 64, code: readCode()}
			for at, bin := range added.code {
				added.lengths |= uint64(bin.length) << (8 * at)
			}
			field.lanes, least = append(field.lanes, added), position+8
		}
		p.fields, firstChildren = append(p.fields, field), append(firstChildren, firstChildren[field.number]+children)
	}
	insist(firstChildren[len(p.fields)] == uint64(len(p.fields)))
	for at := range p.fields {
		p.fields[at].children = p.fields[firstChildren[at]:firstChildren[at+1]]
	}
	insist(int(size.pointers) <= len(p.fields[0].children))
	return p
}

func insist(isSound bool) {
	if !isSound {
		panic("a packed section is damaged")
	}
}

// locate returns the first bit of a row. It also reads where the row probably is, so that the processor waits for the
// offset and the row at once. The compiler would drop these reads if it could inline this.
//
//go:noinline
func (p *packedRows) locate(row uint64) (bit uint64, _ byte) {
	block := binary.LittleEndian.Uint64(p.blocks[row/32*4:])
	start, last := block&math.MaxUint32, uint64(len(p.rows)-1)
	guess := start + (block>>32-start)*(row%32)/32
	touched := p.rows[min(guess-24, last)] + p.rows[min(guess+40, last)]
	return 8 * (start + peek(p.offsets, row*p.offsetBits)&(1<<p.offsetBits-1)), touched
}

// peek returns at least 57 bits. Beyond the end, they are zero.
func peek(area []byte, bit uint64) uint64 {
	if at := bit >> 3; at+8 <= uint64(len(area)) {
		return binary.LittleEndian.Uint64(area[at:at+8]) >> (bit & 7)
	}
	return 0
}

var powersOfTen = [16]float64{1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15}

// number returns the number at a bit, and the bit after it.
func (p *packedRows) number(code *code, bit uint64) (number, next uint64) {
	number = peek(p.rows, bit)
	bin := &code[number&7]
	if number >>= bin.tagBits & 3; bin.length > 57 {
		number = number&math.MaxUint32 | peek(p.rows, bit+uint64(bin.tagBits)+32)<<32
	}
	if number = number&bin.mask + bin.base; bin.kind == 1 {
		number = peek(p.tables, 64*number)
	} else if bin.kind > 1 {
		number = math.Float64bits(float64(int64(number)) / powersOfTen[(bin.kind-2)&15])
	}
	return number, bit + uint64(bin.length)
}

// skipLanes returns the bit after some data words, and the lanes that follow.
func (p *packedRows) skipLanes(lanes []lane, words, bit uint64) (uint64, []lane) {
	for ; len(lanes) > 0 && lanes[0].word < words; lanes = lanes[1:] {
		bit += lanes[0].lengths >> (peek(p.rows, bit) & 7 * 8) & 0xFF
	}
	return bit, lanes
}

// A packed record has the number of its row in a negative position. It pretends to be one word, for [Record.next].
const firstPacked = math.MinInt32

func (r Record) isPacked() bool { return r.at < 0 }

func (r Record) packedStart() uint64 {
	bit, _ := r.file.packed.locate(uint64(r.at-firstPacked) / 8)
	runtime.KeepAlive(r.file)
	return bit
}

// packedStruct returns the codes, the size and the first bit of a packed record.
func (r Record) packedStruct() (*packedField, shape, uint64) {
	if nested := r.file.nested; nested != nil {
		return nested.field, nested.size, nested.bit
	}
	return &r.file.packed.fields[0], r.file.packed.shape, r.packedStart()
}

// packedBits is [Record.bits] for a packed record.
func (r Record) packedBits(offset, width int) (word uint64) {
	p, wanted := r.file.packed, uint64(offset)/64
	field, size, start := r.packedStruct()
	if wanted >= uint64(size.words) {
		return 0
	}
	bit, lanes := p.skipLanes(field.lanes, wanted, start)
	for end := uint64(offset&63 + width); len(lanes) > 0 && lanes[0].word == wanted && lanes[0].shift < end; lanes = lanes[1:] {
		var number uint64
		number, bit = p.number(&lanes[0].code, bit)
		word |= number << (lanes[0].shift & 63)
	}
	runtime.KeepAlive(r.file)
	return word >> (offset & 63) & (1<<width - 1)
}

// readPacked is [Record.read] for a packed record. What is damaged reads as null.
func (r Record) readPacked(field *slot) Value {
	for _, needed := range field.conditions {
		if r.packedBits(needed.offset, 16) != needed.value {
			return Value{}
		}
	}
	if !field.typ.isPointer() {
		return field.number(r.packedBits(field.offset, field.typ.width))
	}
	var value Value
	if nested := r.file.nested; nested != nil && field.typ.kind >= kindList {
		value = nested.subtree(r, field)
	} else {
		value = r.packedPointer(field)
	}
	if runtime.KeepAlive(r.file); value.typ != nil {
		return value
	}
	return field.defaultValue()
}
