package hollowcast

import (
	"encoding/binary"
	"iter"
	"reflect"
	"runtime"
	"slices"

	"hollowcast/internal/xxh3"
)

// keyOnStack is the length up to which a key needs no allocation.
const keyOnStack = 128

// Table has the records of one type in one version. A nil Table is empty.
// If the consumer holds a [Part] of the type, the table has only the records of that part.
type Table struct {
	name   string
	count  int
	seed   uint64
	layout *layout
	key    [][]*slot
	// integerKey is the key if it is one integer of 32 or 64 bits in the record itself, which most are.
	integerKey *slot
	// textKey is the key if it is one Text in the record itself.
	textKey *slot
	// keyPointers has the pointers of the key if it consists of Texts in the record itself, in their order.
	keyPointers []int
	// hasSpellings is set if a field of the key can be written in several ways.
	hasSpellings bool
	// parts are the shards, followed by the changes.
	parts  []part
	shards uint64
	levels []level
	// The table holds one of rangeCount ranges of the key hashes.
	rangeIndex, rangeCount int
	// files keeps all slices of the table mapped.
	files     map[string]*mapping
	indexes   map[string]*Index
	intervals map[string]*Intervals
	// The rows are numbered through all parts. firstRows has the first number of each part, and rows the next one.
	firstRows []int
	rows      int
	// fingerprint stands for the stored records. It is empty if the view has none.
	fingerprint string
}

// part is a shard, or a section with changes.
type part struct {
	first Record
	count int
	// marks has two bits for each row of a shard, or one for each row of the changes. It is nil if all are clear.
	marks     []byte
	markWidth int
	// Only shards have the other fields.
	populated, pilots []byte
	constant          uint64
}

const (
	dead    = 1
	touched = 2
)

// level is a hash table over the rows of some changes.
type level struct {
	cells []byte
	parts []*part
}

func (p *part) marksOf(row int) byte {
	if p.marks == nil {
		return 0
	}
	position := row * p.markWidth
	return p.marks[position>>3] >> (position & 7) & (1<<p.markWidth - 1)
}

// isAlive tells whether a row is neither dead nor a copy.
func (p *part) isAlive(row int) bool {
	return (p.populated == nil || p.populated[row>>3]>>(row&7)&1 != 0) && p.marksOf(row)&dead == 0
}

// rowOf returns the row of a hash in a shard, which may have another key. The caller keeps the table alive.
func (p *part) rowOf(hash uint64) int {
	const multiplier = 0x9E3779B97F4A7C15
	mixed := (hash ^ p.constant) * multiplier
	mixed = (mixed ^ mixed>>32) * multiplier
	pilot := uint64(p.pilots[mixed>>32*uint64(len(p.pilots))>>32])
	return int((mixed ^ pilot*multiplier) * multiplier >> 32 * uint64(p.count) >> 32)
}

// Name returns the name of the type.
func (t *Table) Name() string {
	if t == nil {
		return ""
	}
	return t.name
}

// Len returns the number of records that the table holds.
func (t *Table) Len() int {
	if t == nil {
		return 0
	}
	return t.count
}

// Get finds a record by its key, which has a value for each field of the key: an integer, a bool, a string, a []byte,
// the form of its logical type, or a [Value]. An enumerant is its name or number.
// It also takes the types that the producer stores as one value, such as the UUIDs and decimals of other libraries.
// A string may spell a number or a bool, and a UUID, address, decimal or time in any usual way. A key that is malformed
// or out of range finds nothing.
//
// Get panics with [ErrInvalid] for a wrong number of values or a Go type that the field cannot have, and with a
// [*ForeignKeyError] for a key of another [Part]. [Table.Lookup] returns these errors.
func (t *Table) Get(key ...any) (Record, bool) { return t.get(key, nil) }

// get raises its errors. A table has no rows of other parts, and only stored spellings, so a hit needs no test.
func (t *Table) get(key []any, problem *error) (Record, bool) {
	if t == nil {
		return Record{}, false
	}
	if len(key) != len(t.key) || len(key) == 0 {
		return t.getRespelled(key, nil, problem)
	}
	if t.integerKey != nil {
		switch number := key[0].(type) {
		case int:
			return t.getInteger(integer{uint64(number), number < 0}, problem)
		case int32:
			return t.getInteger(integer{uint64(number), number < 0}, problem)
		case int64:
			return t.getInteger(integer{uint64(number), number < 0}, problem)
		case uint32:
			return t.getInteger(integer{bits: uint64(number)}, problem)
		case uint64:
			return t.getInteger(integer{bits: number}, problem)
		}
	}
	var buffer [keyOnStack]byte
	var bytes []byte
	if text, ok := key[0].(string); ok && t.textKey != nil {
		bytes = appendKeyText(buffer[:0], text)
	} else if bytes, ok = t.appendKey(buffer[:0], key); !ok {
		return t.getRespelled(key, nil, problem)
	}
	hash := xxh3.Hash(bytes, t.seed)
	if record, ok := t.find(hash, bytes); ok {
		return record, true
	} else if t.hasSpellings && slices.ContainsFunc(key, mayBeSpelledOtherwise) {
		return t.getRespelled(key, bytes, problem)
	}
	return t.absent(hash, problem)
}

// getRespelled is the slow way for a key that does not fit, or whose bytes were tried and not found.
func (t *Table) getRespelled(key []any, tried []byte, problem *error) (Record, bool) {
	var buffer [keyOnStack]byte
	bytes, err := t.appendStoredKey(buffer[:0], key)
	if err != nil {
		raise(err, problem)
		return Record{}, false
	}
	hash := t.hashOf(bytes)
	if len(bytes) > 0 && string(bytes) != string(tried) {
		if record, ok := t.find(hash, bytes); ok {
			return record, true
		}
	}
	return t.absent(hash, problem)
}

// appendStoredKey appends the bytes of a key in its stored spelling. It returns no bytes for a key that no record can
// have, and an error for a mistake of the program.
func (t *Table) appendStoredKey(bytes []byte, key []any) ([]byte, error) {
	if len(t.key) == 0 {
		return nil, mistake("%s has no key; iterate over its records, or declare an index", t.name)
	} else if len(key) != len(t.key) {
		return nil, mistake("the key of %s has the fields %q, but got %d values", t.name, t.keyNames(), len(key))
	}
	isPossible := true
	for at, path := range t.key {
		typ, ok := path[len(path)-1].typ, false
		if bytes, ok = appendRespelledKeyField(bytes, key[at], typ); !ok && hasWrongType(key[at], typ) {
			return nil, mistake("the key of %s has %s in its field %s, but got a %v", t.name, typ.spelling(),
				nameOf(path), reflect.TypeOf(key[at]))
		}
		isPossible = isPossible && ok
	}
	if !isPossible {
		return nil, nil
	}
	return bytes, nil
}

// GetMany finds the records of many keys of one field, and skips the keys that have none. That is faster than one
// lookup after the other, because the processor waits for several records at once. It panics as [Table.Get] does.
func GetMany[K any](table *Table, keys []K) iter.Seq2[K, Record] {
	const batch = 16
	return func(yield func(K, Record) bool) {
		for at, key := range keys {
			if at%batch == 0 {
				prefetch(table, keys[at:min(at+batch, len(keys))])
			}
			if record, ok := table.Get(key); ok && !yield(key, record) {
				return
			}
		}
	}
}

// prefetch locates the rows first and reads them afterwards, so that the reads overlap.
func prefetch[K any](t *Table, keys []K) {
	if t == nil || len(t.key) != 1 {
		return
	}
	var buffer [keyOnStack]byte
	rows := make([]Record, 0, 16)
	for _, key := range keys {
		bytes, _ := t.appendKey(buffer[:0], []any{key})
		hash := xxh3.Hash(bytes, t.seed)
		if shard := t.shardOf(hash); shard != nil {
			rows = append(rows, shard.first.next(shard.rowOf(hash)))
		}
	}
	runtime.KeepAlive(t)
	for _, row := range rows {
		if row.isPacked() {
			row.packedStart()
		} else {
			row.file.touch(row.at)
		}
	}
}

// All iterates over all records that the table holds, in no particular order.
func (t *Table) All() iter.Seq[Record] {
	return func(yield func(Record) bool) {
		if t == nil {
			return
		}
		defer runtime.KeepAlive(t)
		for at := range t.parts {
			part := &t.parts[at]
			for row := range part.count {
				if part.isAlive(row) && !yield(part.first.next(row)) {
					return
				}
			}
		}
	}
}

func (t *Table) appendKey(bytes []byte, key []any) ([]byte, bool) {
	for at, path := range t.key {
		var ok bool
		if bytes, ok = appendKeyField(bytes, key[at], path[len(path)-1].typ); !ok {
			return bytes, false
		}
	}
	return bytes, true
}

// locate returns the part of a row, and its number there.
func (t *Table) locate(number int) (*part, int) {
	at := partOfRow(t.firstRows, number)
	return &t.parts[at], number - t.firstRows[at]
}

// appendKeyOf appends the bytes of the primary key of one of the table's records. It may overwrite the spare capacity.
func (t *Table) appendKeyOf(key []byte, record Record) []byte {
	if t.keyPointers != nil && record.isPacked() {
		if whole, ok := record.appendPackedKey(key, t.keyPointers); ok {
			return whole
		}
	}
	for _, path := range t.key {
		start := len(key)
		if value, typ := record.follow(path), path[len(path)-1].typ; typ.isPointer() {
			key = value.appendToScratch(append(key, 0, 0, 0, 0))
			binary.LittleEndian.PutUint32(key[start:], uint32(len(key)-start-4))
		} else {
			key = binary.LittleEndian.AppendUint64(key, value.bits)[:start+(typ.width+7)/8]
		}
	}
	return key
}

// getInteger is the short way to a record that has not changed since the shards were written.
func (t *Table) getInteger(number integer, problem *error) (Record, bool) {
	field := t.integerKey
	if !number.fits(field.typ) {
		return t.absent(t.hashOfMisfit(), problem)
	}
	key, hash := number.bits, uint64(0)
	if field.typ.width == 64 {
		hash = xxh3.Word(key, t.seed)
	} else {
		key, hash = uint64(uint32(key)), xxh3.HalfWord(uint32(key), t.seed)
	}
	if shard := t.shardOf(hash); shard != nil {
		row := shard.rowOf(hash)
		record := shard.first.next(row)
		stored, marks := record.bits(field.offset, field.typ.width)^field.defaultBits, shard.marksOf(row)
		if record.isPacked() {
			stored = record.packedBits(field.offset, field.typ.width) ^ field.defaultBits
		}
		runtime.KeepAlive(t)
		if stored == key && marks&dead == 0 {
			return record, true
		}
		if marks&touched == 0 {
			return t.absent(hash, problem)
		}
	}
	var bytes [8]byte
	binary.LittleEndian.PutUint64(bytes[:], key)
	if record, ok := t.find(hash, bytes[:field.typ.width/8]); ok {
		return record, true
	}
	return t.absent(hash, problem)
}

// shardOf returns the shard of a hash, or nil if that has no rows.
func (t *Table) shardOf(hash uint64) *part {
	if t.shards == 0 {
		return nil
	}
	if shard := &t.parts[hash>>32*t.shards>>32]; shard.count > 0 {
		return shard
	}
	return nil
}

func (t *Table) find(hash uint64, key []byte) (Record, bool) {
	defer runtime.KeepAlive(t)
	if shard := t.shardOf(hash); shard != nil {
		row := shard.rowOf(hash)
		marks := shard.marksOf(row)
		if record := shard.first.next(row); marks&dead == 0 && t.hasKey(record, key) {
			return record, true
		}
		if marks&touched == 0 {
			return Record{}, false
		}
	}
	for _, level := range t.levels {
		mask := uint64(len(level.cells) - 1)
		for at := hash << 3 & mask; ; at = (at + 8) & mask {
			cell := binary.LittleEndian.Uint64(level.cells[at:])
			if cell == 0 {
				break
			}
			if uint16(cell>>48) != uint16(hash>>32) {
				continue
			}
			part, row := level.parts[uint16(cell>>32)-1], int(uint32(cell))
			if record := part.first.next(row); part.marksOf(row) == 0 && t.hasKey(record, key) {
				return record, true
			}
		}
	}
	return Record{}, false
}

func (t *Table) hasKey(record Record, key []byte) bool {
	if t.textKey != nil {
		return record.read(t.textKey).hasBytes(key[4:])
	}
	for _, path := range t.key {
		var ok bool
		if key, ok = cutKeyField(key, record.follow(path), path[len(path)-1].typ); !ok {
			return false
		}
	}
	return true
}
