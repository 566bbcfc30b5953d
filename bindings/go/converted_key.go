package hollowcast

import (
	"encoding/json"
	"net"
	"net/netip"
	"reflect"
	"strings"
	"time"

	"hollowcast/internal/exactjson"
	"hollowcast/internal/jsonfields"
	"hollowcast/internal/scalar"
)

// converted turns a value of the user's own type into what the producer stores for it in a field. It returns the types
// that key.go knows unchanged, and so it does with a value that has no conversion. Its argument does not escape.
func converted(given any, typ *valueType) any {
	if needsConversion(given, typ) {
		if copied, ok := scalar.Clone(reflect.ValueOf(given)); ok {
			if single, err := singleValue(copied, typ); err == nil {
				return single
			}
		}
	}
	return given
}

func needsConversion(given any, typ *valueType) bool {
	switch given.(type) {
	case nil, string, int, int32, int64, uint32, uint64, float64, bool, []byte, Value, UUID, Decimal,
		time.Time, time.Duration, netip.Addr, netip.Prefix, net.IP, json.RawMessage:
		return false
	}
	value := reflect.ValueOf(given)
	if kind := value.Kind(); kind <= reflect.Float64 || kind == reflect.String {
		return typ.isPointer() && jsonfields.IsMarshaler(value.Type())
	}
	return typ.label == "json" || !isRawUUID(value)
}

// isRawUUID tells whether a value is an array that converts to a [UUID], so that a lookup needs no copy.
func isRawUUID(value reflect.Value) bool {
	if value.Kind() != reflect.Array {
		return false
	}
	form := scalar.Of(value.Type())
	return form != nil && form.IsRawUUID || scalar.IsBareUUID(value.Type())
}

// unescapeJSON removes the escapes that encoding/json adds, and that stored JSON lacks.
var unescapeJSON = strings.NewReplacer(`\\`, `\\`, `\u003c`, "<", `\u003e`, ">", `\u0026`, "&", `\u2028`, "\u2028", `\u2029`, "\u2029")

// singleValue converts an addressable value. The field decides how, because it keeps the type that it first got.
func singleValue(value reflect.Value, typ *valueType) (any, error) {
	if given := value.Interface(); !needsConversion(given, typ) {
		return given, nil
	} else if value.Kind() == reflect.Pointer {
		if value.IsNil() {
			return nil, nil
		}
		return singleValue(value.Elem(), typ)
	}
	form := scalar.Of(value.Type())
	switch {
	case typ.label == "json":
		text, err := exactjson.Marshal(value.Addr().Interface())
		if err == exactjson.ErrNoUTF8 {
			return "\xff", nil // Like any malformed key, it finds nothing.
		} else if string(text) == "null" {
			return nil, err
		}
		return unescapeJSON.Replace(string(text)), err
	case form != nil && form.Valid != nil && !value.FieldByIndex(form.Valid.Index).Bool():
		return nil, nil
	case jsonfields.WritesText(value.Type()) && (form == nil || typ.kind == kindText && typ.label == ""):
		text, err := jsonfields.Text(value.Addr().Interface())
		return parsedAs(text, typ.label), err
	case form != nil && form.Content != nil:
		return singleValue(value.FieldByIndex(form.Content.Index), typ)
	case form != nil:
		single, err := form.Get(value)
		if text, ok := single.(string); ok && form.Label == "decimal" {
			return Decimal(text), err
		} else if ok {
			return parsedAs(text, typ.label), err
		}
		return single, err
	case value.Kind() == reflect.Slice && value.Type().Elem().Kind() == reflect.Uint8:
		return value.Bytes(), nil
	default:
		return value.Interface(), nil
	}
}

// parsedAs gives a text the Go type of a label, because a library may spell it differently from the stored text.
func parsedAs(text, label string) any {
	switch name, _, _ := strings.Cut(label, "("); name {
	case "decimal":
		return Decimal(scalar.PlainDecimal(text))
	case "uuid":
		return strings.ToLower(text)
	case "time":
		if clock, err := parseClock(text); err == nil {
			return clock
		}
	case "timestamp":
		if moment, err := time.Parse(time.RFC3339Nano, text); err == nil {
			return moment
		}
	}
	return text
}
