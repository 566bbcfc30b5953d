package hollowcast

import (
	"encoding/hex"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"hollowcast/internal/lines"
)

type kind uint8

const (
	// kindUnknown is a type of a later release, whose values are null.
	kindUnknown kind = iota
	kindVoid
	kindBool
	kindInt
	kindUint
	kindFloat
	kindEnum
	kindText
	kindData
	kindList
	kindStruct
)

// valueType is the type of a field or of the elements of a list.
type valueType struct {
	kind kind
	// width is the number of bits of a value that is no pointer.
	width      int
	name       string
	label      string
	references string
	// place names the field, or its elements, for messages.
	place string
	// collection is "set", or "map=" and the path from an element to its key, or "".
	collection string
	element    *valueType
	layout     *layout
	enumerants []string
	// folding has the pairs of code points for a field of an index that ignores letter case.
	folding []byte
}

var plainTypes = map[string]valueType{
	"Void": {kind: kindVoid}, "Bool": {kind: kindBool, width: 1}, "Text": {kind: kindText}, "Data": {kind: kindData},
	"Int8": {kind: kindInt, width: 8}, "Int16": {kind: kindInt, width: 16},
	"Int32": {kind: kindInt, width: 32}, "Int64": {kind: kindInt, width: 64},
	"UInt8": {kind: kindUint, width: 8}, "UInt16": {kind: kindUint, width: 16},
	"UInt32": {kind: kindUint, width: 32}, "UInt64": {kind: kindUint, width: 64},
	"Float32": {kind: kindFloat, width: 32}, "Float64": {kind: kindFloat, width: 64},
}

func (t *valueType) isPointer() bool { return t.kind >= kindText }

func (t *valueType) isWideInteger() bool {
	return (t.kind == kindInt || t.kind == kindUint) && t.width >= 32
}

// isSpelled tells whether a text names the stored type, the logical type with or without its arguments, or both.
func (t *valueType) isSpelled(text string) bool {
	lists := strings.Count(t.name, "List(")
	bare, _, _ := strings.Cut(t.label, "(")
	spellings := []string{t.name}
	for _, label := range []string{t.label, bare, strings.Replace(t.label, ",0)", ")", 1)} {
		if label != "" {
			spellings = append(spellings, label, t.name+label, strings.Repeat("List(", lists)+label+strings.Repeat(")", lists))
		}
	}
	text = strings.NewReplacer("?", "", " ", "").Replace(text)
	return slices.ContainsFunc(spellings, func(spelling string) bool { return strings.EqualFold(spelling, text) })
}

// layout tells where the fields of a struct lie.
type layout struct {
	slots  []*slot
	byName map[string]*slot
	// plans has a []*plan, with one for each Go type that records were decoded into.
	plans atomic.Value
	// name is that of the struct. In the layout of a group, prefix has the names of the groups, each with a point.
	name, prefix string
	watch        *fieldWatch
}

// slot is a field of a struct.
type slot struct {
	owner *layout
	// steps are the names of the groups around the field, and its own.
	steps []string
	typ   *valueType
	// offset counts bits, or pointers for a pointer.
	offset      int
	defaultBits uint64
	// defaultMessage has the value of a null pointer at its root.
	defaultMessage *mapping
	conditions     []condition
	// hidesNull is set for an unfilled number, bool or enum that cannot be null. Its default then stands for null.
	hidesNull bool
	// name is the steps, joined by points.
	name string
	// onRead is called by noteRead. It is cheap after the first call.
	onRead func()
}

// condition is the value that a discriminant has if a member of a union is present.
type condition struct {
	offset int
	value  uint64
}

// schema is shared by states for as long as its hash and the unfilled fields stay the same.
type schema struct {
	hash    string
	layouts map[string]*layout
	enums   map[string][]string
}

func parseSchema(hash string, view []lines.Line, unfilled map[string]bool, watch *fieldWatch) (*schema, error) {
	parsed := &schema{hash, map[string]*layout{}, map[string][]string{}}
	var current *layout
	for _, line := range view {
		switch line[0] {
		case "enum":
			for _, name := range line.From(2) {
				parsed.enums[line.Text(1)] = append(parsed.enums[line.Text(1)], lines.Decode(name))
			}
		case "struct":
			current = parsed.layout(line.Text(1))
			current.name, current.watch = line.Text(1), watch
		case "field":
			field, err := parsed.slot(current, line)
			if err != nil {
				return nil, fmt.Errorf("cannot read the line %q: %w", line, err)
			}
			current.slots = append(current.slots, field)
			field.name = strings.Join(field.steps, ".")
			for typ, place := field.typ, current.name+"."+field.name; typ != nil; typ, place = typ.element, place+"[]" {
				typ.place = place
			}
			field.onRead = watch.watch(current.name, field.name)
			current.byName[field.name] = field
			field.hidesNull = unfilled[current.name+"."+field.name] && !field.typ.isPointer() && field.conditions == nil
		}
	}
	return parsed, nil
}

// layout returns the struct of a name, whose fields may follow later.
func (s *schema) layout(name string) *layout {
	if s.layouts[name] == nil {
		s.layouts[name] = &layout{byName: map[string]*slot{}}
	}
	return s.layouts[name]
}

func (s *schema) slot(owner *layout, line lines.Line) (*slot, error) {
	field := &slot{owner: owner, typ: s.valueType(line.Word(2), line.Text(8), line.Text(6))}
	field.typ.collection = line.Text(7)
	for step := range strings.SplitSeq(line.Word(1), ".") {
		field.steps = append(field.steps, lines.Decode(step))
	}
	field.offset = int(line.Number(3))
	if !field.typ.isPointer() {
		field.offset *= field.typ.width
		field.defaultBits = line.Number(4)
	} else if line.Word(4) != lines.Absent {
		message, err := hex.DecodeString(line.Word(4))
		if err != nil {
			return nil, err
		}
		field.defaultMessage = &mapping{bytes: message}
	}
	for text := range strings.FieldsFuncSeq(line.Text(5), func(letter rune) bool { return letter == ',' }) {
		var needed condition
		if _, err := fmt.Sscanf(text, "%d=%d", &needed.offset, &needed.value); err != nil {
			return nil, err
		}
		needed.offset *= 8
		field.conditions = append(field.conditions, needed)
	}
	return field, nil
}

func (s *schema) valueType(word, label, references string) *valueType {
	outer, inner, _ := strings.Cut(word, "(")
	inner = strings.TrimSuffix(inner, ")")
	parsed := plainTypes[outer]
	parsed.name, parsed.label, parsed.references = word, label, references
	switch outer {
	case "List":
		parsed.kind, parsed.element = kindList, s.valueType(inner, label, references)
		parsed.name = "List(" + parsed.element.name + ")"
	case "Struct":
		parsed.kind, parsed.layout, parsed.name = kindStruct, s.layout(inner), inner
	case "Enum":
		parsed.kind, parsed.width, parsed.enumerants, parsed.name = kindEnum, 16, s.enums[inner], inner
	}
	return &parsed
}

// path returns the fields along a path such as 3/0.
func (l *layout) path(word string) []*slot {
	var found []*slot
	for text := range strings.SplitSeq(word, "/") {
		number, _ := strconv.Atoi(text)
		found = append(found, l.slots[number])
		l = l.slots[number].typ.layout
	}
	return found
}

// typeOf returns the type of the values at a dotted name, or nil, and tells whether the name leads through a list.
// It may also lead through references to these tables.
func (l *layout) typeOf(name string, tables map[string]*Table) (found *valueType, isInList bool) {
	for _, field := range l.slots {
		inner := field.typ
		for inner.element != nil {
			inner = inner.element
		}
		if name == field.name {
			found, isInList = inner, false
		} else if rest, ok := strings.CutPrefix(name, field.name+"."); ok {
			if inner.layout != nil {
				found, isInList = inner.layout.typeOf(rest, tables)
			}
			if target := tables[inner.references]; found == nil && target != nil {
				found, isInList = target.layout.typeOf(rest, tables)
			}
		}
		if found != nil {
			return found, isInList || inner != field.typ
		}
	}
	return nil, false
}

// named returns the fields along a dotted name, or nil.
func (l *layout) named(name string) []*slot {
	if field := l.byName[name]; field != nil {
		return []*slot{field}
	}
	for at, letter := range name {
		if outer := l.byName[name[:at]]; letter == '.' && outer != nil && outer.typ.kind == kindStruct {
			if rest := outer.typ.layout.named(name[at+1:]); rest != nil {
				return append([]*slot{outer}, rest...)
			}
		}
	}
	return nil
}
