package hollowcast

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"iter"
	"math"
	"reflect"
	"runtime"
	"sort"
	"strings"

	"hollowcast/internal/xxh3"
)

// Index finds the records of one version by other fields than their key. A nil Index finds nothing.
//
// The values of a search have the forms of [Table.Get], or are floats, or nil for null. A malformed value finds
// nothing. A record has a key for each element of an indexed list, and is found once for each that matches.
//
// A search panics with [ErrInvalid] if the program asks an index that is not sorted for an order, or passes too many
// values, too few for an index that is not sorted, or a value of a Go type that its field cannot have.
type Index struct {
	name       string
	isBackward bool
	table      *Table
	isSorted   bool
	fields     []*valueType
	runs       []run
}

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
}

// pattern matches one key, or all keys that begin with its bytes.
type pattern struct {
	bytes    []byte
	isPrefix bool
}

// Get returns the first record that [Index.Find] would return.
func (x *Index) Get(values ...any) (found Record, ok bool) {
	x.find(values, nil, func(record Record) bool {
		found, ok = record, true
		return false
	})
	return found, ok
}

// Find iterates over the records whose fields have these values. A sorted index needs only the leading ones.
func (x *Index) Find(values ...any) iter.Seq[Record] {
	return func(yield func(Record) bool) { x.find(values, nil, yield) }
}

// All iterates over all records of a sorted index in ascending order, nulls first.
func (x *Index) All() iter.Seq[Record] { return x.StartingWith() }

// Backward returns a sorted index whose searches find the same records in exactly the reverse order.
// The bounds of [Index.Range] keep their meaning.
func (x *Index) Backward() *Index {
	if !x.hasOrder() {
		return nil
	}
	reversed := *x
	reversed.isBackward = !x.isBackward
	return &reversed
}

// StartingWith iterates over the records of a sorted index whose leading fields have these values, in ascending order.
// A text in the last value is a prefix. Without values, it iterates over all records, nulls first.
func (x *Index) StartingWith(values ...any) iter.Seq[Record] {
	return func(yield func(Record) bool) {
		if from, ok := x.pattern(nil, values, false, nil); x.hasOrder() && ok {
			to, _ := x.pattern(nil, values, true, nil)
			x.scan(from, to, true, yield)
		}
	}
}

// Range iterates over the records of a sorted index from one key up to another one, which is left out, in ascending
// order. A bound needs only the leading values, and nil is no bound. Without a lower bound, nulls are skipped.
//
// A malformed bound such as NaN finds nothing, and a day that the calendar lacks lies where its digits sort.
// [TypedTable.Range] returns an error for both, so use that for bounds from a request.
func (x *Index) Range(from, to []any) iter.Seq[Record] {
	return func(yield func(Record) bool) {
		lower, isLowerValid := x.bound(from, nil)
		upper, isUpperValid := x.bound(to, nil)
		if len(from) == 0 {
			lower.bytes = []byte{1}
		}
		if x.hasOrder() && isLowerValid && isUpperValid {
			x.scan(lower, upper, len(to) == 0, yield)
		}
	}
}

// checkRange returns an error unless Range can answer as it was asked.
func (x *Index) checkRange(from, to []any) (err error) {
	if !x.isSorted {
		return x.lacksOrder()
	}
	for _, values := range [...][]any{from, to} {
		_, ok := x.bound(values, &err)
		if err != nil {
			return err
		}
		for at, value := range values {
			text, isText := value.(string)
			ok = ok && (!isText || isInCalendar(text, x.fields[at]))
		}
		if !ok {
			return &failure{ErrInvalid, fmt.Sprintf("hollowcast: the bound %v is malformed; the index %q needs values of %s",
				values, x.name, x.fieldTypes())}
		}
	}
	return nil
}

func (x *Index) fieldTypes() string {
	types := make([]string, len(x.fields))
	for at, field := range x.fields {
		types[at] = field.spelling()
	}
	return strings.Join(types, " and ")
}

// bound returns the pattern of a bound. Among integers, 19.5 is the same bound as 20, whatever values follow it.
func (x *Index) bound(values []any, problem *error) (pattern, bool) {
	whole, ok := x.pattern(nil, values, false, problem)
	for at := 0; !ok && x != nil && at < min(len(values), len(x.fields)); at++ {
		if typ := x.fields[at]; typ.kind == kindInt || typ.kind == kindUint {
			value := converted(values[at], typ)
			if _, isWhole := toInteger(value, typ); !isWhole && !isNull(value) {
				before, isValid := x.pattern(nil, values[:at], false, problem)
				number, isNumber := toUnits(value, typ)
				key, _, _ := appendFloor(before.bytes, math.Ceil(number), typ)
				return pattern{key, true}, isValid && isNumber && !math.IsNaN(number)
			}
		}
	}
	return whole, ok && !x.hasNaN(values)
}

// hasNaN takes values that fit their fields. NaN is neither less nor greater than a number, so it bounds no range.
func (x *Index) hasNaN(values []any) bool {
	for at, value := range values {
		if typ := x.fields[at]; typ.kind == kindFloat {
			if number, _ := toFloat(converted(value, typ), typ); math.IsNaN(number) {
				return true
			}
		}
	}
	return false
}

// hasOrder is false for a nil index, and panics for one that is not sorted.
func (x *Index) hasOrder() bool {
	if x != nil && !x.isSorted {
		panic(x.lacksOrder())
	}
	return x != nil
}

func (x *Index) lacksOrder() error {
	return mistake("the index %q is asked for an order, but is not declared with SortedIndex", x.name)
}

func (x *Index) wrongCount(values int) error {
	return mistake("the index %q has %d fields, but got %d values", x.name, len(x.fields), values)
}

// checkType takes a value that could not be searched for, and raises an error if that is a mistake of the program.
func (x *Index) checkType(at int, given any, problem *error) {
	if field := x.fields[at]; hasWrongType(given, field) {
		raise(mistake("the index %q has %s in field %d, but got a %v", x.name, field.spelling(), at+1, reflect.TypeOf(given)), problem)
	}
}

func (x *Index) pattern(key []byte, values []any, isOpen bool, problem *error) (pattern, bool) {
	if x == nil {
		return pattern{}, false
	} else if len(values) > len(x.fields) {
		raise(x.wrongCount(len(values)), problem)
		return pattern{}, false
	}
	for at, value := range values {
		var ok bool
		key, ok = appendIndexField(key, converted(value, x.fields[at]), x.fields[at], at == len(x.fields)-1, isOpen && at == len(values)-1)
		if !ok {
			x.checkType(at, value, problem)
			return pattern{}, false
		}
	}
	// A decimal is no prefix of those with more places.
	return pattern{key, len(values) < len(x.fields) || isOpen && !x.fields[len(values)-1].isLongDecimal()}, true
}

// compare tells whether a key lies before, among or after those that match.
func (p pattern) compare(key []byte) int {
	if p.isPrefix {
		key = key[:min(len(key), len(p.bytes))]
	}
	return bytes.Compare(key, p.bytes)
}

func (x *Index) find(values []any, problem *error, yield func(Record) bool) {
	var buffer [keyOnStack]byte
	wanted, ok := x.pattern(buffer[:0], values, false, problem)
	switch {
	case ok && x.isSorted && !wanted.isPrefix && !x.isBackward:
		x.findSorted(wanted.bytes, yield)
	case ok && x.isSorted:
		x.scan(wanted, wanted, true, yield)
	case ok && !wanted.isPrefix:
		x.findHashed(wanted.bytes, yield)
	case ok:
		raise(x.wrongCount(len(values)), problem)
	}
}

// findSorted finds a whole key. It searches a run only if the earlier ones have not ended the search.
func (x *Index) findSorted(wanted []byte, yield func(Record) bool) {
	defer runtime.KeepAlive(x)
	for at := range x.runs {
		run := &x.runs[at]
		if bucket := run.below(wanted); bucket < run.buckets {
			if key, rows, _ := cutGroup(run.bucket(bucket)); bytes.Equal(key, wanted) && !run.visit(rows, yield) {
				return
			}
		}
	}
}

func (x *Index) findHashed(wanted []byte, yield func(Record) bool) {
	defer runtime.KeepAlive(x)
	hash := xxh3.Hash(wanted, x.table.seed)
	for at := range x.runs {
		run := &x.runs[at]
		if run.buckets == 0 {
			continue
		}
		bucket := int(hash >> 32 * uint64(run.buckets) >> 32)
		if run.field != nil {
			if !run.visitCells(bucket, hash, wanted, yield) {
				return
			}
			continue
		}
		for rest := run.bucket(bucket); len(rest) > 0; {
			var key, rows []byte
			if key, rows, rest = cutGroup(rest); bytes.Equal(key, wanted) && !run.visit(rows, yield) {
				return
			}
		}
	}
}

// scan merges the groups between two bounds from all runs, of which there are few.
func (x *Index) scan(from, to pattern, includesTo bool, yield func(Record) bool) {
	defer runtime.KeepAlive(x)
	if x.isBackward {
		x.scanBackward(from, to, includesTo, yield)
		return
	}
	next := make([]int, 0, 16)
	for at := range x.runs {
		next = append(next, x.runs[at].below(from.bytes))
	}
	for {
		lowest, lowestKey, lowestRows := -1, []byte(nil), []byte(nil)
		for at := range x.runs {
			if next[at] == x.runs[at].buckets {
				continue
			}
			if key, rows, _ := cutGroup(x.runs[at].bucket(next[at])); lowest < 0 || bytes.Compare(key, lowestKey) < 0 {
				lowest, lowestKey, lowestRows = at, key, rows
			}
		}
		if order := to.compare(lowestKey); lowest < 0 || order > 0 || order == 0 && !includesTo {
			return
		}
		if next[lowest]++; !x.runs[lowest].visit(lowestRows, yield) {
			return
		}
	}
}

// scanBackward mirrors scan: of equal keys, the last row of the last run comes first.
func (x *Index) scanBackward(from, to pattern, includesTo bool, yield func(Record) bool) {
	ends := make([]int, 0, 16)
	for _, run := range x.runs {
		ends = append(ends, sort.Search(run.buckets, func(bucket int) bool {
			key, _, _ := cutGroup(run.bucket(bucket))
			order := to.compare(key)
			return order > 0 || order == 0 && !includesTo
		}))
	}
	for {
		highest, highestKey, rows := -1, []byte(nil), []byte(nil)
		for at := range x.runs {
			if ends[at] == 0 {
				continue
			}
			if key, own, _ := cutGroup(x.runs[at].bucket(ends[at] - 1)); bytes.Compare(key, highestKey) >= 0 {
				highest, highestKey, rows = at, key, own
			}
		}
		if highest < 0 || from.compare(highestKey) < 0 {
			return
		}
		for ends[highest]--; len(rows) > 0; rows = rows[:len(rows)-4] {
			if !x.runs[highest].visit(rows[len(rows)-4:], yield) {
				return
			}
		}
	}
}

func (r *run) bucket(number int) []byte {
	return r.groups[binary.LittleEndian.Uint32(r.starts[4*number:]):binary.LittleEndian.Uint32(r.starts[4*number+4:])]
}

// key returns the key in a bucket of a sorted run.
func (r *run) key(bucket int) []byte {
	key, _, _ := cutGroup(r.groups[binary.LittleEndian.Uint32(r.starts[4*bucket:]):])
	return key
}

// visit passes the rows that are not dead to yield, and returns false if that does.
func (r *run) visit(rows []byte, yield func(Record) bool) bool {
	for ; len(rows) > 0; rows = rows[4:] {
		part, row := r.locate(int(binary.LittleEndian.Uint32(rows)))
		if part.marksOf(row)&dead == 0 && !yield(part.first.next(row)) {
			return false
		}
	}
	return true
}

// locate returns the part of a row, and its number there.
func (r *run) locate(number int) (*part, int) {
	// A branch would be guessed wrong in half of the steps.
	at := 0
	for count := len(r.firstRows); count > 1; count -= count >> 1 {
		at += count >> 1 & ((r.firstRows[at+count>>1] - number - 1) >> 63)
	}
	return r.parts[at], number - r.firstRows[at]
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
