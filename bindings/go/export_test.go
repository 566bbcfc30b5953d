package hollowcast

import (
	"encoding/binary"
	"math"
	"slices"
	"testing"
	"time"
)

// Allocations counts the allocations of a function. The runtime also counts other goroutines, such as the one that reads the
// agent's messages. They can only add to a run, so the least of many runs is the function's own number.
func Allocations(run func()) float64 {
	least := math.Inf(1)
	for tries := 0; least > 0 && tries < 1000; tries++ {
		least = min(least, testing.AllocsPerRun(1, run))
	}
	return least
}

// Tick shortens the second in which the silence of an agent is counted.
func Tick(tick time.Duration) Option { return func(all *options) { all.tick = tick } }

// Unshared counts the records that ChangesSince looks up.
func Unshared(old, next *Table) (count int) {
	for range old.unshared(next) {
		count++
	}
	for range next.unshared(old) {
		count++
	}
	return count
}

// PlainShards returns the names of the files with the plain shards of a table.
func PlainShards(table *Table) (names []string) {
	for _, shard := range table.parts[:table.shards] {
		if !shard.first.isPacked() {
			names = append(names, shard.first.file.name)
		}
	}
	return names
}

// CutPackedRows damages all packed rows of a table, by letting them end beyond their section.
func CutPackedRows(table *Table) {
	for _, shard := range table.parts[:table.shards] {
		shard.first.file.packed.rows = shard.first.file.packed.rows[:1]
	}
}

// FirstShard returns the name of the file of the first shard.
func FirstShard(table *Table) string { return table.parts[0].first.file.name }

// HasFilter tells whether searches can skip the runs of changes.
func HasFilter(index *Intervals) bool { return index.filter.isBuilt.Load() }

// CellRuns counts the runs of an index that have no keys.
func CellRuns(index *Index) (count int) {
	for _, run := range index.runs {
		if run.field != nil {
			count++
		}
	}
	return count
}

// DamagedIndex returns an index whose first run has other numbers in its cells, or in its offsets.
func DamagedIndex(index *Index, toCells, toStarts uint32) *Index {
	add := func(intact []byte, added uint32) (damaged []byte) {
		for number := range slices.Chunk(intact, 4) {
			damaged = binary.LittleEndian.AppendUint32(damaged, binary.LittleEndian.Uint32(number)+added)
		}
		return damaged
	}
	copied := *index
	copied.runs = slices.Clone(index.runs)
	first := &copied.runs[0]
	first.groups, first.starts = add(first.groups, toCells), add(first.starts, toStarts)
	return &copied
}

// Verdict runs the test of an option such as [RequireStruct] on a state.
func Verdict(option Option, state *State) error {
	var all options
	option(&all)
	return all.tests[0](nil, state)
}
