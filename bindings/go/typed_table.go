package hollowcast

import "iter"

// TypedTable is a [Table] that returns your own structs, by the rules of [Record.Decode]. A read pays only for the
// fields of T, so declare a small struct for each use. The results are copies, which do not keep their version alive.
type TypedTable[T any] struct {
	table *Table
	state *State
	name  string
}

// TableOf returns the records of a type in one version. It is as cheap as [State.Table], so call it for each request.
// If the version has no such type, or it is not loaded, each read returns [ErrNotFound]. The nil state that a listener
// gets at the start has no records.
func TableOf[T any](state *State, name string) TypedTable[T] {
	return TypedTable[T]{state.Table(name), state, name}
}

// missing returns the error if the version lacks the type.
func (t TypedTable[T]) missing() error {
	if t.table != nil || t.state == nil {
		return nil
	}
	return t.state.lacksType(t.name)
}

// Get finds a record by its key, which has the forms of [Table.Get], and tells whether there is one.
// The error is that of [Table.Lookup] or [Record.Decode].
func (t TypedTable[T]) Get(key ...any) (value T, ok bool, err error) {
	if t.table == nil {
		return value, false, t.missing()
	}
	record, ok := t.table.get(key, &err)
	if ok {
		value, err = decoded[T](record)
	}
	return value, ok, err
}

// Find is like [Index.Find], and yields each record with the error of [Record.Decode].
// Where an [Index] would panic, it yields only that error.
func (t TypedTable[T]) Find(index string, values ...any) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		err := t.missing()
		t.table.index(index, &err).find(values, &err, func(record Record) bool { return yield(decoded[T](record)) })
		if err != nil {
			yield(*new(T), err)
		}
	}
}

// Range is like [Index.Range], and yields each record with the error of [Record.Decode].
// For a malformed bound, and where an [Index] would panic, it yields only an [ErrInvalid].
func (t TypedTable[T]) Range(index string, from, to []any) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		err := t.missing()
		sorted := t.table.index(index, &err)
		if sorted != nil {
			err = sorted.checkRange(from, to)
		}
		if err == nil {
			if keys, ok := sorted.between(from, to, &err); ok {
				sorted.findBetween(keys, &err, func(record Record) bool { return yield(decoded[T](record)) })
			}
		}
		if err != nil {
			yield(*new(T), err)
		}
	}
}

// All is like [Table.All], and yields each record with the error of [Record.Decode].
func (t TypedTable[T]) All() iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		if err := t.missing(); err != nil {
			yield(*new(T), err)
		}
		t.table.All()(func(record Record) bool { return yield(decoded[T](record)) })
	}
}

// Search begins a [Search] among all records. It yields each one with the error of [Record.Decode].
func (t TypedTable[T]) Search() Search[T] {
	return Search[T]{query{table: t.table, err: t.missing()}, decoded[T]}
}

func decoded[T any](record Record) (T, error) {
	var value T
	err := record.Decode(&value)
	return value, err
}
