package hollowcast

import (
	"fmt"
	"strconv"

	"hollowcast/internal/lines"
	"hollowcast/internal/xxh3"
)

const (
	// partialTypes is the feature of agents and views that [Part] needs.
	partialTypes = "partial-types"
	mostParts    = 64
)

// Part holds only one part of these types: the keys in range index of count, counted from 0. Other types stay whole.
// count is a power of two up to 64, and the dataset must be published with at least as many --parts.
//
// Counts, scans and indexes of these types cover the part. Find their records with [Table.Lookup].
func Part(index, count int, types ...string) Option {
	words := append([]string{strconv.Itoa(index), strconv.Itoa(count)}, types...)
	return func(all *options) {
		all.hello += lines.Format("needs", partialTypes) + lines.Format("range", words...)
		all.hasPart = true
	}
}

// ForeignKeyError means that a key belongs to a part that the consumer does not hold. Its record may exist there.
type ForeignKeyError struct {
	// Type is the name of the type.
	Type string
	// Part is the one of Count parts that has the key, and Held the one that the consumer holds.
	Part, Held, Count int
}

func (e *ForeignKeyError) Error() string {
	return fmt.Sprintf("the key belongs to partition %d/%d of %s, but this consumer holds partition %d/%d",
		e.Part, e.Count, e.Type, e.Held, e.Count)
}

// Part returns the part that the table holds. A whole table is part 0 of 1.
func (t *Table) Part() (index, count int) {
	if t == nil {
		return 0, 1
	}
	return t.rangeIndex, t.rangeCount
}

// PartOf tells to which of count parts a key belongs in this version, whether or not it has a record.
// It returns [ErrInvalid] if count is not a power of two up to 64 or the key has a wrong length or Go type,
// and [ErrNotFound] for a nil table.
func (t *Table) PartOf(count int, key ...any) (int, error) {
	if count < 1 || count > mostParts || count&(count-1) != 0 {
		return 0, &failure{ErrInvalid, fmt.Sprintf("expected a power of two up to %d partitions, found %d", mostParts, count)}
	}
	if t == nil {
		return 0, errNoTable
	}
	var buffer [keyOnStack]byte
	bytes, err := t.appendStoredKey(buffer[:0], key)
	if err != nil {
		return 0, err
	}
	return rangeOf(t.hashOf(bytes), count), nil
}

var errNoTable = &failure{ErrNotFound, "the version has no such type, or it is not loaded"}

// Lookup is like [Table.Get], but returns an error instead of panicking, and [ErrNotFound] for a nil table.
func (t *Table) Lookup(key ...any) (record Record, ok bool, err error) {
	if t == nil {
		return Record{}, false, errNoTable
	}
	record, ok = t.get(key, &err)
	return record, ok, err
}

// absent ends each search that has found nothing.
func (t *Table) absent(hash uint64, problem *error) (Record, bool) {
	if rangeOf(hash, t.rangeCount) != t.rangeIndex {
		raise(t.foreign(hash), problem)
	}
	return Record{}, false
}

func (t *Table) foreign(hash uint64) *ForeignKeyError {
	return &ForeignKeyError{t.name, rangeOf(hash, t.rangeCount), t.rangeIndex, t.rangeCount}
}

// hashOf takes a result of appendStoredKey.
func (t *Table) hashOf(key []byte) uint64 {
	if len(key) == 0 {
		return t.hashOfMisfit()
	}
	return xxh3.Hash(key, t.seed)
}

// hashOfMisfit gives the keys that no record can have to one part, which is the same in all languages.
func (t *Table) hashOfMisfit() uint64 { return xxh3.Empty(t.seed) }

func rangeOf(hash uint64, count int) int { return int(hash >> 32 * uint64(count) >> 32) }
