package producer

import (
	"cmp"
	"fmt"
	"net/netip"
	"net/url"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"

	"hollowcast"
	"hollowcast/internal/jsonfields"
	"hollowcast/internal/scalar"
)

// deepest is the number of levels that a record can have.
const deepest = 60

// table maps the Go type of records to a type of the dataset.
type table struct {
	name string
	// lines declare the type (docs/internals/agent.md).
	lines  string
	encode encoder
	key    []field
	// expected has the kinds of the columns if generated code declares the type.
	expected map[string]string
	structs  map[reflect.Type]*shape
	names    []string
	cycle    *cycle
	record   reflect.Type
	// unmarshaler is the struct with UnmarshalJSON whose fields are being declared, or nil.
	unmarshaler reflect.Type
	// storedFields is nil until a field depends on the stored types.
	storedFields map[fieldID]storedField
}

// shape tells how the values of a Go type are declared and written.
type shape struct {
	stored, label string
	isOptional    bool
	encode        encoder
}

// place is where a Go type occurs. column is spelled as for --column.
type place struct {
	column string
	depth  int
	id     fieldID
	tag
}

func (p place) within(suffix string) place { return place{p.column + suffix, p.depth + 1, p.id, p.tag} }

var (
	notInNames = regexp.MustCompile(`\[.*|^[^A-Za-z]+|[^A-Za-z0-9]`)
	builtIn    = regexp.MustCompile(`\.(Void|Bool|U?Int\d+|Float\d+|Text|Data|List|Any(Pointer|Struct|List)|Capability|Object)$`)
)

// capitalised turns a name of Go into one of a struct.
func capitalised(name string) string {
	name = cmp.Or(notInNames.ReplaceAllString(name, ""), "Value")
	return strings.ToUpper(name[:1]) + name[1:]
}

func word(text string) string {
	return cmp.Or(strings.NewReplacer(".", "%2E", "-", "%2D").Replace(url.PathEscape(text)), "-")
}

func newTable(record reflect.Type, c *cycle) (*table, error) {
	typ, own := jsonfields.Pointee(record), tag{}
	if typ.Kind() != reflect.Struct {
		return nil, invalid("records must be structs, not %v", record)
	}
	for at := range typ.NumField() {
		if field := typ.Field(at); field.Name == "_" && field.Tag != "" {
			own = tagOf(field)
		}
	}
	t := &table{name: cmp.Or(own.typeName, capitalised(typ.Name())), structs: map[reflect.Type]*shape{}, cycle: c, record: typ}
	t.expected, t.lines = c.expected.Columns(t.name), "table "+t.name+" "+t.name
	if len(t.expected) > 0 {
		t.storedFields = c.like.match(typ, t.name)
	}
	fields := fieldsOf(typ)
	key, err := keyOf(typ, fields, c.keys[typ])
	if err != nil {
		return nil, err
	}
	for _, field := range key {
		t.key, t.lines = append(t.key, field), t.lines+" "+word(field.Name)
	}
	if t.lines += "\n"; own.typeName+typ.Name() == "" {
		return nil, invalid("a struct without a name needs a field _ with the tag hollowcast:\"name=Type\"")
	} else if len(t.key) == 0 && !own.hasNoKey && len(t.expected) == 0 {
		return nil, invalid("%v needs a key: pass the option Key, give a field the tag hollowcast:\"key\", or a field _ hollowcast:\"nokey\"", typ)
	}
	root, err := t.structure(typ, fields, t.name, place{})
	if t.encode = required(readRecordBack(root.encode, typ)); len(t.expected) > 0 {
		t.lines = ""
	}
	return t, cmp.Or(err, t.refuseHiddenFields(fields))
}

// stored returns the type that a field already has, in generated code or else in the dataset.
func (t *table) stored(at place) (storedField, error) {
	if t.storedFields == nil {
		all, err := t.cycle.stored()
		if err != nil {
			return storedField{}, err
		}
		t.storedFields = all.match(t.record, t.name)
	}
	return t.storedFields[at.id], nil
}

// keys returns the encoder for keys of a Go type: structs with the fields of the key, or the values of its only field.
func (t *table) keys(typ reflect.Type) (encoder, error) {
	key, isStruct := slices.Clone(t.key), jsonfields.Pointee(typ).Kind() == reflect.Struct
	form := scalar.Of(jsonfields.Pointee(typ))
	isSingle := form != nil && jsonfields.Pointee(typ) != t.record
	if len(key) == 0 {
		return nil, invalid("no field of %s has the tag hollowcast:\"key\", so its records cannot be deleted; pass the option Key", t.name)
	}
	for at := range key {
		if len(key) == 1 && (!isStruct || jsonfields.Pointee(typ) == jsonfields.Pointee(key[at].Type) || isSingle) {
			key[at].Type, key[at].Index = jsonfields.Pointee(typ), nil
		} else if !isStruct {
			return nil, invalid("the key of %s has several fields; pass structs that have them, not %v", t.name, typ)
		} else {
			all := fieldsOf(jsonfields.Pointee(typ))
			found := slices.IndexFunc(all, func(own field) bool { return own.Name == key[at].Name })
			if found < 0 {
				return nil, invalid("%v lacks the field %s of the key of %s", typ, key[at].Name, t.name)
			}
			key[at].Type, key[at].Index = all[found].Type, all[found].Index
		}
	}
	_, err := t.declare(t.record, key, place{})
	return required(object(key)), err
}

// nested returns a free name for a struct within the records. Such names may differ from the stored ones.
func (t *table) nested(wanted string) string {
	name := t.name + "." + capitalised(wanted)
	for builtIn.MatchString(name) || slices.Contains(t.names, name) {
		name += "Value"
	}
	t.names = append(t.names, name)
	return name
}

func (t *table) structure(typ reflect.Type, fields []field, name string, at place) (shape, error) {
	if err := lost(typ, fields, name, at.column == "" && len(t.cycle.keys[typ]) == 0); err != nil {
		return shape{}, err
	}
	if t.unmarshaler == nil && jsonfields.ReadsJSON(typ) {
		t.unmarshaler = typ
		defer func() { t.unmarshaler = nil }()
	}
	// A field may lead back to this struct.
	t.structs[typ] = &shape{stored: "Struct(" + name + ")", encode: object(fields)}
	lines, err := t.declare(typ, fields, at)
	t.lines += "struct " + name + "\n" + lines
	return *t.structs[typ], err
}

// declare gives fields their encoders, and returns their lines.
func (t *table) declare(owner reflect.Type, fields []field, parent place) (lines string, err error) {
	for at, field := range fields {
		own := place{strings.TrimPrefix(parent.column+"."+field.Name, "."), 0, fieldID{owner, field.Name}, field.tag}
		value, err := t.shape(field.Type, own)
		if err != nil {
			return "", err
		}
		if kind := jsonfields.Pointee(field.Type).Kind(); field.IsQuoted && !jsonfields.IsMarshaler(jsonfields.Pointee(field.Type)) && (kind <= reflect.Float64 || kind == reflect.String) {
			value = shape{stored: "Text", encode: quoted(value.encode)}
		}
		if field.isKey && field.Type.Kind() == reflect.Interface && field.label != "json" {
			return "", invalid("%s.%s is an interface, so a lookup of the key would need its JSON text; "+
				`give it a concrete type, or accept that with the tag hollowcast:"key,json"`, t.name, own.column)
		}
		value.isOptional = value.isOptional || field.MayLack
		fields[at].encode, lines = value.encode, lines+value.line(field.Name, field.tag)
	}
	return lines, nil
}

func (s shape) line(name string, of tag) string {
	presence, collection := "required", "-"
	if s.isOptional {
		presence = "optional"
	}
	if of.isSet {
		collection = "set"
	}
	if s.label == "map" {
		of.references = "" // It describes the values.
	}
	return fmt.Sprintln("field", word(name), s.stored, presence, word(s.label), collection, word(of.references))
}

func (t *table) shape(typ reflect.Type, at place) (shape, error) {
	text := func(label string, encode encoder) (shape, error) {
		return shape{stored: "Text", label: cmp.Or(at.label, label), encode: encode}, nil
	}
	switch kind := typ.Kind(); {
	case at.depth > deepest/2:
		return shape{}, invalid("%s has the type %v, which contains itself; put a struct in between", t.name, typ)
	case kind == reflect.Pointer:
		inner, err := t.shape(typ.Elem(), at.within(""))
		return shape{inner.stored, inner.label, true, nullable(indirect(checked(inner.encode, innerNull)))}, err
	case typ == reflect.TypeFor[time.Time]():
		label := cmp.Or(t.expected[at.column], at.label, "timestamp(ns,utc)")
		if at.isKey && isWithoutZone(label) {
			return text("timestamp(ns,utc)", checked(moment(label), zonedKey))
		}
		return text("timestamp(ns,utc)", moment(label))
	case typ == reflect.TypeFor[time.Duration]():
		label := cmp.Or(t.expected[at.column], at.label, "duration(ns)")
		if strings.HasPrefix(label, "time(") {
			return text(label, clock)
		} else if t.expected[at.column] != "" && !strings.HasPrefix(label, "duration(") {
			return shape{}, invalid("%s.%s is a time.Duration, but the generated code has %s, which has no unit; give the field that type", t.name, at.column, label)
		}
		return shape{stored: "Int64", label: label, encode: duration(label)}, nil
	case typ == reflect.TypeFor[hollowcast.Decimal]():
		return text("decimal", decimal)
	case typ == reflect.TypeFor[hollowcast.UUID]():
		return text("uuid", marshalText)
	case typ == reflect.TypeFor[netip.Addr]():
		return text("ip", checked(address, mappedAddress))
	case typ == reflect.TypeFor[netip.Prefix]():
		return text("network", address)
	case scalar.IsBareUUID(typ) && (at.label == "uuid" || at.label == "" && at.isKey && at.id.owner == t.record):
		return text("uuid", bareUUID)
	case kind == reflect.String && at.label == "uuid" && !jsonfields.IsMarshaler(typ):
		return text("uuid", checked(plain[kind].encode, respelledUUID))
	}
	if single, err := t.scalarShape(typ, at); err != nil || single.encode != nil {
		if err == nil && (jsonfields.WritesJSON(typ) || jsonfields.IsMarshaler(typ) && scalar.Of(typ).Content != nil) {
			err = t.refuseHiddenValue(typ, at)
		}
		return single, err
	}
	// What a mask writes cannot be read back, so an included value is stored without it. A lookup of a key would call it.
	isMasked := isWriteOnly(typ) && at.label == "" && !at.isText && !at.isKey
	if isMasked || writesText(typ, at) && jsonfields.WritesJSON(typ) {
		if err := t.refuseHiddenValue(typ, at); err != nil {
			return shape{}, err
		}
	}
	switch kind := typ.Kind(); {
	case isMasked && (t.includes(typ, at) || kind == reflect.Bool):
	case writesText(typ, at):
		return text("", readBack(marshalText, typ, at, false))
	case kind == reflect.Interface || jsonfields.IsMarshaler(typ) || at.label == "json":
		return text("json", readBack(marshalJSON, typ, at, true))
	}
	switch kind := typ.Kind(); {
	case kind == reflect.Slice && typ.Elem().Kind() == reflect.Uint8 && !jsonfields.IsMarshaler(typ.Elem()):
		return shape{stored: "Data", label: at.label, encode: nullable(data)}, nil
	case kind == reflect.Slice || kind == reflect.Array:
		element, err := t.shape(typ.Elem(), at.within("[]"))
		return shape{stored: "List(" + element.stored + ")", label: element.label, encode: nullable(list(element.encode))}, err
	case kind == reflect.Map && keyText(typ.Key()) != nil:
		if isWriteOnly(typ.Key()) {
			if err := t.refuseHiddenValue(typ.Key(), at); err != nil {
				return shape{}, err
			}
		}
		name := t.nested(at.column[strings.LastIndexByte(at.column, '.')+1:] + "Entry")
		value, err := t.shape(typ.Elem(), at.within("[].value"))
		t.lines += "struct " + name + "\nfield key Text optional\n" + value.line("value", tag{references: at.references})
		return shape{stored: "List(Struct(" + name + "))", label: "map", encode: nullable(entries(typ, mapKeys(typ.Key(), at), value.encode))}, err
	case t.structs[typ] != nil:
		return *t.structs[typ], nil
	case kind == reflect.Struct && !jsonfields.HidesAll(typ):
		return t.structure(typ, fieldsOf(typ), t.nested(typ.Name()), at)
	case plain[kind].encode != nil && strings.HasPrefix(t.expected[at.column], "duration(") && at.label != t.expected[at.column]:
		return shape{}, invalid("%s.%s is a %v, but the generated code has %s; use a time.Duration, or state that unit in the tag hollowcast", t.name, at.column, typ, t.expected[at.column])
	case plain[kind].encode != nil && jsonfields.ReadsItself(typ):
		return shape{stored: plain[kind].stored, label: at.label, encode: readBack(plain[kind].encode, typ, at, false)}, nil
	case plain[kind].encode != nil:
		return shape{stored: plain[kind].stored, label: at.label, encode: plain[kind].encode}, nil
	default:
		return shape{}, invalid("%s.%s has the type %v, which cannot be stored; give that type MarshalText and UnmarshalText, or the field the tag json:\"-\"", t.name, at.column, typ)
	}
}
