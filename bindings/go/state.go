package hollowcast

import (
	"maps"
	"slices"
)

// State is one version of a dataset. It never changes, so all that is read from it belongs together.
type State struct {
	version uint64
	dataset string
	// content names the version, also if a restored dataset uses its number again.
	content   string
	tags      map[string]string
	schema    *schema
	tables    map[string]*Table
	indexes   map[string]*Index
	intervals map[string]*Intervals
	files     map[string]*mapping
	misuses   *misuses
	// hasPackedRows tells whether any shard is packed.
	hasPackedRows bool
	// unfilled has all fields that the version does not fill, and readsUnfilled those that the program had named.
	unfilled, readsUnfilled []string
}

// Version returns the number of the version.
func (s *State) Version() uint64 { return s.version }

// Tag returns a tag that the producer gave the version, or "".
func (s *State) Tag(name string) string { return s.tags[name] }

// UnfilledFields returns all fields that the producer of the version no longer writes, such as Item.price, sorted.
// It is empty if the version was stored without a list of such fields.
func (s *State) UnfilledFields() []string { return slices.Clone(s.unfilled) }

// Types returns the names of all loaded types, sorted.
func (s *State) Types() []string { return slices.Sorted(maps.Keys(s.tables)) }

// Table returns the records of a type, or nil if the version has no such type or it is not loaded.
// A nil State, which a listener gets at the start, has no types.
func (s *State) Table(name string) *Table {
	if s == nil {
		return nil
	}
	return s.tables[name]
}

// Index returns an index that an [Option] has declared. Any other name is a misuse (see [Strict]), and returns nil.
func (s *State) Index(name string) *Index {
	index := s.indexes[name]
	if index == nil && s.intervals[name] != nil {
		s.misuses.report(name, "has intervals, but is not asked for with IntervalIndex")
	} else if index == nil {
		s.misuses.report(name, "is not declared")
	}
	return index
}

// IntervalIndex returns an index that the option [IntervalIndex] has declared. Any other name is a misuse (see
// [Strict]), and returns nil.
func (s *State) IntervalIndex(name string) *Intervals {
	index := s.intervals[name]
	if index == nil {
		s.misuses.report(name, "is not declared with IntervalIndex")
	}
	return index
}

// Follow finds the record that a value refers to. The schema must declare the reference.
// It panics as [Table.Get] does.
func (s *State) Follow(reference Value) (Record, bool) {
	if reference.IsNull() {
		return Record{}, false
	}
	table := s.tables[reference.typ.references]
	if table == nil || reference.kind() != kindStruct {
		return table.Get(reference)
	}
	var key []any
	for at, path := range table.key {
		held := reference.typ.layout.named(nameOf(path))
		// The names that are equal are those in the schema, and a view has those in files.
		if slots := reference.typ.layout.slots; held == nil && at < len(slots) {
			held = slots[at : at+1]
		}
		key = append(key, reference.Record().follow(held))
	}
	return table.Get(key...)
}
