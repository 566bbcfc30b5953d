package hollowcast

import (
	"runtime"
	"slices"

	"hollowcast/internal/xxh3"
)

// term is a condition of a search: the keys that a record may have in an index. The spans ascend and do not overlap.
type term struct {
	index *Index
	spans []span
}

// group is the rows that a run has for a key, including dead ones.
type group struct {
	run  *run
	rows []byte
	// next is where the last call of has ended.
	next int
}

// appendGroups appends the groups of a term that has one key. The result is false if its rows must be collected.
func (t term) appendGroups(groups []group) ([]group, bool) {
	x := t.index
	if !isOneKey(t.spans) || x.via != nil {
		return nil, false
	}
	key := t.spans[0].from
	hash := xxh3.Hash(key, x.table.seed)
	for at := range x.runs {
		var rows []byte
		switch run := &x.runs[at]; {
		case run.field != nil:
			return nil, false
		case x.isSorted:
			rows = run.sortedRows(key)
		default:
			rows = run.hashedRows(hash, key)
		}
		if len(rows) > 0 {
			groups = append(groups, group{run: &x.runs[at], rows: rows})
		}
	}
	return groups, true
}

// has searches with growing steps from where it ended the last time, because the wanted rows mostly ascend.
func (g *group) has(wanted int) bool {
	rows, low, step := g.rows, g.next, 8
	count := len(rows) / 4
	if firstRow(rows[4*low:]) > wanted {
		low = 0
	}
	for ; low+step < count && firstRow(rows[4*(low+step):]) <= wanted; step *= 4 {
		low += step
	}
	for left := min(step, count-low); left > 1; left -= left >> 1 {
		low += left >> 1 & ((firstRow(rows[4*(low+left>>1):]) - wanted - 1) >> 63)
	}
	g.next = low
	return firstRow(rows[4*low:]) == wanted
}

// termRows has the rows of a term by their numbers in the table: its groups as they are mapped, or else collected ones.
type termRows struct {
	groups    []group
	collected rowSet
	size      int
}

func (t term) rows() (found termRows, err error) {
	var isMapped bool
	if found.groups, isMapped = t.appendGroups(nil); !isMapped {
		err = t.index.walk(t.spans, func(_ Record, row int) bool { found.collected.add(row); return true })
	}
	found.size = found.collected.count
	for _, group := range found.groups {
		found.size += len(group.rows) / 4
	}
	return found, err
}

func (t *termRows) has(row int) bool {
	for at := range t.groups {
		if group := &t.groups[at]; row < group.run.offset+group.run.rows {
			return group.has(row - group.run.offset)
		}
	}
	return t.collected.has(row)
}

func (t *termRows) all(yield func(row int) bool) {
	for _, group := range t.groups {
		for rows := group.rows; len(rows) > 0; rows = rows[4:] {
			if !yield(group.run.offset + firstRow(rows)) {
				return
			}
		}
	}
	t.collected.all(yield)
}

// intersection has the rows of several terms, the smallest first. Its user keeps the table alive.
type intersection []termRows

func intersect(terms []term) (intersection, error) {
	all := make(intersection, 0, len(terms))
	for _, term := range terms {
		rows, err := term.rows()
		if err != nil {
			return nil, err
		}
		if all = append(all, rows); rows.size == 0 {
			break
		}
	}
	slices.SortFunc(all, func(left, right termRows) int { return left.size - right.size })
	return all, nil
}

func (i intersection) has(row int) bool {
	for at := range i {
		if !i[at].has(row) {
			return false
		}
	}
	return true
}

// visit passes the live rows that all terms have to yield. There must be a term.
func (i intersection) visit(table *Table, yield visitor) {
	i[0].all(func(number int) bool {
		if !i[1:].has(number) {
			return true
		}
		part, row := table.locate(number)
		return part.marksOf(row)&dead != 0 || yield(part.first.next(row), number)
	})
}

// visit passes all matches to yield, in no particular order. Without terms, their numbers are zero.
func (q *query) visit(yield visitor) (err error) {
	switch len(q.terms) {
	case 0:
		q.table.All()(func(record Record) bool { return yield(record, 0) })
	case 1:
		err = q.terms[0].index.walk(q.terms[0].spans, yield)
	default:
		var all intersection
		if all, err = intersect(q.terms); err == nil {
			all.visit(q.table, yield)
		}
	}
	runtime.KeepAlive(q.table)
	return err
}

func (q *query) count() (count int, err error) {
	defer runtime.KeepAlive(q.table)
	if len(q.terms) == 0 {
		return q.table.Len(), nil
	} else if len(q.terms) == 1 {
		if groups, isMapped := q.terms[0].appendGroups(make([]group, 0, 8)); isMapped {
			for _, group := range groups {
				count += group.run.countAlive(group.rows)
			}
			return count, nil
		}
	}
	if err := q.visit(func(Record, int) bool { count++; return true }); err != nil {
		return 0, err
	}
	return count, nil
}
