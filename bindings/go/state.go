package hollowcast

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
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
	// hasPackedRows tells whether any shard is packed.
	hasPackedRows bool
	// unfilled has all fields that the version does not fill, and readsUnfilled those that the program had named.
	unfilled, readsUnfilled []string
	tracked                 []tracking
	// derived has the results of [Derive] by their types.
	derived map[reflect.Type]any
}

// lacksType returns the error for a type that the state does not have.
func (s *State) lacksType(name string) error {
	return &failure{ErrNotFound, fmt.Sprintf("hollowcast: version %d has no type %s, or it is not loaded; the types are %s",
		s.version, name, strings.Join(s.Types(), ", "))}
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
// A nil State, which a listener gets at the start, has no types. To be sure of a type, use [Require] or [TableOf].
func (s *State) Table(name string) *Table {
	if s == nil {
		return nil
	}
	return s.tables[name]
}

// Index returns an index that an [Option] has declared. It panics for any other name.
func (s *State) Index(name string) *Index {
	index := s.indexes[name]
	if index == nil && s.intervals[name] != nil {
		panic(mistake("the index %q has intervals; ask for it with IntervalIndex", name))
	} else if index == nil {
		panic(mistake("the index %q is not declared; pass an option such as HashIndex to Open", name))
	}
	return index
}

// IntervalIndex returns an index that the option [IntervalIndex] has declared. It panics for any other name.
func (s *State) IntervalIndex(name string) *Intervals {
	index := s.intervals[name]
	if index == nil {
		panic(mistake("the index %q is not declared with IntervalIndex", name))
	}
	return index
}

// Follow finds the record that a value refers to. Null refers to none.
//
// It panics if the schema does not declare the reference, which [Require] can check, or if [Types] leaves its target
// out. It also panics for a key of another [Part].
func (s *State) Follow(reference Value) (Record, bool) {
	if reference.IsNull() {
		return Record{}, false
	}
	target := reference.typ.references
	table := s.tables[target]
	switch {
	case target == "":
		panic(mistake("Follow got a value of a field that the schema does not declare as a reference; " +
			"publish the dataset with --reference, or look the key up with Get"))
	case table == nil:
		panic(mistake("Follow got a reference to %s, which is not loaded; add it to the option Types", target))
	case reference.kind() == kindList:
		panic(mistake("Follow got a list of references to %s; follow each of its elements", target))
	case reference.kind() != kindStruct:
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
