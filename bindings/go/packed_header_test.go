package hollowcast

import (
	"encoding/binary"
	"testing"
)

// fieldWith returns a field with tokens of two bits.
func fieldWith(header code) *packedField {
	return &packedField{tokenBits: 2, header: header, known: newKnownHeaders(&header)}
}

// checkHeader reads a header twice, so that the second read can come from the table.
func checkHeader(t *testing.T, rows []byte, field *packedField, start, header, bits uint64, isKnown bool) {
	t.Helper()
	p := &packedRows{rows: rows}
	for range 2 {
		if found, next := p.header(field, start); found != header || next != start+bits {
			t.Errorf("found %x of %d bits, not %x of %d", found, next-start, header, bits)
		}
	}
	if (p.cell(field, start).Load() != 0) != isKnown {
		t.Errorf("the table is wrong about %x", header)
	}
}

func TestAHeaderIsRememberedOnlyIfItsCellHasAllOfIt(t *testing.T) {
	const text = packedText << 29
	// Any count of 16 bits follows a tag of 1, and a tag of 0 stands for a count of 5.
	var header code
	for at := 0; at < len(header); at += 2 {
		header[at].base, header[at].tagBits, header[at].length = text|5, 1, 1
		header[at+1].base, header[at+1].mask, header[at+1].tagBits, header[at+1].length = text, 0xFFFF, 1, 17
	}
	field := fieldWith(header)
	// The first two headers begin with the same three bits.
	rows, _ := binary.Append(nil, binary.LittleEndian, []uint64{8<<1 | 1, 16<<1 | 1, 0})
	checkHeader(t, rows, field, 0, text|8, 17+2*8, false)
	checkHeader(t, rows, field, 64, text|16, 17+2*16, false)
	checkHeader(t, rows, field, 128, text|5, 1+2*5, true)
}

func TestAHeaderIsRememberedOnlyIfItsNumbersFitACell(t *testing.T) {
	for _, one := range []struct {
		kind, count, bits uint64
		isKnown           bool
	}{
		{packedNull, 0, 0, true}, {packedText, 1023, 2046, true}, {packedData, 1024, 2048, false},
		{packedShared, 1<<18 - 1, 0, true}, {packedShared, 1 << 18, 0, false}, {packedStruct, 0, 0, false},
	} {
		field := fieldWith(code{})
		setHeader(field, one.kind, one.count, 0)
		checkHeader(t, make([]byte, 8), field, 0, one.kind<<29|one.count, one.bits, one.isKnown)
	}
}
