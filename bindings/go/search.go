package hollowcast

import (
	"bytes"
	"iter"
	"reflect"
	"slices"
	"strings"
)

// Search finds the records of one version that match all of several conditions, each of which names an index of their
// type. It finds a record once, and without conditions it finds all. Begin with [State.Search] or [TypedTable.Search].
//
// Each method returns a new search, so you can keep one and continue it in several ways, also concurrently. Values have
// the forms of a search in an [Index], and a malformed key finds nothing. Where an Index would panic, and for a
// malformed bound or cursor, [Search.Count] and [Search.All] return [ErrInvalid].
//
// If a path leads through a damaged packed row, they return [ErrCorrupt], which an Index panics with.
type Search[T any] struct {
	query
	read func(Record) (T, error)
}

// query is a search without the type of its results.
type query struct {
	table *Table
	terms []term
	// order is nil if any order will do. cursor is a whole key of that index, or nil.
	order      *Index
	isBackward bool
	cursor     []byte
	// err is the first mistake.
	err error
}

// Search begins a [Search] among all records of a type. If the version has no such type, or it is not loaded, the
// search ends with [ErrNotFound]. A nil State has no records.
func (s *State) Search(typeName string) Search[Record] {
	return Search[Record]{TableOf[Record](s, typeName).Search().query, func(r Record) (Record, error) { return r, nil }}
}

// index returns an index of the type, or nil if the search can find nothing anyway.
func (q *query) index(name string) *Index {
	if q.err != nil {
		return nil
	}
	return q.table.index(name, &q.err)
}

// add adds a term, and leaves those of other searches alone.
func (q *query) add(index *Index, spans []span) {
	q.terms = append(slices.Clip(q.terms), term{index, spans})
}

// addSpan adds a term with these keys, or with none if ok is false.
func (q *query) addSpan(index *Index, keys span, ok bool) {
	if ok {
		q.add(index, []span{keys})
	} else {
		q.add(index, nil)
	}
}

// Equal keeps the records that [Index.Find] finds.
func (s Search[T]) Equal(index string, values ...any) Search[T] {
	if x := s.index(index); x != nil {
		wanted, ok := x.equal(make([]byte, 0, 32), values, &s.err)
		s.addSpan(x, wanted.span(), ok)
	}
	return s
}

// AnyOf keeps the records that [Search.Equal] finds for any of the keys. keys is a slice of any type, such as []string.
// A key with several values is a []any.
func (s Search[T]) AnyOf(index string, keys any) Search[T] {
	x, list := s.index(index), reflect.ValueOf(keys)
	if x == nil {
		return s
	} else if list.Kind() != reflect.Slice {
		s.err = mistake("AnyOf needs a slice of keys for the index %q, but got a %T", index, keys)
		return s
	}
	var spans []span
	for at := 0; s.err == nil && at < list.Len(); at++ {
		key := list.Index(at).Interface()
		values, hasSeveral := key.([]any)
		if !hasSeveral {
			values = []any{key}
		}
		if wanted, ok := x.equal(nil, values, &s.err); ok {
			spans = append(spans, wanted.span())
		}
	}
	slices.SortFunc(spans, func(left, right span) int { return bytes.Compare(left.from, right.from) })
	// Of two keys that overlap, the earlier one contains the other.
	distinct := spans[:0]
	for _, keys := range spans {
		if len(distinct) == 0 || distinct[len(distinct)-1].endsBefore(keys.from) {
			distinct = append(distinct, keys)
		}
	}
	s.add(x, distinct)
	return s
}

// StartingWith keeps the records that [Index.StartingWith] finds.
func (s Search[T]) StartingWith(index string, values ...any) Search[T] {
	if x := s.index(index); x != nil {
		keys, ok := x.startingWith(values, &s.err)
		s.addSpan(x, keys, ok)
	}
	return s
}

// Range keeps the records that [Index.Range] finds. Beside other conditions, it takes time in proportion to its width,
// unless its index also gives the order.
func (s Search[T]) Range(index string, from, to []any) Search[T] {
	if x := s.index(index); x != nil {
		if s.err = x.checkRange(from, to); s.err == nil {
			keys, ok := x.between(from, to, &s.err)
			s.addSpan(x, keys, ok)
		}
	}
	return s
}

// Words keeps the records that have all words of a text, in any letter case. It needs an index on a field such as
// "summary:words". If that is sorted, the last word is a prefix. A text without words keeps all records.
func (s Search[T]) Words(index, text string) Search[T] {
	x := s.index(index)
	if x == nil {
		return s
	} else if !x.hasWords {
		s.err = mistake(`the index %q has no words; declare it on a field such as "summary:words"`, index)
		return s
	}
	words := strings.FieldsFunc(text, x.separatesWords)
	s.terms = append(make([]term, 0, len(s.terms)+len(words)), s.terms...)
	for at, word := range words {
		wanted, _ := x.pattern(nil, []any{word}, x.isSorted && at == len(words)-1, &s.err)
		s.terms = append(s.terms, term{x, []span{wanted.span()}})
	}
	return s
}

func (x *Index) separatesWords(letter rune) bool {
	at, isEnd := slices.BinarySearch(x.separators, letter)
	return isEnd || at%2 == 1
}

// OrderBy returns the records in the ascending order of a sorted index, nulls first. It replaces an earlier order, with
// its direction and cursor.
//
// A record with several keys comes at the first that the first condition on this index allows. An index that follows
// references needs such a condition, because it lacks some records.
func (s Search[T]) OrderBy(index string) Search[T] {
	if x := s.index(index); x.hasOrder(&s.err) && x.hasWords {
		s.err = mistake("the index %q has words, which give no order; order by another index", index)
	} else {
		s.order, s.isBackward, s.cursor = x, false, nil
	}
	return s
}

// Backward makes the order of [Search.OrderBy] descend.
func (s Search[T]) Backward() Search[T] {
	s.isBackward = s.isOrdered("Backward")
	return s
}

// After begins behind a key of the index of [Search.OrderBy], such as that of the last record of the previous page.
// It needs a value for each field of the index. That record need not exist, so a cursor is valid in all versions.
//
// The index must have all fields of the primary key, since records with equal keys would be skipped.
func (s Search[T]) After(values ...any) Search[T] {
	if s.isOrdered("After") {
		s.cursor, s.err = s.order.cursor(values)
	}
	return s
}

// isOrdered notes a mistake unless a method follows OrderBy.
func (q *query) isOrdered(method string) bool {
	if q.err == nil && q.table != nil && q.order == nil {
		q.err = mistake("%s needs an order; call OrderBy before it", method)
	}
	return q.err == nil && q.order != nil
}

// Count counts all matches, also those before [Search.After]. It decodes no record.
func (s Search[T]) Count() (int, error) {
	if s.err != nil {
		return 0, s.err
	}
	return s.count()
}

// All iterates over the matches, in no particular order unless the search has one. It finds them as they are asked for,
// so end the loop when a page is full. After a mistake, it yields only the error.
func (s Search[T]) All() iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		visit, err := func(record Record, _ int) bool { return yield(s.read(record)) }, s.err
		if err == nil && s.order != nil {
			err = s.visitInOrder(visit)
		} else if err == nil {
			err = s.visit(visit)
		}
		if err != nil {
			yield(*new(T), err)
		}
	}
}
