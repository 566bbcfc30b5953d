package hollowcast

import (
	"bytes"
	"cmp"
	"runtime"
	"slices"
)

// mostSorted is the number of matches up to which sorting them is cheaper than walking the index that gives the order.
const mostSorted = 1000

// cursor returns the key behind which a page begins.
func (x *Index) cursor(values []any) (key []byte, err error) {
	lacks := func(keyPath []*slot) bool {
		at := slices.IndexFunc(x.names, func(name string) bool { return slices.Equal(x.pathOf(name), keyPath) })
		return at < 0 || x.fields[at].folding != nil
	}
	if len(x.table.key) == 0 || slices.ContainsFunc(x.table.key, lacks) {
		return nil, mistake("After would skip records with equal keys in the index %q; "+
			"order by an index that has all fields of the primary key, without IgnoreCase for these", x.name)
	} else if len(values) != len(x.fields) {
		return nil, x.wrongCount(len(values))
	}
	whole, ok := x.pattern(nil, values, false, &err)
	if !ok && err == nil {
		err = mistake("the cursor %v is malformed; the index %q needs values of %s", values, x.name, x.fieldTypes())
	}
	return whole.bytes, err
}

// visitInOrder passes the matches behind the cursor to yield.
func (q *query) visitInOrder(yield visitor) error {
	defer runtime.KeepAlive(q.table)
	spans, others := []span{pattern{isPrefix: true}.span()}, q.terms
	if at := slices.IndexFunc(q.terms, func(t term) bool { return t.index == q.order }); at >= 0 {
		spans, others = q.terms[at].spans, slices.Concat(q.terms[:at], q.terms[at+1:])
	} else if q.order.via != nil {
		return mistake("the index %q lacks the records whose references are null or dangle; "+
			"to order by it, add a condition on it, such as StartingWith(%[1]q)", q.order.name)
	}
	spans = q.behindCursor(spans)
	allowed, err := intersect(others)
	if err != nil || len(allowed) > 0 && allowed[0].size == 0 {
		return err
	}
	if matches, ok := q.sorted(allowed, spans); ok {
		for at := 0; at < len(matches) && yield(matches[at].record, matches[at].row); {
			at++
		}
		return nil
	}
	order := *q.order
	order.isBackward = q.isBackward
	return order.walk(spans, func(record Record, row int) bool { return !allowed.has(row) || yield(record, row) })
}

// behindCursor removes the keys up to the cursor, in the direction of the search.
func (q *query) behindCursor(spans []span) []span {
	if q.cursor == nil {
		return spans
	}
	spans = slices.Clone(spans)
	for at := range spans {
		if keys := &spans[at]; q.isBackward && !keys.endsBefore(q.cursor) {
			keys.to, keys.includesTo = pattern{bytes: q.cursor}, false
		} else if !q.isBackward && bytes.Compare(keys.from, q.cursor) <= 0 {
			keys.from = append(slices.Clip(q.cursor), 0)
		}
	}
	return spans
}

// match is a record with its key in the index that gives the order.
type match struct {
	record Record
	row    int
	key    []byte
}

// sorted returns the allowed records that have a key in the spans, in the order in which a walk would meet them.
// The result is false if they are too many, or if their keys cannot be told from their fields.
func (q *query) sorted(allowed intersection, spans []span) (matches []match, ok bool) {
	if len(allowed) == 0 || !q.order.hasOneKeyEach() {
		return nil, false
	}
	allowed.visit(q.table, func(record Record, row int) bool {
		matches = append(matches, match{record: record, row: row})
		return len(matches) <= mostSorted
	})
	if len(matches) > mostSorted || !q.order.encodeKeys(matches) {
		return nil, false
	}
	matches = slices.DeleteFunc(matches, func(m match) bool {
		return !slices.ContainsFunc(spans, func(keys span) bool { return keys.contains(m.key) })
	})
	slices.SortFunc(matches, func(left, right match) int {
		return cmp.Or(bytes.Compare(left.key, right.key), left.row-right.row)
	})
	if q.isBackward {
		slices.Reverse(matches)
	}
	return matches, true
}

// encodeKeys gives the matches their keys. It fails for a malformed value, which a search could not name.
func (x *Index) encodeKeys(matches []match) (ok bool) {
	paths, keys := make([][]*slot, len(x.names)), make([]byte, 0, 32*len(matches))
	for at, name := range x.names {
		paths[at] = x.pathOf(name)
	}
	for at := range matches {
		start := len(keys)
		for field, path := range paths {
			value := matches[at].record.follow(path)
			keys, ok = appendIndexField(keys, value, x.fields[field], field == len(paths)-1, false)
			if !ok {
				return false
			}
		}
		matches[at].key = keys[start:]
	}
	return true
}
