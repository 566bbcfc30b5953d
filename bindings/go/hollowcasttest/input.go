package hollowcasttest

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"net/netip"
	"reflect"
	"slices"
	"strings"
	"time"

	"hollowcast"
	"hollowcast/internal/jsonfields"
)

const timeKind, durationKind = "timestamp(ns,utc)", "duration(ns)"

var nativeKinds = map[reflect.Type]string{
	reflect.TypeFor[time.Time](): timeKind, reflect.TypeFor[time.Duration](): durationKind,
	reflect.TypeFor[hollowcast.Decimal](): "decimal", reflect.TypeFor[hollowcast.UUID](): "uuid",
	reflect.TypeFor[netip.Addr](): "ip", reflect.TypeFor[netip.Prefix](): "network",
}

var units = map[string]time.Duration{"s": time.Second, "ms": time.Millisecond, "us": time.Microsecond, "ns": 1}

// input is the records of a type as lines of JSON, and the kinds of their columns.
type input struct {
	lines bytes.Buffer
	// kinds has only columns that the records have, because --column refuses others.
	stated, native, kinds map[string]string
}

func newInput(stated map[string]string) *input {
	return &input{stated: stated, native: map[string]string{}, kinds: map[string]string{}}
}

func (in *input) add(record any) error {
	text, err := json.Marshal(record)
	if err != nil {
		return err
	}
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	var plain any
	if err := decoder.Decode(&plain); err != nil {
		return err
	}
	in.findNative("", reflect.ValueOf(record))
	return json.NewEncoder(&in.lines).Encode(in.fit("", plain))
}

// member returns the column of a member of an object.
func (in *input) member(column, name string) string {
	switch {
	case column == "":
		return name
	case in.stated[column] == "map":
		return column + "[].value"
	default:
		return column + "." + name
	}
}

// findNative notes the types that JSON loses.
func (in *input) findNative(column string, value reflect.Value) {
	if !value.IsValid() {
		return
	}
	switch typ := value.Type(); {
	case nativeKinds[typ] != "":
		in.native[column] = nativeKinds[typ]
	case typ.Kind() == reflect.Pointer && value.IsNil() && typ.Elem().Kind() != reflect.Pointer &&
		(typ.Elem().Kind() != reflect.Struct || nativeKinds[typ.Elem()] != ""):
		in.findNative(column, reflect.Zero(typ.Elem()))
	case typ.Kind() == reflect.Pointer || typ.Kind() == reflect.Interface:
		in.findNative(column, value.Elem())
	case jsonfields.IsMarshaler(typ):
	case value.CanFloat():
		in.native[column] = fmt.Sprint("Float", typ.Bits())
	case typ.Kind() == reflect.Slice || typ.Kind() == reflect.Array:
		for at := range value.Len() {
			in.findNative(column+"[]", value.Index(at))
		}
	case typ.Kind() == reflect.Map:
		for key, member := range value.Seq2() {
			in.findNative(in.member(column, fmt.Sprint(key)), member)
		}
	case typ.Kind() == reflect.Struct:
		for _, field := range jsonfields.Visible(typ) {
			if member, err := value.FieldByIndexErr(field.Index); err == nil {
				in.findNative(in.member(column, field.Name), member)
			}
		}
	}
}

// fit notes the kinds of the columns in a value, and gives times and durations the form and unit of their columns.
func (in *input) fit(column string, value any) any {
	kind := cmp.Or(in.stated[column], in.native[column])
	if kind != "" {
		in.kinds[column] = kind
	}
	name, arguments, _ := strings.Cut(strings.TrimSuffix(strings.ToLower(kind), ")"), "(")
	symbol, _, hasZone := strings.Cut(arguments, ",")
	unit := cmp.Or(units[symbol], time.Microsecond)
	switch value := value.(type) {
	case map[string]any:
		for key, member := range value {
			if kind == "" || kind == "map" {
				value[key] = in.fit(in.member(column, key), member)
			}
		}
	case []any:
		for at, element := range value {
			if kind == "" {
				value[at] = in.fit(column+"[]", element)
			}
		}
	case json.Number:
		if count, err := value.Int64(); err == nil && in.native[column] == durationKind && name == "duration" {
			return count / int64(unit)
		}
	case string:
		switch moment, err := time.Parse(time.RFC3339Nano, value); {
		case value == "" && slices.Contains([]string{"decimal", "ip", "network"}, in.native[column]):
			return nil
		case err != nil || in.native[column] != timeKind:
		case name == "date":
			return moment.Format(time.DateOnly)
		case name == "timestamp" && (hasZone || arguments == ""):
			return moment.Truncate(unit)
		case name == "timestamp":
			return moment.Truncate(unit).UTC().Format("2006-01-02T15:04:05.999999999")
		}
	}
	return value
}
