package producer

import (
	"bytes"
	"encoding"
	"encoding/json"
	"fmt"
	"net/netip"
	"reflect"
	"strings"
	"time"

	"hollowcast/internal/jsonfields"
)

// warn notes the first problem of a field.
func (t *table) warn(at place, format string, values ...any) {
	if name := strings.TrimSuffix(t.name+"."+at.column, "."); t.cycle.warnings[name] == "" {
		t.cycle.warnings[name] = fmt.Sprintf(format, values...)
	}
}

// watched adds a warning about the first value for which problem, which also gets its JSON, returns a text.
func (t *table) watched(inner encoder, at place, problem func(value reflect.Value, written []byte) string) encoder {
	hasWarned := false
	return func(out *output, value reflect.Value) error {
		start := len(out.bytes)
		if err := inner(out, value); err != nil || hasWarned {
			return err
		}
		if text := problem(value, out.bytes[start:]); text != "" {
			hasWarned = true
			t.warn(at, "%s", text)
		}
		return nil
	}
}

// notNull watches what a pointer or a valid wrapper holds, because a field has only one kind of null.
func (t *table) notNull(inner encoder, at place) encoder {
	return t.watched(inner, at, func(_ reflect.Value, written []byte) string {
		return when(string(written) == "null", "holds a null within a pointer or nullable type, and returns as nil or invalid; use only one of both")
	})
}

func when(holds bool, text string) string {
	if holds {
		return text
	}
	return ""
}

func mappedAddress(value reflect.Value, _ []byte) string {
	return when(value.Addr().Interface().(*netip.Addr).Is4In6(), "has an IPv4-mapped address, which returns as IPv4; call Unmap")
}

func zonedKey(value reflect.Value, _ []byte) string {
	_, offset := value.Addr().Interface().(*time.Time).Zone()
	return when(offset != 0, "is stored in UTC without a zone, but a lookup takes the local clock; pass times in UTC to both")
}

func respelledUUID(value reflect.Value, _ []byte) string {
	text := value.String()
	return when(len(text) != 36 || text != strings.ToLower(text), "returns in lower case with hyphens; spell it so, or use a UUID type")
}

// readBack decodes each value that a type writes by itself, since only that shows whether it returns. A value that
// cannot be read is refused in a new field, and all other problems get a warning. A tag states that this is intended.
func (t *table) readBack(inner encoder, typ reflect.Type, at place, isJSON bool) encoder {
	if at.label != "" || at.isText || typ == reflect.TypeFor[json.RawMessage]() {
		return inner
	}
	method, word := "UnmarshalText", "text"
	if isJSON {
		method, word = "UnmarshalJSON", "json"
	} else if _, isNumber := reflect.PointerTo(typ).MethodByName("Cmp"); isNumber && writesText(typ, at) {
		t.warn(at, "is stored as text, which does not sort by value; use a decimal type, or accept that with the tag hollowcast:\"text\"")
	}
	remedy := fmt.Sprintf("use a concrete type with a fitting %s, or accept that with the tag hollowcast:%q", method, word)
	isDone, isOwnJSON := false, isJSON && typ.Kind() != reflect.Interface
	return func(out *output, value reflect.Value) error {
		start := len(out.bytes)
		if err := inner(out, value); err != nil || isDone {
			return err
		}
		written, back := out.bytes[start:], reflect.New(typ)
		switch err := unmarshal(written, back.Interface(), isJSON); {
		case err != nil:
			isDone = true
			return t.unreadable(at, fmt.Sprintf("cannot be read back into a %v (%v); %s", typ, err, remedy))
		case !resembles(value, back.Elem(), 0):
			isDone = true
			t.warn(at, "does not return equal from %.60s; %s", written, remedy)
		case isOwnJSON && !bytes.ContainsAny(written[:1], "{[n"):
			isOwnJSON = false
			t.warn(at, "is stored as JSON, which only Decode reads, and which sorts as text; "+
				"give %v MarshalText and UnmarshalText, or accept that with the tag hollowcast:\"json\"", typ)
		}
		return nil
	}
}

// unreadable refuses a new field. A stored one gets a warning, since readers in other languages may rely on it.
func (t *table) unreadable(at place, problem string) error {
	if stored, err := t.stored(at); err != nil {
		return storeError{err}
	} else if stored.typ == "" {
		return fmt.Errorf("it %s", problem)
	}
	t.warn(at, "%s", problem)
	return nil
}

// readsItself tells whether Decode calls a method of a type.
func readsItself(typ reflect.Type) bool {
	return jsonfields.Implements[json.Unmarshaler](typ) || jsonfields.Implements[encoding.TextUnmarshaler](typ)
}

// mapKeys returns the encoder for the keys of a map. Those with methods for text are read back.
func (t *table) mapKeys(typ reflect.Type, at place) encoder {
	if jsonfields.Implements[encoding.TextUnmarshaler](typ) || jsonfields.Implements[encoding.TextMarshaler](typ) {
		return t.readBack(keyText(typ), typ, at, false)
	}
	return keyText(typ)
}

// storeError is a failure to ask for the stored types, which is no fault of the record that is being written.
type storeError struct{ error }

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

// watchUnexported warns of a value in an unexported field. Locks, functions and the internals of Protobuf are no data.
func (t *table) watchUnexported(inner encoder, typ reflect.Type, at place) encoder {
	if _, isProtobuf := reflect.PointerTo(typ).MethodByName("ProtoReflect"); isProtobuf {
		return inner
	}
	for _, field := range jsonfields.All(typ) {
		held := jsonfields.Pointee(field.Type)
		if !field.IsSkipped || field.Declared.Tag.Get("json") == "-" || held.Size() == 0 ||
			held.Kind() == reflect.Func || held.Kind() == reflect.Chan || held.PkgPath() == "sync" {
			continue
		}
		own := place{column: strings.TrimPrefix(at.column+"."+field.Name, ".")}
		inner = t.watched(inner, own, func(value reflect.Value, _ []byte) string {
			member, err := value.FieldByIndexErr(field.Index)
			return when(err == nil && !member.IsZero(), `is unexported, so its value is lost; export it, or give it the tag json:"-"`)
		})
	}
	return inner
}

// warnOfEmbedded warns of a pointer that the package reflect cannot set.
func (t *table) warnOfEmbedded(typ reflect.Type, at place) {
	for _, field := range reflect.VisibleFields(typ) {
		if field.Anonymous && !field.IsExported() && field.Type.Kind() == reflect.Pointer && field.Tag.Get("json") != "-" {
			t.warn(at, "embeds a %v, which Decode cannot create; export that type, or embed it without a pointer", field.Type)
		}
	}
}

// warnOfOwnJSON warns of a record with methods for JSON, of which only Decode calls one.
func (t *table) warnOfOwnJSON(record reflect.Type) {
	if jsonfields.Implements[json.Marshaler](record) && jsonfields.Implements[json.Unmarshaler](record) {
		t.warn(place{}, "is stored by its fields without MarshalJSON, but Decode calls UnmarshalJSON; publish and decode a struct without these methods")
	}
}
