package hollowcast

import (
	"bytes"
	"encoding/binary"
)

// run has the keys of some parts of the table, each with the numbers of its rows.
type run struct {
	groups, starts []byte
	buckets        int
	parts          []*part
	// firstRows has the number of the first row of each part.
	firstRows []int
	// A sorted run may have a guide, whose samples all begin with the shared bytes. Intervals have links.
	guide, shared, links []byte
	// If a field is set, groups holds cells instead: rowBits bits with a number below rows, and some of a hash.
	field   *slot
	rowBits uint8
	rows    int
	// offset turns the number of a row in the run into its number in the table.
	offset int
	// hasMarks is false if no row is dead.
	hasMarks bool
}

// visitor takes a live record and the number of its row in the table. It returns false to end the search.
type visitor = func(record Record, row int) bool

// receiver has one of two functions. If plain lookups went through a visitor, they would pay a second call per record.
type receiver struct {
	records func(Record) bool
	rows    visitor
}

func (r *run) bucket(number int) []byte {
	return r.groups[binary.LittleEndian.Uint32(r.starts[4*number:]):binary.LittleEndian.Uint32(r.starts[4*number+4:])]
}

// key returns the key in a bucket of a sorted run.
func (r *run) key(bucket int) []byte {
	key, _, _ := cutGroup(r.groups[binary.LittleEndian.Uint32(r.starts[4*bucket:]):])
	return key
}

// sortedRows returns the rows of a key in a sorted run.
func (r *run) sortedRows(wanted []byte) []byte {
	if bucket := r.below(wanted); bucket < r.buckets {
		if key, rows, _ := cutGroup(r.bucket(bucket)); bytes.Equal(key, wanted) {
			return rows
		}
	}
	return nil
}

// hashedRows returns the rows of a key in a hashed run without cells.
func (r *run) hashedRows(hash uint64, wanted []byte) []byte {
	if r.buckets == 0 {
		return nil
	}
	for rest := r.bucket(rangeOf(hash, r.buckets)); len(rest) > 0; {
		var key, rows []byte
		if key, rows, rest = cutGroup(rest); bytes.Equal(key, wanted) {
			return rows
		}
	}
	return nil
}

// visit passes on the rows that are not dead, and returns false if their receiver does.
func (r *run) visit(rows []byte, to receiver) bool {
	// One loop that chooses the function for each row would be a tenth slower.
	for ; to.rows != nil && len(rows) > 0; rows = rows[4:] {
		part, row := r.locate(firstRow(rows))
		if part.marksOf(row)&dead == 0 && !to.rows(part.first.next(row), r.offset+firstRow(rows)) {
			return false
		}
	}
	for ; len(rows) > 0; rows = rows[4:] {
		part, row := r.locate(firstRow(rows))
		if part.marksOf(row)&dead == 0 && !to.records(part.first.next(row)) {
			return false
		}
	}
	return true
}

// countAlive counts what visit would pass on. The rows ascend, so it locates each part only once.
func (r *run) countAlive(rows []byte) int {
	count := len(rows) / 4
	for r.hasMarks && len(rows) > 0 {
		part, row := r.locate(firstRow(rows))
		start := firstRow(rows) - row
		for {
			count -= int(part.marksOf(row) & dead)
			if rows = rows[4:]; len(rows) == 0 {
				break
			} else if row = firstRow(rows) - start; row >= part.count {
				break
			}
		}
	}
	return count
}

func firstRow(rows []byte) int { return int(binary.LittleEndian.Uint32(rows)) }

// locate returns the part of a row, and its number there.
func (r *run) locate(number int) (*part, int) {
	at := partOfRow(r.firstRows, number)
	return r.parts[at], number - r.firstRows[at]
}

// partOfRow returns the last part that begins at or before a row.
func partOfRow(firstRows []int, number int) (at int) {
	// A branch would be guessed wrong in half of the steps.
	for count := len(firstRows); count > 1; count -= count >> 1 {
		at += count >> 1 & ((firstRows[at+count>>1] - number - 1) >> 63)
	}
	return at
}

func cutGroup(groups []byte) (key, rows, rest []byte) {
	keyLength, groups := cutLength(groups)
	count, groups := cutLength(groups)
	end := keyLength + 4*count
	return groups[:keyLength], groups[keyLength:end], groups[end:]
}

func cutLength(groups []byte) (int, []byte) {
	if groups[0] < 255 {
		return int(groups[0]), groups[1:]
	}
	return int(binary.LittleEndian.Uint32(groups[1:])), groups[5:]
}
