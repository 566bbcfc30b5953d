package producer

import (
	"context"
	"errors"
	"io"
	"iter"
	"os"
	"reflect"
	"slices"
)

const complete, upserts, deletes = "", "--upsert=", "--delete="

// input is records or keys of one type.
type input struct {
	flag            string
	record, element reflect.Type
	values          iter.Seq2[reflect.Value, error]
}

// All states all records of the type T, a struct or a pointer to one. Stored records with other keys are removed.
func All[T any](records []T) Option { return AllSeq(slices.Values(records)) }

// AllSeq is like [All] for an iterator.
func AllSeq[T any](records iter.Seq[T]) Option { return AllFrom(infallible(records)) }

// AllFrom is like [All] for an iterator that can fail. [Publish] then returns its error, and publishes nothing.
func AllFrom[T any](records iter.Seq2[T, error]) Option { return inputOf[T](complete, records) }

// Upsert adds records, or replaces those with their keys.
func Upsert[T any](records []T) Option { return UpsertSeq(slices.Values(records)) }

// UpsertSeq is like [Upsert] for an iterator.
func UpsertSeq[T any](records iter.Seq[T]) Option { return UpsertFrom(infallible(records)) }

// UpsertFrom is like [Upsert] for an iterator that can fail.
func UpsertFrom[T any](records iter.Seq2[T, error]) Option { return inputOf[T](upserts, records) }

// Delete removes records of the type T, after all upserts: Delete[Item]([]string{"T-1"}). A key of several fields is a
// struct that has them, such as T itself. Keys that the dataset lacks are no error.
func Delete[T, K any](keys []K) Option { return inputOf[T](deletes, infallible(slices.Values(keys))) }

func infallible[T any](values iter.Seq[T]) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) { values(func(value T) bool { return yield(value, nil) }) }
}

func inputOf[T, E any](flag string, elements iter.Seq2[E, error]) Option {
	values := func(yield func(reflect.Value, error) bool) {
		var current E
		var err error
		for current, err = range elements {
			if !yield(reflect.ValueOf(&current).Elem(), err) {
				return
			}
		}
	}
	return func(c *cycle) {
		c.inputs = append(c.inputs, input{flag, reflect.TypeFor[T](), reflect.TypeFor[E](), values})
	}
}

// write writes the declarations and all records to files.
func (c *cycle) write(ctx context.Context) error {
	isComplete := func(in input) bool { return in.flag == complete }
	isChange := func(in input) bool { return in.flag != complete }
	if slices.ContainsFunc(c.inputs, isComplete) == slices.ContainsFunc(c.inputs, isChange) {
		return invalid("a version needs either all records of some types, or changes")
	}
	declarations, tables, files := "", map[string]*table{}, map[string]*os.File{}
	for _, in := range c.inputs {
		t, err := newTable(in.record, c)
		if err != nil {
			return err
		} else if known := tables[t.name]; known == nil {
			tables[t.name], declarations = t, declarations+t.lines
		} else if known.lines != t.lines {
			return invalid("two different structs have the name %s; rename one", t.name)
		}
		encode, prefix := t.encode, in.flag+t.name+"="
		if in.flag == deletes {
			encode, err = t.keys(in.element)
		}
		if files[prefix] == nil && err == nil {
			files[prefix], err = c.newFile(prefix, t.name)
		}
		if err != nil {
			return err
		} else if err := in.write(ctx, t.name, encode, files[prefix]); err != nil {
			return err
		}
	}
	// The declarations of Like come first, with marks on the fields that no struct writes.
	expected := c.like.withUnwritten(c.expected.String() + "\n")
	file, err := c.newFile("--declare=", "schema")
	if err == nil {
		_, err = file.WriteString(expected + declarations)
	}
	// On macOS, the program gets the position of each file too.
	for _, file := range c.files {
		_, other := file.Seek(0, io.SeekStart)
		err = errors.Join(err, other)
	}
	return err
}

// write writes the values as JSON lines.
func (in input) write(ctx context.Context, name string, encode encoder, file *os.File) error {
	out, count := &output{}, 0
	for value, err := range in.values {
		if count++; err != nil {
			return err
		} else if err := ctx.Err(); err != nil {
			return err
		} else if err := encode(out, value); err != nil {
			return invalid("record %d of %s: %w", count, name, err)
		}
		if out.add("\n"); len(out.bytes) >= 1<<18 {
			if _, err := file.Write(out.bytes); err != nil {
				return err
			}
			out.bytes = out.bytes[:0]
		}
	}
	_, err := file.Write(out.bytes)
	return err
}
