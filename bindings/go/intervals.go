package hollowcast

import (
	"bytes"
	"encoding/binary"
	"iter"
	"math"
	"runtime"
	"time"
)

// Intervals finds the records of one version whose interval, network or prefix contains a value. A nil Intervals finds
// nothing. The option [IntervalIndex] declares it.
//
// A value has the forms of a search in an [Index]. Null and NaN are in no interval. Intervals of integers also take a
// number with a fraction.
type Intervals struct {
	index         Index
	excludesStart bool
	excludesEnd   bool
	filter        *intervalFilter
}

// periodsFeature is needed by a view whose intervals exclude their end, or follow fields that must be equal.
const periodsFeature = "periods"

// exclusiveStart is the line of intervals that exclude their start, and the feature that a view with it needs.
const exclusiveStart = "exclusive-start"

// entry is an interval in a run, with its rows. It is counted from 1, and 0 is none.
type entry struct {
	number    int
	key, rows []byte
}

// Get returns the innermost record that contains a value: the one that begins last, and of those the one that ends
// first. For a [netip.Addr], a number or a short text, it allocates nothing.
func (x *Intervals) Get(value any) (found Record, ok bool) { return x.GetFor(value) }

// GetFor is like [Intervals.Get]. It takes the values of the fields that must be equal, and then the one to search for.
func (x *Intervals) GetFor(values ...any) (found Record, ok bool) {
	var buffer [keyOnStack]byte
	probe, startBound, excludesEnd := x.probe(buffer[:0], values)
	if probe == nil {
		return Record{}, false
	}
	var highest []byte
	for at := range x.index.runs {
		run := &x.index.runs[at]
		position := run.below(startBound)
		for next := run.reaching(position, probe, excludesEnd); bytes.Compare(next.key, highest) > 0; {
			if !run.visit(next.rows, receiver{records: func(record Record) bool { found = record; return false }}) {
				highest = next.key
				break
			}
			next = run.reaching(next.number-1, probe, excludesEnd)
		}
		if at == 0 && len(x.index.runs) > 1 && !x.needsLaterRuns(position) {
			break
		}
	}
	runtime.KeepAlive(x)
	return found, highest != nil
}

// Find iterates over all records that contain a value, the innermost first. Equal intervals have no particular order.
func (x *Intervals) Find(value any) iter.Seq[Record] { return x.FindFor(value) }

// FindFor is like [Intervals.Find], with the values of [Intervals.GetFor].
func (x *Intervals) FindFor(values ...any) iter.Seq[Record] {
	return func(yield func(Record) bool) {
		defer runtime.KeepAlive(x)
		probe, startBound, excludesEnd := x.probe(make([]byte, 0, keyOnStack), values)
		if probe == nil {
			return
		}
		runs, next := x.index.runs, make([]entry, 0, 16)
		for at := range runs {
			next = append(next, runs[at].reaching(runs[at].below(startBound), probe, excludesEnd))
		}
		for {
			var highest entry
			var of int
			for at, candidate := range next {
				if bytes.Compare(candidate.key, highest.key) > 0 {
					highest, of = candidate, at
				}
			}
			if highest.number == 0 || !runs[of].visit(highest.rows, receiver{records: yield}) {
				return
			}
			next[of] = runs[of].reaching(highest.number-1, probe, excludesEnd)
		}
	}
}

// probe returns the bytes that the end of an interval must reach, or nil if no interval can contain the value. Below
// startBound lie the intervals that begin early enough. excludesEnd tells whether an interval must end after the probe.
func (x *Intervals) probe(buffer []byte, values []any) (probe, startBound []byte, excludesEnd bool) {
	if x == nil {
		return nil, nil, false
	} else if len(values) != len(x.index.fields) {
		panic(x.index.wrongCount(len(values)))
	}
	last, ok := len(values)-1, true
	if last > 0 {
		var equal pattern
		equal, ok = x.index.pattern(buffer, values[:last], false, nil)
		buffer = equal.bytes
	}
	value, typ, hasFraction := converted(values[last], x.index.fields[last]), x.index.fields[last], false
	switch {
	case !ok || isNull(value):
		return nil, nil, false
	case typ.label == "ip":
		buffer, ok = appendAddressKey(buffer, value, typ)
	case typ.isPointer():
		// An index compares letters, so a time in another spelling would find a wrong record.
		if text, isText := value.(string); isText && typ.label != "" && !isAsStored(text, typ.label) {
			stored := string(respelled([]byte(text), typ))
			buffer, _ = appendIndexField(buffer, stored, typ, false, false)
			ok = isAsStored(stored, typ.label) || stored != text
		} else {
			buffer, ok = appendIndexField(buffer, value, typ, false, false)
		}
	case isNaN(value):
		return nil, nil, false
	case typ.kind == kindFloat:
		buffer, ok = appendIndexField(buffer, value, typ, false, false)
	default:
		// The bands around 2.5 are those that begin at or before 2, and end after 2.
		buffer, hasFraction, ok = appendFloor(buffer, value, typ)
	}
	if !ok {
		x.index.checkType(last, value, nil)
		return nil, nil, false
	}
	probe = binary.BigEndian.AppendUint64(buffer, math.MaxUint64)
	if x.excludesStart && !hasFraction {
		// The key of an interval that begins at the value is longer than the bare value, and so above it.
		return probe, buffer, x.excludesEnd
	}
	return probe, probe, x.excludesEnd || hasFraction
}

// wideFloat converts values without rounding them to the width of a field.
var wideFloat = &valueType{kind: kindFloat, width: 64}

func isNaN(value any) bool {
	number, ok := toFloat(value, wideFloat)
	return ok && math.IsNaN(number)
}

// toUnits converts a value for a field of integers, and keeps its fraction.
func toUnits(value any, typ *valueType) (float64, bool) {
	if duration, ok := value.(time.Duration); ok {
		unit := durationUnits[typ.label]
		return float64(duration) / float64(unit), unit != 0
	}
	return toFloat(value, wideFloat)
}

// appendFloor appends the largest integer that is not above a number.
func appendFloor(buffer []byte, value any, typ *valueType) (key []byte, hasFraction, ok bool) {
	if whole, isWhole := toInteger(value, typ); isWhole {
		return appendIndexInteger(buffer, whole), false, true
	}
	number, ok := toUnits(value, typ)
	// An integer of 9 bytes lies beyond all stored ones, so its first byte is enough.
	switch floor := math.Floor(number); {
	case floor < math.MinInt64:
		return append(buffer, ^byte(0x89)), false, ok
	case floor >= 1<<64:
		return append(buffer, 0x89), false, ok
	case floor < 0:
		return appendIndexInteger(buffer, integer{uint64(int64(floor)), true}), number > floor, ok
	default:
		return appendIndexInteger(buffer, integer{bits: uint64(floor)}), number > floor, ok
	}
}

// reaching returns the last entry up to a number that ends late enough to contain a probe.
func (r *run) reaching(number int, probe []byte, excludesEnd bool) entry {
	for number > 0 {
		if key, rows, _ := cutGroup(r.bucket(number - 1)); reaches(key, probe, excludesEnd) {
			return entry{number, key, rows}
		}
		links := binary.LittleEndian.Uint64(r.links[8*number-8:])
		if number = int(links >> 32); number == 0 || reaches(r.key(number-1), probe, excludesEnd) {
			number = int(uint32(links))
		}
	}
	return entry{}
}

// invertedEnd returns the middle piece of the key of an entry.
func invertedEnd(key []byte) []byte {
	last := len(key) - 1
	start := int(key[last])
	if start == 255 {
		last -= 4
		start = int(binary.LittleEndian.Uint32(key[last:]))
	}
	return key[start:last]
}

// reaches compares the inverted end in a key with a probe. No point is the beginning of another one, and the last word
// of an end is filled up like the probe.
func reaches(key, probe []byte, excludesEnd bool) bool {
	for end := invertedEnd(key); ; end, probe = end[8:], probe[8:] {
		if left, right := ^firstWord(end), firstWord(probe); left != right || min(len(end), len(probe)) <= 8 {
			return left > right || left == right && !excludesEnd
		}
	}
}
