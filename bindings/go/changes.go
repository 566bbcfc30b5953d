package hollowcast

import (
	"bytes"
	"iter"
	"runtime"
	"slices"

	"hollowcast/internal/xxh3"
)

// ChangeKind tells what has happened to a key.
type ChangeKind string

// The kinds of changes.
const (
	Added   ChangeKind = "added"
	Removed ChangeKind = "removed"
	Changed ChangeKind = "changed"
)

// Change is a key whose record differs between two versions.
type Change[R AnyRecord] struct {
	Kind ChangeKind
	// Key has a value for each field of the key, in the forms of [Value.Any]. It is nil for a type without a key.
	Key []any
	// Old is the zero record if the key was added, and New if it was removed.
	Old, New R
}

// ChangesSince iterates over the keys whose records are not [Record.Equal] to those in another version of the table,
// in no particular order. That version may be older or newer, and either table may be nil.
//
// After deltas, that takes time in proportion to the change. After a snapshot, the records of all files that the
// versions do not share are compared, unless none has changed. Records of a type without a key are only added and
// removed. To see the changes of referenced records too, use [State.DeepChangesSince].
//
// The iterator panics with [ErrCorrupt] if it meets a packed row whose key is damaged.
func (t *Table) ChangesSince(old *Table) iter.Seq[Change[Record]] { return ChangesOf[Record](old, t) }

// ChangesOf is [Table.ChangesSince] for generated code.
func ChangesOf[R AnyRecord](old, next *Table) iter.Seq[Change[R]] {
	return func(yield func(Change[R]) bool) {
		if err := visitChanges(old, next, yield); err != nil {
			panic(err)
		}
	}
}

// visitChanges fails at a packed row whose key is damaged.
func visitChanges[R AnyRecord](old, next *Table, yield func(Change[R]) bool) error {
	var key []byte
	check := func(table *Table, record Record) error {
		if len(table.key) == 0 || !record.isPacked() {
			return nil
		}
		key = table.appendKeyOf(key[:0], record)
		return table.checkKey(record, key)
	}
	inOld, count := old.finder(next), old.Len()
	for record := range next.unshared(old) {
		before, ok := inOld(record)
		kind := Changed
		if !ok {
			kind, before, count = Added, Record{}, count+1
		} else if before.Equal(record) {
			continue
		}
		if err := check(next, record); err != nil || !yield(Change[R]{kind, next.keyOf(record), R(before), R(record)}) {
			return err
		}
	}
	inNext := next.finder(old)
	for record := range old.unshared(next) {
		if _, ok := inNext(record); ok {
			continue
		}
		count--
		if err := check(old, record); err != nil || !yield(Change[R]{Kind: Removed, Key: old.keyOf(record), Old: R(record)}) {
			return err
		}
	}
	// A damaged number can read as the key of another record, which hides that its own was added or removed.
	if next != nil && len(next.key) > 0 && count != next.Len() {
		return damageIn(next.name)
	}
	return nil
}

func (t *Table) keyOf(record Record) (key []any) {
	for _, path := range t.key {
		key = append(key, record.follow(path).Any())
	}
	return key
}

// finder returns a function that finds the counterpart of an unshared record of another table.
func (t *Table) finder(from *Table) func(Record) (Record, bool) {
	isAlike := func(own, others []*slot) bool { return own[len(own)-1].typ.width == others[len(others)-1].typ.width }
	if t == nil || from == nil || !slices.EqualFunc(t.key, from.key, isAlike) {
		return func(Record) (Record, bool) { return Record{}, false }
	}
	if len(t.key) == 0 {
		return t.finderByContent(from)
	}
	var key []byte
	return func(record Record) (Record, bool) {
		key = from.appendKeyOf(key[:0], record)
		return t.find(xxh3.Hash(key, t.seed), key)
	}
}

// finderByContent looks only at unshared records, because a table has no two equal ones.
func (t *Table) finderByContent(from *Table) func(Record) (Record, bool) {
	byDigest := map[uint64][]Record{}
	for record := range t.unshared(from) {
		digest := record.digest()
		byDigest[digest] = append(byDigest[digest], record)
	}
	return func(record Record) (Record, bool) {
		return record, slices.ContainsFunc(byDigest[record.digest()], record.Equal)
	}
}

// place names the rows of a part. The name of a file stands for its bytes.
type place struct {
	file                 string
	at, count, markWidth int
	shape
}

func (p *part) place() place {
	return place{p.first.file.name, p.first.at, p.count, p.markWidth, p.first.shape}
}

// rowsAtOnce is the number of rows whose marks are compared in one step. It is a multiple of 8.
const rowsAtOnce = 256

// unshared iterates over the records whose rows are not also alive in another table, unless both have the same
// records.
func (t *Table) unshared(other *Table) iter.Seq[Record] {
	if t == nil || other == nil || !t.layout.readsAlike(other.layout, map[[2]*layout]bool{}) {
		return t.All()
	}
	return func(yield func(Record) bool) {
		if t.fingerprint != "" && t.fingerprint == other.fingerprint {
			return
		}
		defer runtime.KeepAlive(t)
		defer runtime.KeepAlive(other)
		// Two deltas with the same records have the same file.
		byPlace := map[place][]*part{}
		for at := range other.parts {
			twin := &other.parts[at]
			byPlace[twin.place()] = append(byPlace[twin.place()], twin)
		}
		for at := range t.parts {
			own := &t.parts[at]
			twins := byPlace[own.place()]
			for start := 0; start < own.count; start += rowsAtOnce {
				end := min(start+rowsAtOnce, own.count)
				if slices.ContainsFunc(twins, func(twin *part) bool { return twin.covers(own, start, end) }) {
					continue
				}
				for row := start; row < end; row++ {
					isShared := slices.ContainsFunc(twins, func(twin *part) bool { return twin.isAlive(row) })
					if !isShared && own.isAlive(row) && !yield(own.first.next(row)) {
						return
					}
				}
			}
		}
	}
}

// covers tells that no row in a range is dead here and alive in a twin. It may fail to notice that.
func (p *part) covers(twin *part, start, end int) bool {
	first, last := start*p.markWidth/8, (end*p.markWidth+7)/8
	return p.marks == nil || twin.marks != nil && bytes.Equal(p.marks[first:last], twin.marks[first:last])
}

// readsAlike tells whether the same bytes mean the same in two structs, of which one may have further fields.
func (l *layout) readsAlike(other *layout, seen map[[2]*layout]bool) bool {
	if l == other || seen[[2]*layout{l, other}] {
		return true
	}
	seen[[2]*layout{l, other}] = true
	if len(l.slots) > len(other.slots) {
		l, other = other, l
	}
	return !slices.ContainsFunc(l.slots, func(field *slot) bool {
		twin := other.byName[field.name]
		return twin == nil || field.offset != twin.offset || field.defaultBits != twin.defaultBits || field.hidesNull != twin.hidesNull ||
			!field.defaultValue().Equal(twin.defaultValue()) ||
			!slices.Equal(field.conditions, twin.conditions) || !field.typ.readsAlike(twin.typ, seen)
	})
}

func (t *valueType) readsAlike(other *valueType, seen map[[2]*layout]bool) bool {
	common := min(len(t.enumerants), len(other.enumerants))
	return t.kind == other.kind && t.width == other.width && slices.Equal(t.enumerants[:common], other.enumerants[:common]) &&
		(t.kind != kindList || t.element.readsAlike(other.element, seen)) &&
		(t.kind != kindStruct || t.layout.readsAlike(other.layout, seen))
}
