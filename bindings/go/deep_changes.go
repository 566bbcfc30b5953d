package hollowcast

import (
	"cmp"
	"iter"
	"runtime"
	"slices"

	"hollowcast/internal/lines"
)

// referencesFeature is needed by a reader that tracks references, and by a view with reference indexes.
const referencesFeature = "references"

// TrackReferences enables [State.DeepChangesSince] for a type. It indexes all references that can be reached from the
// type, except those that are excluded, such as "Package.depends", and those to types that [Types] leaves out.
func TrackReferences(typeName string, excluded ...string) Option {
	track := lines.Format("track", append([]string{typeName}, excluded...)...)
	return func(all *options) { all.hello += lines.Format("needs", referencesFeature) + track }
}

// tracking has the reference indexes that lead back to a type. Its hash names the references.
type tracking struct {
	typeName, hash string
	references     []*Index
}

// tracking returns nil if the type is not tracked.
func (s *State) tracking(typeName string) *tracking {
	for at := 0; s != nil && at < len(s.tracked); at++ {
		if s.tracked[at].typeName == typeName {
			return &s.tracked[at]
		}
	}
	return nil
}

// DeepChangesSince is like [Table.ChangesSince], and also lists each record from which references lead to an added,
// removed or changed record. Such a record counts as [Changed], even if its fields are equal. So do all records if the
// schemas of the two states have different references or logical types.
//
// old may be any state, or nil. The error is [ErrInvalid] unless this state has [TrackReferences] for the type, and
// [ErrCorrupt] if references lead to a damaged packed row.
func (s *State) DeepChangesSince(old *State, typeName string) (iter.Seq[Change[Record]], error) {
	tracked := s.tracking(typeName)
	if tracked == nil {
		return nil, mistake("the references of %s are not tracked; pass TrackReferences(%[1]q) to Open", typeName)
	}
	before, next := old.Table(typeName), s.Table(typeName)
	if before == nil || next == nil {
		return next.ChangesSince(before), nil
	}
	walk, isAlike := referenceWalk{tracking: tracked}, old.hasReferencesOf(s, tracked)
	if isAlike {
		// The iterator could not return an error.
		if err := walk.run(old, s); err != nil {
			return nil, err
		}
	}
	return func(yield func(Change[Record]) bool) {
		own := map[Record]bool{}
		for change := range next.ChangesSince(before) {
			if !yield(change) {
				return
			}
			own[change.New] = true
		}
		inOld := before.finder(next)
		list := func(record Record) bool {
			previous, _ := inOld(record)
			return own[record] || yield(Change[Record]{Changed, next.keyOf(record), previous, record})
		}
		if !isAlike {
			next.All()(list)
			return
		}
		for _, row := range walk.reached {
			part, inPart := next.locate(row)
			record := part.first.next(inPart)
			if !before.hasInRow(row, record) {
				if !list(record) {
					return
				}
			} else if !yield(Change[Record]{Changed, next.keyOf(record), record, record}) {
				return
			}
		}
	}, nil
}

// hasReferencesOf tells whether a state has the references that another one tracks.
func (s *State) hasReferencesOf(other *State, tracked *tracking) bool {
	if own := s.tracking(tracked.typeName); own != nil {
		return own.hash == tracked.hash
	}
	return s.schema.hash == other.schema.hash
}

// hasInRow tells whether a record of another version is alive in the same row of this one. That saves a lookup.
func (t *Table) hasInRow(number int, record Record) bool {
	if number >= t.rows {
		return false
	}
	defer runtime.KeepAlive(t)
	part, row := t.locate(number)
	return part.first.next(row) == record && part.isAlive(row)
}

// referenceWalk follows references backwards from changed records. The indexes of the newer state suffice, because all
// records before the first differing one on a path are unchanged.
type referenceWalk struct {
	*tracking
	// pending has the records whose referrers are yet to be found.
	pending []tableRecord
	// reached has each row of the tracked type that leads to a change, once.
	reached []int
}

type tableRecord struct {
	table  *Table
	record Record
}

// isTarget tells whether any tracked reference leads to a table.
func (t *tracking) isTarget(table *Table) bool {
	return slices.ContainsFunc(t.references, func(reference *Index) bool { return reference.target == table.name })
}

// addTargets adds the changes of all referenced types.
func (w *referenceWalk) addTargets(old, next *State) error {
	var added []string
	for _, reference := range w.references {
		if slices.Contains(added, reference.target) {
			continue
		}
		added = append(added, reference.target)
		before, after := old.Table(reference.target), next.Table(reference.target)
		err := visitChanges(before, after, func(change Change[Record]) bool {
			target := tableRecord{after, change.New}
			if change.Kind == Removed {
				target = tableRecord{before, change.Old}
			}
			w.pending = append(w.pending, target)
			return true
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// run fills reached. It fails at a damaged row, whose referrers it cannot find.
func (w *referenceWalk) run(old, next *State) error {
	if err := w.addTargets(old, next); err != nil {
		return err
	}
	visited, visitors := map[*Table]*rowSet{}, make([]visitor, len(w.references))
	for at, reference := range w.references {
		table := reference.table
		visited[table] = cmp.Or(visited[table], &rowSet{})
		visitors[at] = w.visitorOf(table, visited[table])
	}
	key := make([]byte, 0, keyOnStack)
	for len(w.pending) > 0 {
		target := w.pending[len(w.pending)-1]
		w.pending, key = w.pending[:len(w.pending)-1], target.table.appendKeyOf(key[:0], target.record)
		if err := target.table.checkKey(target.record, key); err != nil {
			return err
		}
		for at, reference := range w.references {
			if reference.target == target.table.name {
				reference.findHashed(key, receiver{rows: visitors[at]})
			}
		}
	}
	return nil
}

// visitorOf returns the visitor for the records of a table that refer to a pending one.
func (w *referenceWalk) visitorOf(table *Table, visited *rowSet) visitor {
	isTarget, isTracked := w.isTarget(table), table.name == w.typeName
	return func(record Record, row int) bool {
		isNew := visited.add(row)
		if isNew && isTarget {
			w.pending = append(w.pending, tableRecord{table, record})
		}
		if isNew && isTracked {
			w.reached = append(w.reached, row)
		}
		return true
	}
}
