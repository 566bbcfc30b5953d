package hollowcast

import "sync/atomic"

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

const (
	// mostKnownBits bounds the table of a field. Longer headers are rare, and are decoded each time.
	mostKnownBits   = 11
	knownLengthBits = 11
)

// knownHeader is what the next bits of a row have meant before, or 0. It has the kind in its highest 3 bits, then the
// count, and in knownLengthBits the length of the header with its tokens. The length is stored plus 1, because a null
// may take no bits.
type knownHeader uint32

func (k knownHeader) length() uint64 { return uint64(k&(1<<knownLengthBits-1)) - 1 }

// newKnownHeaders returns a table with a cell for each value of the next bits. These include the 3 that choose a bin.
func newKnownHeaders(header *code) []atomic.Uint32 {
	bits := uint8(3)
	for _, bin := range header {
		if bin.length <= mostKnownBits {
			bits = max(bits, bin.length)
		}
	}
	return make([]atomic.Uint32, 1<<bits)
}

// cell returns the cell for the header at a bit. Goroutines need no lock, because all would store the same number.
func (p *packedRows) cell(field *packedField, bit uint64) *atomic.Uint32 {
	return &field.known[peek(p.rows, bit)&uint64(len(field.known)-1)]
}

// header returns the header of the pointer at a bit, and the bit after it and its tokens.
func (p *packedRows) header(field *packedField, bit uint64) (header, next uint64) {
	cell := p.cell(field, bit)
	if known := knownHeader(cell.Load()); known != 0 {
		return uint64(known>>29<<29 | known&(1<<29-1)>>knownLengthBits), bit + known.length()
	}
	header, next = p.number(&field.header, bit)
	isInCell := next-bit <= mostKnownBits && 1<<(next-bit) <= len(field.known)
	count, kind, _ := splitHeader(header)
	if kind == packedText || kind == packedData {
		next += count * field.tokenBits
	} else if kind != packedNull && kind != packedShared {
		// Only the headers that pass their whole value are remembered.
		return header, next
	}
	if length := next - bit + 1; isInCell && length < 1<<knownLengthBits && count < 1<<(29-knownLengthBits) {
		cell.Store(uint32(kind<<29 | count<<knownLengthBits | length))
	}
	return header, next
}

// startOfTokens returns the first bit of the tokens that end at a bit.
func (f *packedField) startOfTokens(count, end uint64) uint64 { return end - count*f.tokenBits }
