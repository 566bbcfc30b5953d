package hollowcast

import (
	"cmp"
	"encoding"
	"encoding/json"
	"reflect"
	"strconv"

	"hollowcast/internal/jsonfields"
	"hollowcast/internal/scalar"
)

// Decode copies the record into a struct or map, by the rules of [json.Unmarshal]. A null field leaves its target as it is.
//
// A [time.Time] or [time.Duration] gets what [Value.Time] or [Value.Duration] returns, if the field has such a logical
// type. A float can get NaN and the infinities, and a map can get a list with the logical type map(entries). Types such
// as sql.NullString, those of pgx, UUIDs and decimals are read as the producer writes them.
func (r Record) Decode(target any) error {
	pointer := reflect.ValueOf(target)
	if pointer.Kind() != reflect.Pointer || pointer.IsNil() || r.layout == nil {
		return json.Unmarshal([]byte("null"), target)
	}
	if r.isPacked() {
		buffer := rowBuffers.Get().(*RowBuffer)
		defer buffer.release()
		r = r.Unpack(buffer)
	}
	value := pointer.Elem()
	plan := r.layout.planFor(value.Type())
	return plan.decode(r.asValue(&plan.stored), value)
}

// decoder copies a value that is not null into an addressable target. Like encoding/json, it goes on after an error,
// and returns the first.
type decoder func(v Value, target reflect.Value) error

// throughJSON decodes all that has no direct way, and words the errors for values that do not fit.
func throughJSON(v Value, target reflect.Value) error {
	text, err := v.MarshalJSON()
	if err != nil {
		return err
	}
	return json.Unmarshal(text, target.Addr().Interface())
}

func decoderOf(stored *valueType, typ reflect.Type) decoder {
	if stored.kind != kindStruct {
		return newDecoder(stored, typ)
	}
	// A struct may contain itself, so its plan is made at the first use.
	return func(v Value, target reflect.Value) error { return stored.layout.planFor(typ).decode(v, target) }
}

func newDecoder(stored *valueType, typ reflect.Type) decoder {
	if stored.kind == kindText && stored.label == "json" {
		return func(v Value, target reflect.Value) error { return json.Unmarshal(v.Bytes(), target.Addr().Interface()) }
	} else if decode := logicalDecoder(stored, typ); decode != nil {
		return decode
	} else if decode := formDecoder(stored, typ, scalar.Of(typ)); decode != nil {
		return decode
	}
	switch kind := typ.Kind(); {
	case kind == reflect.Pointer:
		return pointerDecoder(decoderOf(stored, typ.Elem()))
	case jsonfields.Implements[json.Unmarshaler](typ):
		return decodeOwnJSON
	case stored.kind == kindStruct && (kind == reflect.Struct || kind == reflect.Map) && !isOnlyText(typ):
		return recordDecoder(stored.layout, typ)
	case jsonfields.Implements[encoding.TextUnmarshaler](typ):
		return decodeText
	case kind == reflect.Interface && typ.NumMethod() == 0:
		return anyDecoder(stored)
	case stored.isMap("map") && kind == reflect.Struct || kind == reflect.Map && (stored.isMap("map") || stored.isMap("map(entries)")):
		return entriesDecoder(stored.element.layout, typ)
	case stored.kind == kindList && !stored.isMap("map") && (kind == reflect.Slice || kind == reflect.Array):
		return listDecoder(orNull(decoderOf(stored.element, typ.Elem())))
	default:
		return plainDecoder(stored, typ)
	}
}

// isOnlyText tells a type such as netip.Addr from a record that has UnmarshalText beside its fields.
func isOnlyText(typ reflect.Type) bool {
	return jsonfields.Implements[encoding.TextUnmarshaler](typ) && (typ.Kind() != reflect.Struct || jsonfields.HidesAll(typ))
}

// orNull extends a decoder to the nulls in lists and maps, whose targets are zero.
func orNull(decode decoder) decoder {
	return func(v Value, target reflect.Value) error {
		if !v.IsNull() {
			return decode(v, target)
		} else if own, ok := target.Addr().Interface().(json.Unmarshaler); ok {
			return own.UnmarshalJSON([]byte("null"))
		}
		return nil
	}
}

func pointerDecoder(decode decoder) decoder {
	return func(v Value, target reflect.Value) error {
		if target.IsNil() {
			target.Set(reflect.New(target.Type().Elem()))
		}
		return decode(v, target.Elem())
	}
}

func listDecoder(decode decoder) decoder {
	return func(v Value, target reflect.Value) (first error) {
		count := v.Len()
		switch {
		case target.Kind() == reflect.Array:
			target.SetZero()
		case count == 0:
			target.Set(reflect.MakeSlice(target.Type(), 0, 0))
		case count <= target.Cap():
			target.SetLen(count)
			target.Clear()
		default:
			target.SetZero()
			target.Grow(count)
			target.SetLen(count)
		}
		for at := range min(count, target.Len()) {
			if err := decode(v.At(at), target.Index(at)); first == nil {
				first = err
			}
		}
		return first
	}
}

// anyDecoder chooses the Go type as encoding/json does.
func anyDecoder(stored *valueType) decoder {
	typ := reflect.TypeFor[map[string]any]()
	if stored.kind == kindList && !stored.isMap("map") {
		typ = reflect.TypeFor[[]any]()
	}
	decode := decoderOf(stored, typ)
	return func(v Value, target reflect.Value) error {
		var result any
		var err error
		switch kind := stored.kind; {
		case target.Elem().Kind() == reflect.Pointer:
			return throughJSON(v, target)
		case kind == kindList || kind == kindStruct:
			inner := reflect.New(typ).Elem()
			err = decode(v, inner)
			result = inner.Interface()
		case kind == kindInt || kind == kindUint:
			result = v.Float()
		case kind == kindBool || kind == kindText || kind == kindFloat && stored.width == 64:
			result = v.Any()
		default:
			return throughJSON(v, target)
		}
		target.Set(reflect.ValueOf(result))
		return err
	}
}

// entriesDecoder reads a stored map into a map or struct.
func entriesDecoder(entry *layout, typ reflect.Type) decoder {
	if len(entry.slots) < 2 {
		return throughJSON
	}
	key, value := entry.slots[0], entry.slots[1]
	if typ.Kind() == reflect.Map {
		decode, setKey := orNull(decoderOf(value.typ, typ.Elem())), keyDecoder(typ.Key())
		return func(v Value, target reflect.Value) error {
			filler := newMapFiller(target, v.Len(), setKey)
			for at := range v.Len() {
				entry := v.At(at).Record()
				filler.add(entry.read(key).String(), entry.read(value), decode)
			}
			return filler.err
		}
	}
	fields := jsonfields.Visible(typ)
	decoders := make([]fieldDecoder, len(fields))
	for at, field := range fields {
		decoders[at] = newFieldDecoder(member{slot: value}, field)
	}
	return func(v Value, target reflect.Value) (first error) {
		for entry := range v.All() {
			if at := fieldNamed(fields, entry.Record().read(key).Text()); at >= 0 {
				first = cmp.Or(first, decodeFields(decoders[at:at+1], entry.Record(), target))
			}
		}
		return first
	}
}

// mapFiller adds entries to a map, and keeps the first error.
type mapFiller struct {
	target, key, element reflect.Value
	setKey               func(string, reflect.Value) error
	err                  error
}

func newMapFiller(target reflect.Value, size int, setKey func(string, reflect.Value) error) mapFiller {
	typ := target.Type()
	if target.IsNil() {
		target.Set(reflect.MakeMapWithSize(typ, size))
	}
	return mapFiller{target, reflect.New(typ.Key()).Elem(), reflect.New(typ.Elem()).Elem(), setKey, nil}
}

func (m *mapFiller) add(name string, v Value, decode decoder) {
	err := m.setKey(name, m.key)
	if err == nil {
		m.element.SetZero()
		err = decode(v, m.element)
		m.target.SetMapIndex(m.key, m.element)
	}
	if m.err == nil {
		m.err = err
	}
}

// keyDecoder converts a name to the key of a map.
func keyDecoder(typ reflect.Type) func(string, reflect.Value) error {
	hasText := jsonfields.Implements[encoding.TextUnmarshaler](typ)
	return func(name string, key reflect.Value) error {
		switch {
		case hasText:
			key.SetZero()
			return key.Addr().Interface().(encoding.TextUnmarshaler).UnmarshalText([]byte(name))
		case key.Kind() == reflect.String:
			key.SetString(name)
			return nil
		case key.CanInt():
			if number, err := strconv.ParseInt(name, 10, typ.Bits()); err == nil {
				key.SetInt(number)
				return nil
			}
		case key.CanUint():
			if number, err := strconv.ParseUint(name, 10, typ.Bits()); err == nil {
				key.SetUint(number)
				return nil
			}
		}
		return &json.UnmarshalTypeError{Value: "key " + name, Type: typ}
	}
}
