package hollowcast

import (
	"bytes"
	"runtime"
	"sync/atomic"
)

// filterBits is the most bits that a filter has for each interval in the later runs.
const filterBits = 128

// intervalFilter lets most searches skip the runs of changes. It has a bit for some neighbouring positions in the first
// run, which is set if an interval of a later run may contain a value there.
//
// It is built in the background, after as many searches as the later runs have entries. So a refresh does not wait for
// it, and it costs little beside those searches.
type intervalFilter struct {
	searches atomic.Int64
	isBuilt  atomic.Bool
	bits     []byte
	shift    uint
}

// needsLaterRuns tells whether a search that has reached a position in the first run must go on.
func (x *Intervals) needsLaterRuns(position int) bool {
	filter := x.filter
	if filter.isBuilt.Load() {
		position >>= filter.shift
		return filter.bits[position>>3]>>(position&7)&1 != 0
	} else if filter.searches.Add(1) == int64(x.laterEntries())+1 {
		go x.buildFilter()
	}
	return true
}

func (x *Intervals) laterEntries() (count int) {
	for at := 1; at < len(x.index.runs); at++ {
		count += x.index.runs[at].buckets
	}
	return count
}

func (x *Intervals) buildFilter() {
	defer runtime.KeepAlive(x)
	filter, first := x.filter, &x.index.runs[0]
	for first.buckets>>filter.shift > filterBits*x.laterEntries() {
		filter.shift++
	}
	filter.bits = make([]byte, first.buckets>>filter.shift>>3+1)
	var bound []byte
	for _, later := range x.index.runs[1:] {
		// The starts ascend, so no bit is set twice for a run.
		next := 0
		for bucket := range later.buckets {
			key, last := later.key(bucket), first.buckets
			if bound = boundAfter(bound, invertedEnd(key)); len(bound) > 0 {
				last = first.below(bound)
			}
			for next = max(next, first.below(key)>>filter.shift); next <= last>>filter.shift; next++ {
				filter.bits[next>>3] |= 1 << (next & 7)
			}
		}
	}
	filter.isBuilt.Store(true)
}

// boundAfter overwrites a buffer with the least bytes that are above all that begin with an end. An open end has none.
func boundAfter(buffer, inverted []byte) []byte {
	buffer = buffer[:0]
	for _, letter := range bytes.TrimRight(inverted, "\x00") {
		buffer = append(buffer, ^letter)
	}
	if len(buffer) > 0 {
		buffer[len(buffer)-1]++
	}
	return buffer
}
