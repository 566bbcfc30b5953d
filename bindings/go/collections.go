package hollowcast

import (
	"bytes"
	"cmp"
	"fmt"
	"iter"
	"runtime"
	"slices"
	"sort"
	"strings"
)

// List is a list whose elements are read when they are asked for. Generated code returns it.
type List[T any] struct {
	value Value
	read  func(Value) T
}

// NewList returns a list whose elements a function converts. Null is an empty list.
func NewList[T any](value Value, read func(Value) T) List[T] { return List[T]{value, read} }

// Len returns the number of elements.
func (l List[T]) Len() int { return l.value.Len() }

// At returns an element. One that is null or does not exist is the zero of its type.
func (l List[T]) At(index int) (element T) {
	if l.read == nil {
		return element
	}
	return l.read(l.value.At(index))
}

// All iterates over the elements in their order.
func (l List[T]) All() iter.Seq[T] {
	return func(yield func(T) bool) {
		for index := range l.Len() {
			if !yield(l.At(index)) {
				return
			}
		}
	}
}

// Slice copies the elements.
func (l List[T]) Slice() []T { return slices.AppendSeq(make([]T, 0, l.Len()), l.All()) }

// Value returns the list without its type, which also tells the elements that are null.
func (l List[T]) Value() Value { return l.value }

// Equal tells whether two lists have equal elements, by [Value.Equal].
func (l List[T]) Equal(other List[T]) bool { return l.value.hasElementsOf(other.value) }

// String formats the list as fmt does a slice.
func (l List[T]) String() string { return fmt.Sprint(l.Slice()) }

// MarshalJSON writes the list as its record does.
func (l List[T]) MarshalJSON() ([]byte, error) { return l.value.MarshalJSON() }

// Set is a list with the annotation $set.
type Set[T any] struct{ List[T] }

// NewSet is like [NewList].
func NewSet[T any](value Value, read func(Value) T) Set[T] { return Set[T]{NewList(value, read)} }

// Contains finds an element by bisection.
func (s Set[T]) Contains(element T) bool {
	_, ok := s.value.search(element, nil)
	return ok
}

// Equal tells whether two sets have the same elements.
func (s Set[T]) Equal(other Set[T]) bool { return s.List.Equal(other.List) }

// Map is a list with the annotation $map or the logical type map.
type Map[K, V any] struct {
	entries List[V]
	readKey func(Value) K
}

// NewMap is like [NewList]. The first function gets the key of an entry, and the second one the entry.
func NewMap[K, V any](value Value, readKey func(Value) K, read func(Value) V) Map[K, V] {
	return Map[K, V]{NewList(value, read), readKey}
}

// Len returns the number of entries.
func (m Map[K, V]) Len() int { return m.entries.Len() }

// Get finds an entry by bisection.
func (m Map[K, V]) Get(key K) (value V, ok bool) {
	if path := m.entries.value.typ.keyOfEntries(); path != nil {
		if index, ok := m.entries.value.search(key, path); ok {
			return m.entries.At(index), true
		}
	}
	return value, false
}

// All iterates over the entries, in the order of the stored keys.
func (m Map[K, V]) All() iter.Seq2[K, V] {
	return func(yield func(K, V) bool) {
		path := m.entries.value.typ.keyOfEntries()
		for entry := range m.entries.value.All() {
			if !yield(m.readKey(entry.Record().follow(path)), m.entries.read(entry)) {
				return
			}
		}
	}
}

// Value returns the list of entries without its type.
func (m Map[K, V]) Value() Value { return m.entries.value }

// Equal tells whether two maps have equal entries, by [Value.Equal].
func (m Map[K, V]) Equal(other Map[K, V]) bool { return m.entries.Equal(other.entries) }

// String formats the entries as fmt does a map.
func (m Map[K, V]) String() string {
	var entries []string
	for key, value := range m.All() {
		entries = append(entries, fmt.Sprintf("%v:%v", key, value))
	}
	return "map[" + strings.Join(entries, " ") + "]"
}

// MarshalJSON writes the map as its record does: as an object for the logical type map, and else as a list.
func (m Map[K, V]) MarshalJSON() ([]byte, error) { return m.entries.MarshalJSON() }

// MapOf copies a list of entries, whose first two fields are a key and a value. The last of equal keys counts.
func MapOf[K comparable, V any](entries Value, readKey func(Value) K, read func(Value) V) map[K]V {
	copied := make(map[K]V, entries.Len())
	for element := range entries.All() {
		if entry := element.Record(); entry.layout != nil && len(entry.layout.slots) >= 2 {
			copied[readKey(entry.read(entry.layout.slots[0]))] = read(entry.read(entry.layout.slots[1]))
		}
	}
	return copied
}

// keyOfEntries returns the path from an entry of a map to its key, or nil for any other type.
func (t *valueType) keyOfEntries() []*slot {
	if t == nil || t.kind != kindList || t.element.kind != kindStruct {
		return nil
	}
	if t.label == "map" {
		return t.element.layout.slots[:1]
	}
	if path, ok := strings.CutPrefix(t.collection, "map="); ok {
		return t.element.layout.path(path)
	}
	return nil
}

// search finds the element of a set, or the entry of a map that has a key at the end of a path.
func (v Value) search(key any, path []*slot) (int, bool) {
	if v.Len() == 0 {
		return 0, false
	}
	typ, keyAt := v.typ.element, v.At
	if path != nil {
		typ, keyAt = path[len(path)-1].typ, func(index int) Value { return v.At(index).Record().follow(path) }
	}
	if key = converted(key, typ); typ.isPointer() {
		defer runtime.KeepAlive(v.file)
		var buffer [keyOnStack]byte
		wanted, fits := appendBytes(buffer[:0], key, typ)
		index, ok := sort.Find(v.Len(), func(index int) int { return bytes.Compare(wanted, keyAt(index).mapped()) })
		return index, ok && fits
	}
	wanted, fits := toInteger(key, typ)
	index, ok := sort.Find(v.Len(), func(index int) int {
		if typ.kind == kindInt {
			return cmp.Compare(int64(wanted.bits), keyAt(index).Int())
		}
		return cmp.Compare(wanted.bits, keyAt(index).bits)
	})
	return index, ok && fits && wanted.fits(typ)
}
