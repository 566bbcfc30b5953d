package producer

import (
	"reflect"
	"slices"
	"strings"

	"hollowcast/internal/jsonfields"
	"hollowcast/internal/lines"
	"hollowcast/internal/scalar"
)

// storedTypes has the lines that declare the schema of a dataset or of generated code.
type storedTypes struct {
	tables  map[string]string
	structs map[string][]lines.Line
	// unwritten has, for each struct, the fields that one of its Go structs lacks. Two of them may write the same struct.
	unwritten map[string]map[string]bool
}

// fieldID names a field of a Go struct. It has one stored type, however often the struct occurs in a record.
type fieldID struct {
	owner reflect.Type
	name  string
}

// storedField is the type of a stored field, or of the elements of its lists and maps. It is zero for a new field.
type storedField struct {
	typ, label string
	// isWrapper marks a struct with both fields of a type such as sql.NullString.
	isWrapper bool
}

func parseStored(text string) *storedTypes {
	s, current := &storedTypes{map[string]string{}, map[string][]lines.Line{}, map[string]map[string]bool{}}, ""
	for text := range strings.Lines(text) {
		switch line := lines.Line(strings.Fields(text)); line.Word(0) {
		case "table":
			s.tables[line.Word(1)] = line.Word(2)
		case "struct":
			current = line.Word(1)
		case "field":
			s.structs[current] = append(s.structs[current], line)
		}
	}
	return s
}

// match returns the stored types of the fields of a record, and of the structs within it.
func (s *storedTypes) match(record reflect.Type, table string) map[fieldID]storedField {
	m := matching{s, map[fieldID]storedField{}, map[fieldID]bool{}}
	m.structure(record, s.tables[table])
	return m.found
}

// withUnwritten adds a line for each field that the matched Go structs lack, so that the program counts it as lost.
func (s *storedTypes) withUnwritten(text string) string {
	var result strings.Builder
	var unwritten map[string]bool
	for text := range strings.Lines(text) {
		result.WriteString(text)
		if line := lines.Line(strings.Fields(text)); line.Word(0) == "struct" {
			unwritten = s.unwritten[line.Word(1)]
		} else if line.Word(0) == "field" && unwritten[line.Text(1)] {
			result.WriteString("unwritten " + line.Word(1) + "\n")
		}
	}
	return result.String()
}

func (s *storedTypes) line(structName, name string) lines.Line {
	if at := slices.IndexFunc(s.structs[structName], func(line lines.Line) bool { return line.Text(1) == name }); at >= 0 {
		return s.structs[structName][at]
	}
	return nil
}

// matching walks through Go types beside the stored ones.
type matching struct {
	*storedTypes
	found map[fieldID]storedField
	seen  map[fieldID]bool
}

// structure matches a Go struct with a stored struct.
func (m matching) structure(typ reflect.Type, name string) {
	if m.seen[fieldID{typ, name}] {
		return
	}
	if m.seen[fieldID{typ, name}] = true; m.unwritten[name] == nil {
		m.unwritten[name] = map[string]bool{}
	}
	written := map[string]bool{}
	m.group(typ, name, "", written)
	for _, line := range m.structs[name] {
		if !written[line.Text(1)] {
			m.unwritten[name][line.Text(1)] = true
		}
	}
}

// group matches a Go struct with those fields of a stored struct that have a prefix, and adds them to written.
func (m matching) group(typ reflect.Type, name, prefix string, written map[string]bool) {
	for _, field := range jsonfields.Visible(typ) {
		id, path, inner := fieldID{typ, field.Name}, prefix+field.Name, jsonfields.Pointee(field.Type)
		for _, line := range m.structs[name] {
			switch own := line.Text(1); {
			case own == path:
				m.found[id], written[own] = m.innermost(field.Type, line, 0), true
			case !strings.HasPrefix(own, path+"."):
			case inner.Kind() == reflect.Struct && (!jsonfields.IsMarshaler(inner) || isWriteOnly(inner)):
				m.found[id] = storedField{typ: "Struct", isWrapper: m.hasWrapper(inner, name, path+".")}
				m.group(inner, name, path+".", written)
			default:
				written[own] = true
			}
		}
	}
}

func (m matching) hasWrapper(typ reflect.Type, name, prefix string) bool {
	form := scalar.Of(typ)
	return form != nil && form.Content != nil && m.line(name, prefix+form.Content.Name) != nil &&
		(form.Valid.IsSkipped || m.line(name, prefix+form.Valid.Name) != nil)
}

func (m matching) innermost(typ reflect.Type, line lines.Line, depth int) storedField {
	outer, name, _ := strings.Cut(strings.TrimRight(strings.ReplaceAll(line.Word(2), "List(", ""), ")"), "(")
	found := storedField{outer, line.Text(4), m.hasWrapper(typ, name, "")}
	switch kind, form := typ.Kind(), scalar.Of(typ); {
	case outer != "Struct" || depth > deepest:
	case form != nil && form.Content != nil && !found.isWrapper:
		return m.innermost(form.Type, line, depth+1)
	case jsonfields.IsMarshaler(typ) && !isWriteOnly(typ):
	case kind == reflect.Pointer || kind == reflect.Slice || kind == reflect.Array:
		return m.innermost(typ.Elem(), line, depth+1)
	case kind == reflect.Map:
		return m.innermost(typ.Elem(), m.line(name, "value"), depth+1)
	case kind == reflect.Struct:
		m.structure(typ, name)
	}
	return found
}
