package producer

import (
	"encoding"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"reflect"
	"strings"
	"time"

	"hollowcast/internal/jsonfields"
)

// checked refuses the values for which problem, which also gets their JSON, returns an error.
func checked(inner encoder, problem func(value reflect.Value, written []byte) error) encoder {
	return func(out *output, value reflect.Value) error {
		start := len(out.bytes)
		if err := inner(out, value); err != nil {
			return err
		}
		return problem(value, out.bytes[start:])
	}
}

func when(holds bool, problem string) error {
	if holds {
		return errors.New(problem)
	}
	return nil
}

// innerNull checks what a pointer or a valid wrapper holds, because a field has only one kind of null.
func innerNull(_ reflect.Value, written []byte) error {
	return when(string(written) == "null", "it holds a null within a pointer or nullable type, and would return as nil or invalid; use only one of both")
}

func mappedAddress(value reflect.Value, _ []byte) error {
	return when(value.Addr().Interface().(*netip.Addr).Is4In6(), "it is an IPv4-mapped address, which would return as IPv4; call Unmap")
}

func zonedKey(value reflect.Value, _ []byte) error {
	_, offset := value.Addr().Interface().(*time.Time).Zone()
	return when(offset != 0, "it would be stored in UTC without a zone, but a lookup takes the local clock; pass times in UTC to both")
}

func respelledUUID(value reflect.Value, _ []byte) error {
	text := value.String()
	return when(len(text) != 36 || text != strings.ToLower(text), "a UUID returns in lower case with hyphens; spell it so, or use a UUID type")
}

// readBack decodes each value that a type writes by itself, since only that shows whether it returns.
// A tag states that it need not.
func readBack(inner encoder, typ reflect.Type, at place, isJSON bool) encoder {
	if at.label != "" || at.isText || typ == reflect.TypeFor[json.RawMessage]() {
		return inner
	}
	method, word := "UnmarshalText", "text"
	if isJSON {
		method, word = "UnmarshalJSON", "json"
	}
	remedy := fmt.Sprintf("use a concrete type with a fitting %s, or accept that with the tag hollowcast:%q", method, word)
	return checked(inner, returnsEqual(isJSON, remedy))
}

// readRecordBack decodes each record with methods for JSON. It is stored by its fields, but Decode calls UnmarshalJSON.
func readRecordBack(inner encoder, record reflect.Type) encoder {
	if !jsonfields.WritesJSON(record) || !jsonfields.ReadsJSON(record) {
		return inner
	}
	return checked(inner, returnsEqual(true, "a record is stored without MarshalJSON, so publish and decode a struct without methods for JSON"))
}

func returnsEqual(isJSON bool, remedy string) func(reflect.Value, []byte) error {
	return func(value reflect.Value, written []byte) error {
		if value.Kind() == reflect.Interface && value.NumMethod() == 0 && isPlainJSON(value, 0) {
			return nil
		}
		back := reflect.New(value.Type())
		if err := unmarshal(written, back.Interface(), isJSON); err != nil {
			return unreadable(value.Type(), err, remedy)
		} else if !resembles(value, back.Elem(), 0) {
			return changed(value.Type(), remedy)
		}
		return nil
	}
}

func unreadable(typ reflect.Type, cause error, remedy string) error {
	return fmt.Errorf("it cannot be read back into a %v (%w); %s", typ, cause, remedy)
}

func changed(typ reflect.Type, remedy string) error {
	return fmt.Errorf("it would not return as an equal %v; %s", typ, remedy)
}

// isPlainJSON tells whether a value has only bools, numbers, strings, and lists and objects of them. In an interface,
// these return with their values, although a number or a list may get another Go type.
func isPlainJSON(value reflect.Value, depth int) bool {
	switch kind := value.Kind(); {
	case !value.IsValid() || value.Type() == reflect.TypeFor[json.RawMessage]():
		return true
	case depth > 2*deepest || jsonfields.IsMarshaler(value.Type()):
		return false
	case kind == reflect.Interface || kind == reflect.Pointer:
		return isPlainJSON(value.Elem(), depth+1)
	case kind == reflect.Map && value.Type().Key().Kind() == reflect.String,
		kind == reflect.Array, kind == reflect.Slice && value.Type().Elem().Kind() != reflect.Uint8:
		for _, element := range value.Seq2() {
			if !isPlainJSON(element, depth+1) {
				return false
			}
		}
		return true
	default:
		return plain[kind].encode != nil
	}
}

// mapKeys returns the encoder for the keys of a map. Those with methods for text are read back.
func mapKeys(typ reflect.Type, at place) encoder {
	if jsonfields.Implements[encoding.TextUnmarshaler](typ) || jsonfields.WritesText(typ) {
		return readBack(keyText(typ), typ, at, false)
	}
	return keyText(typ)
}

// unmarshal reads a value as Decode would, for which null leaves the zero.
func unmarshal(written []byte, pointer any, isJSON bool) error {
	if string(written) == "null" {
		return nil
	}
	err := json.Unmarshal(written, pointer)
	var text string
	if own, ok := pointer.(encoding.TextUnmarshaler); err != nil && ok && !isJSON && json.Unmarshal(written, &text) == nil {
		return own.UnmarshalText([]byte(text))
	}
	return err
}

// resembles compares what is exported of two values, and times as instants. Nil equals empty.
func resembles(one, other reflect.Value, depth int) bool {
	switch kind := one.Kind(); {
	case !one.IsValid() || !other.IsValid() || one.Type() != other.Type():
		return !one.IsValid() && !other.IsValid()
	case depth > deepest || kind == reflect.Func || kind == reflect.Chan:
	case one.Type() == reflect.TypeFor[time.Time]() && one.CanInterface():
		return one.Interface().(time.Time).Equal(other.Interface().(time.Time))
	case kind == reflect.Pointer || kind == reflect.Interface:
		return resembles(one.Elem(), other.Elem(), depth+1)
	case kind == reflect.Struct:
		for at := range one.NumField() {
			if field := one.Type().Field(at); field.IsExported() && field.Tag.Get("json") != "-" &&
				!resembles(one.Field(at), other.Field(at), depth+1) {
				return false
			}
		}
	case kind == reflect.Slice || kind == reflect.Array:
		for at := range min(one.Len(), other.Len()) {
			if !resembles(one.Index(at), other.Index(at), depth+1) {
				return false
			}
		}
		return one.Len() == other.Len()
	case kind == reflect.Map:
		for key, member := range one.Seq2() {
			if !resembles(member, other.MapIndex(key), depth+1) {
				return false
			}
		}
		return one.Len() == other.Len()
	default:
		return one.Equal(other) || !one.Equal(one) && !other.Equal(other)
	}
	return true
}
