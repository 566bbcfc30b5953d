package hollowcast

import (
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"hollowcast/internal/lines"
)

// viewReader turns the lines of a view into a state.
type viewReader struct {
	state *State
	// before is the state whose mappings and schema are used again; nil at the start.
	before *State
	// folder is the state directory, if the reader sees it at another path than the agent.
	folder  string
	used    *usage
	fields  *fieldWatch
	files   []*mapping
	table   *Table
	index   *Index
	run     *run
	folding []byte
	// indexes has those that the program has declared, and references the others by their numbers.
	indexes    []declaredIndex
	references map[string]*Index
}

// declaredIndex is an index with the numbers in its line `via`.
type declaredIndex struct {
	*Index
	numbers []string
}

// read reads a view without its last line.
func (v *viewReader) read(view []lines.Line) (state *State, err error) {
	// A view that breaks the specification indexes beyond a slice.
	defer func() {
		if problem := recover(); problem != nil {
			state, err = nil, fmt.Errorf("the view is malformed: %v", problem)
		}
	}()
	first := view[0]
	v.references = map[string]*Index{}
	v.state = &State{
		version: first.Number(1), dataset: first.Word(2), content: first.Word(3),
		tags: map[string]string{}, tables: map[string]*Table{}, indexes: map[string]*Index{}, files: map[string]*mapping{},
		intervals: map[string]*Intervals{},
	}
	if at := slices.IndexFunc(view, func(line lines.Line) bool { return line[0] == "unfilled" }); at >= 0 {
		v.state.unfilled = texts(view[at].From(1))
	}
	for _, line := range view[1:] {
		switch line[0] {
		case "folder":
			if v.folder == "" {
				v.folder = line.Text(1)
			}
		case "file":
			err = v.file(line.Text(1), int(line.Number(2)))
		case "tag":
			v.state.tags[line.Text(1)] = line.Text(2)
		case "reads-unfilled":
			v.state.readsUnfilled = texts(line.From(2))
		case "folding":
			v.folding = v.bytes(line.Word(1))[:8*line.Number(2)]
		case "schema":
			if v.before != nil && v.before.schema.hash == line.Word(1) && slices.Equal(v.before.unfilled, v.state.unfilled) {
				v.state.schema = v.before.schema
			} else {
				v.state.schema, err = parseSchema(line.Word(1), view, setOf(v.state.unfilled), v.fields)
			}
		default:
			v.tableLine(line)
		}
		if err != nil {
			return nil, err
		}
	}
	for _, index := range v.indexes {
		v.finishIndex(index)
	}
	for _, line := range view {
		if line[0] == "tracks" {
			added := tracking{line.Text(1), line.Word(2), v.referencesOf(line.From(3))}
			v.state.tracked = append(v.state.tracked, added)
		}
	}
	return v.state, nil
}

// finishIndex gives an index to the table whose records it finds. That may come later in the view than its runs.
func (v *viewReader) finishIndex(index declaredIndex) {
	index.via = v.referencesOf(index.numbers)
	owner := index.table
	for _, reference := range index.via {
		owner = reference.table
	}
	if v.state.indexes[index.name] != nil {
		owner.indexes[index.name] = index.Index
	}
	for _, name := range index.names {
		stored, isInList := owner.layout.typeOf(name, v.state.tables)
		index.mayRepeat = index.mayRepeat || stored == nil || isInList || index.hasWords
	}
}

func (v *viewReader) referencesOf(numbers []string) (found []*Index) {
	for _, number := range numbers {
		if v.references[number] == nil {
			panic("it lacks the reference index " + number)
		}
		found = append(found, v.references[number])
	}
	return found
}

func (v *viewReader) file(name string, length int) (err error) {
	path, file := filepath.Join(v.folder, name), v.state.files[name]
	if file == nil && v.before != nil {
		file = v.before.files[name]
	}
	if file == nil || !file.isAt(path) {
		file, err = mapFile(path, name, length, v.used)
	}
	v.files, v.state.files[name] = append(v.files, file), file
	return err
}

func (v *viewReader) tableLine(line lines.Line) {
	switch line[0] {
	case "table":
		v.beginTable(line)
	case "fingerprint":
		v.table.fingerprint = line.Text(1)
	case "range":
		v.table.rangeIndex, v.table.rangeCount = int(line.Number(1)), int(line.Number(2))
	case "shard", "packed":
		shard := v.part(line, 2)
		if line[0] == "packed" {
			shard.pack()
			v.state.hasPackedRows = true
		}
		shard.populated, shard.constant = v.bytes(line.Word(6)), line.Number(8)
		shard.pilots = v.bytes(line.Word(7))[:(shard.count+2)/3]
		v.addPart(shard)
		v.table.shards++
	case "changes":
		v.addPart(v.part(line, 1))
	case "level":
		v.table.levels = append(v.table.levels, level{v.bytes(line.Word(1))[:8*line.Number(2)], v.parts(line.From(3))})
	case "index":
		v.beginIndex(line)
	case "via":
		v.indexes[len(v.indexes)-1].numbers = line.From(1)
	case exclusiveStart:
		v.state.intervals[v.index.name].excludesStart = true
	case "on":
		field := v.state.schema.valueType(line.Word(2), line.Text(3), "")
		if line.Word(4) == "folded" {
			field.folding = v.folding
		}
		v.index.fields, v.index.names = append(v.index.fields, field), append(v.index.names, line.Text(1))
		v.index.hasWords = line.Word(5) == "words"
		for at := range line.From(6) {
			v.index.separators = append(v.index.separators, rune(line.Number(6+at)))
		}
	case "run":
		v.beginRun(line, line.From(4))
	case "cells":
		v.beginRun(line, line.From(6))
		v.run.rowBits, v.run.field = uint8(line.Number(4)), v.table.layout.slots[line.Number(5)]
	case "guide":
		v.run.guide, v.run.shared = v.bytes(line.Word(1)), v.run.key(7)[:line.Number(2)]
	case "links":
		v.run.links = v.bytes(line.Word(1))[:8*v.run.buckets]
	}
}

func (v *viewReader) addPart(added part) {
	v.table.parts, v.table.firstRows = append(v.table.parts, added), append(v.table.firstRows, v.table.rows)
	v.table.rows += added.count
}

func (v *viewReader) beginIndex(line lines.Line) {
	name := line.Text(1)
	v.index = &Index{name: name, table: v.table, isSorted: line.Word(2) == "sorted"}
	switch line.Word(2) {
	case "reference":
		v.index.target, v.references[name] = line.Text(3), v.index
		return
	case "interval":
		added := &Intervals{index: *v.index, excludesEnd: line.Word(3) == "exclusive", filter: new(intervalFilter)}
		v.index, v.state.intervals[name], v.table.intervals[name] = &added.index, added, added
	default:
		v.state.indexes[name] = v.index
	}
	v.indexes = append(v.indexes, declaredIndex{Index: v.index})
}

func (v *viewReader) beginRun(line lines.Line, parts []string) {
	added := run{groups: v.bytes(line.Word(1)), starts: v.bytes(line.Word(2)), buckets: int(line.Number(3)), parts: v.parts(parts)}
	for _, part := range added.parts {
		added.firstRows = append(added.firstRows, added.rows)
		added.rows += part.count
		added.hasMarks = added.hasMarks || part.marks != nil
	}
	if len(parts) > 0 {
		added.offset = v.table.firstRows[lines.Line(parts).Number(0)]
	}
	v.index.runs = append(v.index.runs, added)
	v.run = &v.index.runs[len(v.index.runs)-1]
}

func (v *viewReader) beginTable(line lines.Line) {
	table := &Table{
		name: line.Text(1), layout: v.state.schema.layouts[line.Text(2)],
		count: int(line.Number(3)), seed: line.Number(4), rangeCount: 1, files: v.state.files,
		indexes: map[string]*Index{}, intervals: map[string]*Intervals{},
	}
	for _, word := range line.From(5) {
		path := table.layout.path(word)
		table.key = append(table.key, path)
		table.hasSpellings = table.hasSpellings || path[len(path)-1].typ.hasSpellings()
	}
	if key := table.key; len(key) == 1 && key[0][0].typ.isWideInteger() && key[0][0].conditions == nil {
		table.integerKey = key[0][0]
	} else if len(key) == 1 && key[0][0].typ.kind == kindText {
		table.textKey = key[0][0]
	}
	table.keyPointers = pointersOf(table.key)
	v.table, v.state.tables[table.name] = table, table
}

func (v *viewReader) part(line lines.Line, markWidth int) part {
	file, at := v.place(line.Word(1))
	first := Record{file, v.table.layout, at, shape{uint16(line.Number(3)), uint16(line.Number(4))}}
	return part{first: first, count: int(line.Number(2)), marks: v.bytes(line.Word(5)), markWidth: markWidth}
}

func (v *viewReader) parts(numbers []string) []*part {
	var parts []*part
	for _, word := range numbers {
		number, _ := strconv.Atoi(word)
		parts = append(parts, &v.table.parts[number])
	}
	return parts
}

func (v *viewReader) place(word string) (*mapping, int) {
	file, offset, _ := strings.Cut(word, "@")
	numbers := lines.Line{file, offset}
	return v.files[numbers.Number(0)], int(numbers.Number(1))
}

// bytes returns the rest of a file from a place on, or nil for an absent place.
func (v *viewReader) bytes(word string) []byte {
	if word == lines.Absent {
		return nil
	}
	file, at := v.place(word)
	return file.bytes[at:]
}
