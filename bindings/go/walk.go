package hollowcast

import (
	"slices"

	"hollowcast/internal/xxh3"
)

// walk passes each record that has a key in these spans to yield, once. The spans ascend and do not overlap.
// It fails at a damaged row on a path.
func (x *Index) walk(spans []span, yield visitor) (err error) {
	var seenInRuns rowSet
	var seenAlongPath []rowSet
	if x.mayRepeat {
		seenAlongPath = make([]rowSet, len(x.via))
	}
	mayRepeat, goesOn := x.mayRepeat && !isOneKey(spans), true
	visit := receiver{rows: func(record Record, row int) bool {
		if x.via != nil {
			goesOn = visitReferrers(x.table, record, x.via, seenAlongPath, yield, &err)
		} else if !mayRepeat || seenInRuns.add(row) {
			goesOn = yield(record, row)
		}
		return goesOn
	}}
	for at := 0; goesOn && at < len(spans); at++ {
		switch keys := &spans[at]; {
		case !x.isSorted:
			x.findHashed(keys.from, visit)
		case x.isBackward:
			x.scan(&spans[len(spans)-1-at], visit)
		case keys.isKey():
			x.findSorted(keys.from, visit)
		default:
			x.scan(keys, visit)
		}
	}
	return err
}

// visitReferrers passes the records that lead to a record of a table to yield, and returns false if that does. seen has
// the rows that each of the reference indexes has found before. It is nil if none can be found twice.
func visitReferrers(table *Table, target Record, via []*Index, seen []rowSet, yield visitor, problem *error) bool {
	var buffer [keyOnStack]byte
	key, hasReferrers := table.appendKeyOf(buffer[:0], target), false
	goesOn := via[0].findHashed(key, receiver{rows: func(record Record, row int) bool {
		if hasReferrers = true; seen != nil && !seen[len(via)-1].add(row) {
			return true
		} else if len(via) == 1 {
			return yield(record, row)
		}
		return visitReferrers(via[0].table, record, via[1:], seen, yield, problem)
	}})
	if !hasReferrers {
		// The key of a damaged row reads as null, which leads to no referrers.
		*problem = table.checkKey(target, key)
		return *problem == nil
	}
	return goesOn
}

// checkKey returns an error if the key that was read from a packed record does not lead back to it.
func (t *Table) checkKey(record Record, key []byte) error {
	if record.isPacked() {
		if found, _ := t.find(xxh3.Hash(key, t.seed), key); found != record {
			return record.damage()
		}
	}
	return nil
}

// pathOf returns the way from a record to the only value of a field of the index, or nil if there can be several.
func (x *Index) pathOf(name string) []*slot {
	path := x.table.layout.named(name)
	if path == nil || path[len(path)-1].typ.kind == kindList || x.hasWords || x.via != nil {
		return nil
	}
	return path
}

// hasOneKeyEach tells whether each record that the index finds has exactly one key.
func (x *Index) hasOneKeyEach() bool {
	return !slices.ContainsFunc(x.names, func(name string) bool { return x.pathOf(name) == nil })
}
