package hollowcast

import "iter"

// AnyRecord is [Record], or the type of a record in generated code.
type AnyRecord interface{ ~recordFields }

// TypedIndex is an [Index] that returns the records of generated code.
type TypedIndex[R AnyRecord] struct{ index *Index }

// IndexOf returns an index of a table for generated code. It panics if the type has no such index.
func IndexOf[R AnyRecord](table *Table, name string) TypedIndex[R] {
	return TypedIndex[R]{table.index(name, nil)}
}

// index returns an index of the table, or else raises an error. A nil table has an empty index of each name.
func (t *Table) index(name string, problem *error) *Index {
	if t == nil {
		return nil
	}
	index := t.indexes[name]
	if index == nil {
		raise(mistake("the index %q is not declared for the type %s", name, t.name), problem)
	}
	return index
}

// Get is like [Index.Get].
func (x TypedIndex[R]) Get(values ...any) (R, bool) {
	record, ok := x.index.Get(values...)
	return R(record), ok
}

// Find is like [Index.Find].
func (x TypedIndex[R]) Find(values ...any) iter.Seq[R] {
	return func(yield func(R) bool) {
		x.index.find(values, nil, func(record Record) bool { return yield(R(record)) })
	}
}

// All is like [Index.All].
func (x TypedIndex[R]) All() iter.Seq[R] { return typed[R](x.index.All()) }

// StartingWith is like [Index.StartingWith].
func (x TypedIndex[R]) StartingWith(values ...any) iter.Seq[R] {
	return typed[R](x.index.StartingWith(values...))
}

// Range is like [Index.Range].
func (x TypedIndex[R]) Range(from, to []any) iter.Seq[R] { return typed[R](x.index.Range(from, to)) }

// Backward is like [Index.Backward].
func (x TypedIndex[R]) Backward() TypedIndex[R] { return TypedIndex[R]{x.index.Backward()} }

// TypedIntervalIndex is an index of [Intervals] that returns the records of generated code.
type TypedIntervalIndex[R AnyRecord] struct{ index *Intervals }

// IntervalIndexOf is like [IndexOf], for an index of intervals.
func IntervalIndexOf[R AnyRecord](table *Table, name string) TypedIntervalIndex[R] {
	if table == nil {
		return TypedIntervalIndex[R]{}
	}
	index := table.intervals[name]
	if index == nil {
		panic(mistake("the index %q is not declared with IntervalIndex for the type %s", name, table.name))
	}
	return TypedIntervalIndex[R]{index}
}

// Get is like [Intervals.Get].
func (x TypedIntervalIndex[R]) Get(value any) (R, bool) {
	record, ok := x.index.Get(value)
	return R(record), ok
}

// Find is like [Intervals.Find].
func (x TypedIntervalIndex[R]) Find(value any) iter.Seq[R] { return typed[R](x.index.Find(value)) }

// GetFor is like [Intervals.GetFor].
func (x TypedIntervalIndex[R]) GetFor(values ...any) (R, bool) {
	record, ok := x.index.GetFor(values...)
	return R(record), ok
}

// FindFor is like [Intervals.FindFor].
func (x TypedIntervalIndex[R]) FindFor(values ...any) iter.Seq[R] {
	return typed[R](x.index.FindFor(values...))
}

func typed[R AnyRecord](records iter.Seq[Record]) iter.Seq[R] {
	return func(yield func(R) bool) {
		records(func(record Record) bool { return yield(R(record)) })
	}
}
