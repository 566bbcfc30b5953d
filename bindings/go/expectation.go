package hollowcast

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"hollowcast/internal/lines"
)

// Expectation has the types that the code of `hollowcast generate` reads.
type Expectation struct {
	text    string
	tables  []lines.Line
	structs map[string][]lines.Line
}

// Expect reads the text that the generator has written.
func Expect(text string) *Expectation {
	expected, current := &Expectation{text: text, structs: map[string][]lines.Line{}}, ""
	for text := range strings.Lines(text) {
		switch line := lines.Line(strings.Fields(text)); line.Word(0) {
		case "table":
			expected.tables = append(expected.tables, line)
		case "struct":
			current = line.Word(1)
		case "field":
			expected.structs[current] = append(expected.structs[current], line)
		}
	}
	return expected
}

// String returns the text that [Expect] has read.
func (e *Expectation) String() string { return e.text }

// Fields returns a handle for each field of a struct.
func (e *Expectation) Fields(structName string) []*Field {
	var fields []*Field
	for _, line := range e.structs[structName] {
		fields = append(fields, NewField(line.Text(1)))
	}
	return fields
}

// Columns returns the columns of a type with their kinds, as --column of `hollowcast publish` spells both.
func (e *Expectation) Columns(typeName string) map[string]string {
	columns := map[string]string{}
	for _, line := range e.tables {
		if line.Word(1) == typeName {
			e.addColumns(columns, "", line.Word(2), nil)
		}
	}
	return columns
}

func (e *Expectation) addColumns(columns map[string]string, prefix, structName string, outer []string) {
	if slices.Contains(outer, structName) {
		return
	}
	for _, line := range e.structs[structName] {
		column := prefix + line.Text(1) + strings.Repeat("[]", strings.Count(line.Word(2), "List("))
		stored := strings.TrimRight(strings.ReplaceAll(line.Word(2), "List(", ""), ")")
		if inner, ok := strings.CutPrefix(stored, "Struct("); ok {
			if line.Text(4) == "map" {
				columns[strings.TrimSuffix(column, "[]")] = "map"
			}
			e.addColumns(columns, column+".", inner, append(outer, structName))
		} else if plainTypes[stored].kind > kindVoid {
			columns[column] = cmp.Or(line.Text(4), stored)
		}
	}
}

// Check is a test for [Accept]. It refuses a version that drops, renames or changes a field.
func (e *Expectation) Check(old, next *State) error {
	found, err := e.compare(next)
	if err != nil || old == nil {
		return err
	}
	before, _ := e.compare(old)
	for _, name := range slices.Sorted(maps.Keys(found.has)) {
		if before.has[name] && !found.has[name] {
			return fmt.Errorf("the field %s is missing", name)
		}
	}
	return nil
}

// comparison walks through the structs of a version beside the expected ones.
type comparison struct {
	*Expectation
	// has tells for each expected field whether the version has it.
	has  map[string]bool
	seen map[pairing]bool
}

type pairing struct {
	expected string
	found    *layout
}

func (e *Expectation) compare(state *State) (comparison, error) {
	c := comparison{e, map[string]bool{}, map[pairing]bool{}}
	for _, line := range e.tables {
		table := state.Table(line.Word(1))
		if table == nil {
			return c, fmt.Errorf("it has no type %s", line.Word(1))
		}
		key, expected := table.keyNames(), texts(line.From(3))
		if !slices.Equal(key, expected) {
			return c, fmt.Errorf("the key of %s is %q, but the program expects %q", table.name, key, expected)
		}
		if err := c.structure(line.Word(2), table.layout, true); err != nil {
			return c, err
		}
	}
	return c, nil
}

func (c comparison) structure(name string, found *layout, isRecord bool) error {
	if c.seen[pairing{name, found}] {
		return nil
	}
	c.seen[pairing{name, found}] = true
	known, missing := 0, ""
	for _, line := range c.structs[name] {
		place, field := name+"."+line.Text(1), found.byName[line.Text(1)]
		// A field that was unfilled when the code was generated counts only if its accessor is called.
		if line.Word(7) != "unfilled" {
			found.watch.name(found.name, line.Text(1), "exact")
		}
		if isRecord && line.Word(3) != "optional" && line.Word(7) != "unfilled" {
			found.noteNeed(line.Text(1), needsPresence)
		}
		if c.has[place] = field != nil; field != nil {
			known++
			if err := c.field(place, line, field); err != nil {
				return err
			}
		} else if missing = cmp.Or(missing, place); line.Word(3) != "optional" {
			return fmt.Errorf("the field %s is missing", place)
		}
	}
	// An earlier version lacks fields too, but has no others in their place.
	if missing != "" && known < len(found.slots) {
		return fmt.Errorf("the field %s is missing", missing)
	}
	return nil
}

func (c comparison) field(place string, line lines.Line, field *slot) error {
	differs := func(found, expected string) error {
		return fmt.Errorf("%s is %s, but the program expects %s", place, found, expected)
	}
	typ, word := field.typ, line.Word(2)
	for ; typ.kind == kindList && strings.HasPrefix(word, "List("); typ = typ.element {
		word = word[len("List(") : len(word)-1]
	}
	// The names of structs and enums do not count.
	outer, inner, _ := strings.Cut(strings.TrimSuffix(word, ")"), "(")
	collection := field.typ.collection
	if strings.HasPrefix(collection, "map=") {
		collection = "map=" + nameOf(field.typ.keyOfEntries())
	}
	switch {
	case outer != cmp.Or(map[kind]string{kindStruct: "Struct", kindEnum: "Enum"}[typ.kind], typ.name):
		return differs(field.typ.name, line.Word(2))
	case line.Word(3) != "optional" && field.conditions != nil:
		return differs("optional", "a value in each record")
	case line.Text(4) != "" && !labelFits(typ.label, line.Text(4)):
		return differs(cmp.Or(typ.label, field.typ.name), line.Text(4))
	case line.Text(5) != "" && collection != line.Text(5):
		return differs(cmp.Or(collection, "a plain list"), line.Text(5))
	case line.Text(6) != "" && typ.references != line.Text(6):
		return differs("a reference to "+cmp.Or(typ.references, "nothing"), "one to "+line.Text(6))
	case typ.kind == kindStruct:
		return c.structure(inner, typ.layout, false)
	}
	return nil
}

// labelFits tells whether the values of a label have the Go type of the expected one. Units and precisions do not count.
func labelFits(found, expected string) bool {
	name, arguments, _ := strings.Cut(strings.TrimSuffix(found, ")"), "(")
	expectedName, expectedArguments, _ := strings.Cut(strings.TrimSuffix(expected, ")"), "(")
	switch {
	case name != expectedName:
		return false
	case name == "int" || name == "uint" || name == "float":
		bits, _ := strconv.Atoi(arguments)
		most, _ := strconv.Atoi(expectedArguments)
		return bits <= most
	case name == "timestamp":
		return strings.Contains(arguments, ",") == strings.Contains(expectedArguments, ",")
	default:
		return arguments != "utf8" && arguments != "text" && arguments != "entries"
	}
}

// keyNames returns the dotted names of the fields of the key.
func (t *Table) keyNames() (names []string) {
	for _, path := range t.key {
		names = append(names, nameOf(path))
	}
	return names
}

// nameOf returns the dotted name of a path.
func nameOf(path []*slot) string {
	var steps []string
	for _, field := range path {
		steps = append(steps, field.steps...)
	}
	return strings.Join(steps, ".")
}
