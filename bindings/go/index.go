package hollowcast

import (
	"bytes"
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
// An index that follows references finds a record only once, and never if they are null or dangle.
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
	// names has the dotted name of each field.
	names    []string
	hasWords bool
	// separators has the first and the last code point of each range that separates words.
	separators []rune
	// mayRepeat is false if there is only one way to each record: no field has words or leads through a list.
	mayRepeat bool
	// via has the reference indexes that lead back from the records in the runs to those that the index finds.
	via []*Index
	// target is only set for a reference index. Its keys are primary keys of that type.
	target string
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
// The bounds of [Index.Range] keep their meaning. Behind references, only the order of the keys is reversed.
func (x *Index) Backward() *Index {
	if !x.hasOrder(nil) {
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
		if keys, ok := x.startingWith(values, nil); ok {
			x.findBetween(keys, nil, yield)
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
		if keys, ok := x.between(from, to, nil); ok {
			x.findBetween(keys, nil, yield)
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

// hasOrder is false for a nil index, and raises an error for one that is not sorted.
func (x *Index) hasOrder(problem *error) bool {
	if x != nil && !x.isSorted {
		raise(x.lacksOrder(), problem)
	}
	return x != nil && x.isSorted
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

// equal returns the pattern of the keys with these values. The result is false if no record can have them.
func (x *Index) equal(buffer []byte, values []any, problem *error) (pattern, bool) {
	wanted, ok := x.pattern(buffer, values, false, problem)
	if ok && wanted.isPrefix && !x.isSorted {
		raise(x.wrongCount(len(values)), problem)
		return pattern{}, false
	}
	return wanted, ok
}

// startingWith returns the keys of [Index.StartingWith], and false if there are none.
func (x *Index) startingWith(values []any, problem *error) (span, bool) {
	from, ok := x.pattern(nil, values, false, problem)
	if !x.hasOrder(problem) || !ok {
		return span{}, false
	}
	to, _ := x.pattern(nil, values, true, problem)
	return span{from.bytes, to, true}, true
}

// between returns the keys of [Index.Range], and false if there are none.
func (x *Index) between(from, to []any, problem *error) (span, bool) {
	lower, isLowerValid := x.bound(from, problem)
	upper, isUpperValid := x.bound(to, problem)
	if len(from) == 0 {
		lower.bytes = []byte{1}
	}
	return span{lower.bytes, upper, len(to) == 0}, x.hasOrder(problem) && isLowerValid && isUpperValid
}

func (x *Index) find(values []any, problem *error, yield func(Record) bool) {
	var buffer [keyOnStack]byte
	switch wanted, ok := x.equal(buffer[:0], values, problem); {
	case !ok:
	case x.via != nil || wanted.isPrefix || x.isBackward:
		x.findBetween(wanted.span(), problem, yield)
	case x.isSorted:
		x.findSorted(wanted.bytes, receiver{records: yield})
	default:
		x.findHashed(wanted.bytes, receiver{records: yield})
	}
}

func (x *Index) findBetween(keys span, problem *error, yield func(Record) bool) {
	if x.via == nil {
		x.scan(&keys, receiver{records: yield})
	} else if err := x.walk([]span{keys}, func(record Record, _ int) bool { return yield(record) }); err != nil {
		raise(err, problem)
	}
}

// findSorted finds a whole key. It searches a run only if the earlier ones have not ended the search.
func (x *Index) findSorted(wanted []byte, to receiver) {
	for at := 0; at < len(x.runs) && x.runs[at].visit(x.runs[at].sortedRows(wanted), to); {
		at++
	}
	runtime.KeepAlive(x)
}

// findHashed returns false if the receiver does.
func (x *Index) findHashed(wanted []byte, to receiver) bool {
	hash, goesOn := xxh3.Hash(wanted, x.table.seed), true
	for at := 0; goesOn && at < len(x.runs); at++ {
		if run := &x.runs[at]; run.field != nil {
			goesOn = run.visitCells(hash, wanted, to)
		} else if rows := run.hashedRows(hash, wanted); rows != nil {
			goesOn = run.visit(rows, to)
		}
	}
	runtime.KeepAlive(x)
	return goesOn
}

// scan merges the groups between two bounds from all runs, of which there are few.
func (x *Index) scan(keys *span, to receiver) {
	defer runtime.KeepAlive(x)
	if x.isBackward {
		x.scanBackward(keys, to)
		return
	}
	next := make([]int, 0, 16)
	for at := range x.runs {
		next = append(next, x.runs[at].below(keys.from))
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
		if lowest < 0 || keys.endsBefore(lowestKey) {
			return
		}
		if next[lowest]++; !x.runs[lowest].visit(lowestRows, to) {
			return
		}
	}
}

// scanBackward mirrors scan: of equal keys, the last row of the last run comes first.
func (x *Index) scanBackward(keys *span, to receiver) {
	ends := make([]int, 0, 16)
	for _, run := range x.runs {
		ends = append(ends, sort.Search(run.buckets, func(bucket int) bool { return keys.endsBefore(run.key(bucket)) }))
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
		if highest < 0 || bytes.Compare(highestKey, keys.from) < 0 {
			return
		}
		for ends[highest]--; len(rows) > 0; rows = rows[:len(rows)-4] {
			if !x.runs[highest].visit(rows[len(rows)-4:], to) {
				return
			}
		}
	}
}
