package hollowcast

// rowSet has numbers of rows. Its size follows their count and not that of the table, and it is several times as fast
// as a map. The zero value is empty.
type rowSet struct {
	// cells is a hash table with each row plus one. It is at most half full, and its length is a power of two.
	cells []uint32
	count int
}

// cell returns the cell that has a row, or else the empty one that would take it.
func (s *rowSet) cell(row int) *uint32 {
	at := int(uint64(row) * 0x9E3779B97F4A7C15 >> 32)
	for ; ; at++ {
		if cell := &s.cells[at&(len(s.cells)-1)]; *cell == 0 || *cell == uint32(row)+1 {
			return cell
		}
	}
}

func (s *rowSet) has(row int) bool { return s.count > 0 && *s.cell(row) != 0 }

// add tells whether the row is new.
func (s *rowSet) add(row int) bool {
	if 2*s.count >= len(s.cells) {
		s.grow()
	}
	cell := s.cell(row)
	if *cell != 0 {
		return false
	}
	*cell = uint32(row) + 1
	s.count++
	return true
}

func (s *rowSet) grow() {
	old := *s
	s.cells = make([]uint32, max(4*len(old.cells), 32))
	for row := range old.all {
		*s.cell(row) = uint32(row) + 1
	}
}

// all iterates over the rows in no particular order.
func (s *rowSet) all(yield func(row int) bool) {
	for _, cell := range s.cells {
		if cell != 0 && !yield(int(cell-1)) {
			return
		}
	}
}
