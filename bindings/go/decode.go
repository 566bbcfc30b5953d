package hollowcast

import (
	"cmp"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"
)

// Decode copies the record into a struct, by the rules of [json.Unmarshal]. That takes microseconds.
//
// A [time.Time] or [time.Duration] gets what [Value.Time] or [Value.Duration] returns, if the field has such a logical
// type. A float can get NaN and the infinities, and a map can get a list with the logical type map(entries).
func (r Record) Decode(target any) error {
	var tree any = r.copy(func(v Value) any { return v })
	var fill filler
	if target != nil {
		tree, fill = prepare(tree, reflect.TypeOf(target))
	}
	text, err := json.Marshal(tree)
	if err == nil {
		err = json.Unmarshal(text, target)
	}
	if err == nil && fill != nil {
		fill(reflect.ValueOf(target))
	}
	return err
}

// filler sets the values that JSON cannot carry.
type filler func(target reflect.Value)

// prepare returns the part of a tree that encoding/json decodes into a type, and a filler for the rest, or nil.
// The tree is a [Value], or a map of trees.
func prepare(tree any, typ reflect.Type) (any, filler) {
	if typ.Kind() == reflect.Pointer {
		rest, fill := prepare(tree, typ.Elem())
		if fill == nil {
			return rest, nil
		}
		return rest, func(target reflect.Value) {
			if target.IsNil() {
				target.Set(reflect.New(typ.Elem()))
			}
			fill(target.Elem())
		}
	}
	value, _ := tree.(Value)
	decodesItself := reflect.PointerTo(typ).Implements(reflect.TypeFor[json.Unmarshaler]())
	if exact := value.exactly(typ, decodesItself); exact != nil {
		return nil, func(target reflect.Value) { target.Set(reflect.ValueOf(exact).Convert(typ)) }
	}
	var fillers []filler
	switch kind := typ.Kind(); {
	case decodesItself:
	case kind == reflect.Struct || kind == reflect.Map:
		if members := membersOf(tree, kind); members != nil {
			tree, fillers = members, prepareMembers(members, typ)
		}
	case (kind == reflect.Slice || kind == reflect.Array) && value.Len() > 0 && !value.IsNull() && !value.isMap("map"):
		elements := make([]any, value.Len())
		for at := range elements {
			var fill filler
			if elements[at], fill = prepare(value.At(at), typ.Elem()); fill != nil && (kind == reflect.Slice || at < typ.Len()) {
				fillers = append(fillers, func(target reflect.Value) { fill(target.Index(at)) })
			}
		}
		tree = elements
	}
	if fillers == nil {
		return tree, nil
	}
	return tree, func(target reflect.Value) {
		for _, fill := range fillers {
			fill(target)
		}
	}
}

// exactly returns a value that would not reach a type through JSON, or else nil.
func (v Value) exactly(typ reflect.Type, decodesItself bool) any {
	if v.IsNull() || v.kind() == kindList {
		return nil
	}
	switch label, _, _ := strings.Cut(v.typ.label, "("); {
	case typ == reflect.TypeFor[time.Time]() && (label == "timestamp" || label == "date"):
		return v.Time()
	case typ == reflect.TypeFor[time.Duration]() && (label == "duration" || label == "time"):
		return v.Duration()
	case v.kind() == kindFloat && !decodesItself && (typ.Kind() == reflect.Float32 || typ.Kind() == reflect.Float64):
		if _, isName := v.anyFloat().(string); isName {
			return v.Float()
		}
	}
	return nil
}

// membersOf returns what a tree has for a struct or a map, or nil if it is no object.
func membersOf(tree any, kind reflect.Kind) map[string]any {
	value, _ := tree.(Value)
	switch {
	case value.IsNull():
		members, _ := tree.(map[string]any)
		return members
	case value.isMap("map") || kind == reflect.Map && value.isMap("map(entries)"):
		return MapOf(value, Value.String, func(v Value) any { return v })
	default:
		return value.Record().copy(func(v Value) any { return v })
	}
}

func prepareMembers(members map[string]any, typ reflect.Type) (fillers []filler) {
	fields := fieldsInJSON(typ)
	for name, member := range members {
		var fill filler
		if typ.Kind() == reflect.Map {
			if members[name], fill = prepare(member, typ.Elem()); fill != nil {
				fillers = append(fillers, func(target reflect.Value) { fillEntry(target, name, fill) })
			}
			continue
		}
		at := slices.IndexFunc(fields, func(field reflect.StructField) bool { return field.Name == name })
		if at < 0 {
			at = slices.IndexFunc(fields, func(field reflect.StructField) bool { return strings.EqualFold(field.Name, name) })
		}
		if at < 0 {
			continue
		}
		if members[name], fill = prepare(member, fields[at].Type); fill != nil {
			fillers = append(fillers, func(target reflect.Value) {
				if field, err := target.FieldByIndexErr(fields[at].Index); err == nil {
					fill(field)
				}
			})
		}
	}
	return fillers
}

// fillEntry lets encoding/json convert the name to a key, as it has done for the entry.
func fillEntry(target reflect.Value, name string, fill filler) {
	keys := reflect.New(reflect.MapOf(target.Type().Key(), reflect.TypeFor[bool]()))
	quoted, _ := json.Marshal(name)
	_ = json.Unmarshal(fmt.Appendf(nil, "{%s:true}", quoted), keys.Interface())
	for _, key := range keys.Elem().MapKeys() {
		element := reflect.New(target.Type().Elem()).Elem()
		if decoded := target.MapIndex(key); decoded.IsValid() {
			element.Set(decoded)
		}
		fill(element)
		target.SetMapIndex(key, element)
	}
}

// fieldsInJSON returns the fields of a struct under their names in JSON. Those of embedded structs come last.
func fieldsInJSON(typ reflect.Type) (fields []reflect.StructField) {
	seen := map[reflect.Type]bool{}
	for open := []reflect.StructField{{Type: typ}}; len(open) > 0; open = open[1:] {
		outer := open[0]
		if outer.Type.Kind() != reflect.Struct || seen[outer.Type] {
			continue
		}
		seen[outer.Type] = true
		for at := range outer.Type.NumField() {
			field := outer.Type.Field(at)
			field.Index = append(slices.Clone(outer.Index), at)
			name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
			inner := field.Type
			if inner.Kind() == reflect.Pointer {
				inner = inner.Elem()
			}
			if field.Anonymous && name == "" && inner.Kind() == reflect.Struct {
				open = append(open, reflect.StructField{Type: inner, Index: field.Index})
			} else if field.IsExported() && field.Tag.Get("json") != "-" {
				field.Name = cmp.Or(name, field.Name)
				fields = append(fields, field)
			}
		}
	}
	return fields
}
