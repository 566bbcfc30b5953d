package hollowcast

// mostSharedBytes is the size up to which the strings of a record share an allocation. A program that keeps one string
// thus keeps no more than this of the others.
const mostSharedBytes = 512

// textBatch gathers the texts of a record, because one allocation for each would take longer than all other work.
type textBatch struct {
	bytes   []byte
	pending []pendingText
}

// pendingText is a string that is not set yet. Its bytes begin where those of the previous one end.
type pendingText struct {
	target *string
	end    int
}

// add copies a text. The target is set by the next flush at the latest.
func (b *textBatch) add(text []byte, target *string) {
	if len(text) == 0 || len(text) > mostSharedBytes {
		*target = string(text)
		return
	}
	if len(b.bytes)+len(text) > mostSharedBytes {
		b.flush()
	}
	b.bytes = append(b.bytes, text...)
	b.pending = append(b.pending, pendingText{target, len(b.bytes)})
}

// addAppended is add for a text that the caller has appended to the bytes.
func (b *textBatch) addAppended(start int, target *string) {
	if start == len(b.bytes) {
		*target = ""
		return
	}
	if len(b.bytes) > mostSharedBytes {
		b.flush()
	}
	b.pending = append(b.pending, pendingText{target, len(b.bytes)})
}

// flush sets the pending strings, and removes their bytes.
func (b *textBatch) flush() {
	if len(b.pending) == 0 {
		return
	}
	all, start := string(b.bytes[:b.pending[len(b.pending)-1].end]), 0
	for at := range b.pending {
		text := &b.pending[at]
		*text.target = all[start:text.end]
		start, text.target = text.end, nil
	}
	rest := copy(b.bytes, b.bytes[start:])
	// A value that is erased from the dataset must not stay in a pooled buffer.
	clear(b.bytes[rest:])
	b.bytes, b.pending = b.bytes[:rest], b.pending[:0]
}
