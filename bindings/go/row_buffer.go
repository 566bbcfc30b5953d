package hollowcast

import (
	"runtime"
	"sync"
)

// RowBuffer is reusable memory for [Record.Unpack]. The zero value is ready for use by one goroutine at a time.
type RowBuffer struct{ file mapping }

// Unpack decompresses a [Packed] record in one pass, which is faster if you read most of its fields. It returns any
// other record unchanged. [Record.Decode], [Record.Map] and [Record.Equal] do not need it.
//
// The result and each [Value] from it are valid until the buffer is used again; strings and bytes are copies.
// With a nil buffer, Unpack allocates, and the result stays valid.
func (r Record) Unpack(buffer *RowBuffer) Record {
	if !r.isPacked() {
		return r
	}
	field, size, start := r.packedStruct()
	u := unpacker{packedRows: r.file.packed, bit: start}
	data, pointers := uint64(size.words), uint64(size.pointers)
	plain := Record{nil, r.layout, 0, size}
	if buffer == nil {
		plain.file = u.begin(data + pointers)
	} else {
		plain.file, u.out = &buffer.file, buffer.emptied()
		u.allocate(data + pointers)
	}
	u.elements(field, 0, 1, data, pointers, 0)
	runtime.KeepAlive(r.file)
	if plain.file.bytes = u.out; u.words > mostRowWords || plain.check(mostCheckedWords, 0) < 0 {
		// A damaged row may have left bytes in the spare capacity, which must not reach the next one.
		plain.shape, plain.file.bytes = shape{}, nil
	}
	return plain
}

// emptied returns an empty slice whose spare capacity is zero.
func (b *RowBuffer) emptied() []byte {
	if b.file.bytes == nil {
		return make([]byte, 0, 512)
	}
	clear(b.file.bytes)
	return b.file.bytes[:0]
}

var rowBuffers = sync.Pool{New: func() any { return new(RowBuffer) }}

// largestPooledRow keeps rare large rows from staying in memory.
const largestPooledRow = 64 << 10

func (b *RowBuffer) release() {
	if cap(b.file.bytes) <= largestPooledRow {
		rowBuffers.Put(b)
	}
}
