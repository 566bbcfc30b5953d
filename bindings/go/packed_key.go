package hollowcast

import (
	"encoding/binary"
	"runtime"
)

// pointersOf returns the pointers of a key for [Record.appendPackedKey], or nil if that cannot read it.
func pointersOf(key [][]*slot) (pointers []int) {
	for at, path := range key {
		field := path[0]
		if field.typ.kind != kindText || field.conditions != nil || at > 0 && field.offset <= pointers[at-1] {
			return nil
		}
		pointers = append(pointers, field.offset)
	}
	return pointers
}

// appendPackedKey unpacks the texts of a key in one pass, since a path needs the key of each row on its way. It fails
// for a damaged row, and for a text that is neither shared nor made of tokens, such as a default.
func (r Record) appendPackedKey(key []byte, pointers []int) ([]byte, bool) {
	u, from := unpacker{packedRows: r.file.packed}, 0
	if pointers[len(pointers)-1] >= int(u.pointers) {
		return nil, false
	}
	root := &u.fields[0]
	u.bit, _ = u.skipLanes(root.lanes, uint64(u.shape.words), r.packedStart())
	for _, pointer := range pointers {
		u.skipPointers(root.children[from:pointer], 1)
		field, start := &root.children[pointer], len(key)
		header, next := u.number(&field.header, u.bit)
		key, from = append(key, 0, 0, 0, 0), pointer+1
		switch count, kind, _ := splitHeader(header); kind {
		case packedText:
			key, u.bit = u.appendTokens(key, field, next, count), next+count*field.tokenBits
		case packedShared:
			end := 8*count + 7 + max(peek(u.tables, 64*count)>>35, 1)
			if end > uint64(len(u.tables)) {
				return nil, false
			}
			key, u.bit = append(key, u.tables[8*count+8:end]...), next
		default:
			return nil, false
		}
		binary.LittleEndian.PutUint32(key[start:], uint32(len(key)-start-4))
	}
	runtime.KeepAlive(r.file)
	return key, u.words <= mostRowWords && u.bit <= 8*uint64(len(u.rows))
}
