package hollowcast

import "iter"

// TypedTable is a [Table] that returns your own structs, by the rules of [Record.Decode]. A read pays only for the
// fields of T, so declare a small struct for each use. The results are copies, which do not keep their version alive.
type TypedTable[T any] struct{ table *Table }

// TableOf returns the records of a type in one version. It is as cheap as [State.Table], so call it for each request.
// The table is empty if the version has no such type, or it is not loaded.
func TableOf[T any](state *State, name string) TypedTable[T] { return TypedTable[T]{state.Table(name)} }

// Get finds a record by its key, which has the forms of [Table.Get], and tells whether there is one.
// The error is that of [Record.Decode], or a [*ForeignKeyError] for a key of another [Part].
func (t TypedTable[T]) Get(key ...any) (value T, ok bool, err error) {
	record, ok, err := t.table.Lookup(key...)
	if ok {
		value, err = decoded[T](record)
	}
	return value, ok, err
}

// Find is like [Index.Find], and yields each record with the error of [Record.Decode].
// An index of another type is a misuse, see [Strict].
func (t TypedTable[T]) Find(index string, values ...any) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		IndexOf[Record](t.table, index).index.find(values, func(record Record) bool { return yield(decoded[T](record)) })
	}
}

// All is like [Table.All], and yields each record with the error of [Record.Decode].
func (t TypedTable[T]) All() iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		t.table.All()(func(record Record) bool { return yield(decoded[T](record)) })
	}
}

func decoded[T any](record Record) (T, error) {
	var value T
	err := record.Decode(&value)
	return value, err
}
