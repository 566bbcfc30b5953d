// Package exactjson reads JSON without rounding integers, and writes it without replacing invalid UTF-8.
package exactjson

import (
	"bytes"
	"encoding"
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"errors"
	"math/big"
	"reflect"
	"strconv"

	"hollowcast/internal/jsonfields"
)

// ErrNoUTF8 is the error for a string that JSON cannot hold.
var ErrNoUTF8 = errors.New("a string is not valid UTF-8; use []byte for other bytes")

// The legacy semantics would skip the mask of a pointer type within a map or an interface.
var options = jsonv2.JoinOptions(json.DefaultOptionsV1(), json.CallMethodsWithLegacySemantics(false),
	jsonv2.WithMarshalers(jsonv2.JoinMarshalers(
		jsonv2.MarshalToFunc(readableKey[json.Marshaler]), jsonv2.MarshalToFunc(readableKey[jsonv2.MarshalerTo]),
		jsonv2.MarshalToFunc(readableKey[encoding.TextMarshaler]), jsonv2.MarshalToFunc(readableKey[encoding.TextAppender]))))

// readableKey writes the key of a map as [json.Unmarshal] expects it, unless its type only writes, as a mask does.
func readableKey[I any](out *jsontext.Encoder, pointer I) error {
	kind, length := out.StackIndex(out.StackDepth())
	if kind != '{' || length%2 == 1 || !jsonfields.ReadsItself(reflect.TypeOf(pointer).Elem()) {
		return errors.ErrUnsupported
	}
	return jsonv2.MarshalEncode(out, pointer, json.CallMethodsWithLegacySemantics(true), jsonv2.WithMarshalers(nil))
}

// Marshal is like [json.Marshal], but also calls the methods of values that aren't addressable, and returns [ErrNoUTF8]
// in place of a replacement character.
func Marshal(value any) ([]byte, error) {
	text, err := jsonv2.Marshal(value, options, jsontext.AllowInvalidUTF8(false))
	if err == nil {
		return text, nil
	}
	// That error is not exported, so only a second try tells it from others.
	if _, err = jsonv2.Marshal(value, options); err == nil {
		err = ErrNoUTF8
	}
	return nil, err
}

// Unmarshal is like [json.Unmarshal], but an interface gets an integer that a float64 would round as an int64, a uint64
// or a [json.Number], whichever first holds it.
func Unmarshal(text []byte, target any) error {
	if !hasLongInteger(text) || !json.Valid(text) {
		return json.Unmarshal(text, target)
	}
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	err := decoder.Decode(target)
	convertNumbers(reflect.ValueOf(target))
	return err
}

// hasLongInteger looks for as many digits as 2^53 has, other than in a fraction.
func hasLongInteger(text []byte) bool {
	const longDigits = 16
	start := 0
	for at, letter := range text {
		if letter-'0' > 9 {
			start = at + 1
		} else if at-start == longDigits-1 && (start == 0 || text[start-1] != '.') {
			return true
		}
	}
	return false
}

// convertNumbers replaces each json.Number that the decoder has put into an interface.
func convertNumbers(value reflect.Value) {
	if jsonfields.ReadsJSON(value.Type()) {
		return
	}
	switch value.Kind() {
	case reflect.Interface, reflect.Pointer:
		if value.IsNil() {
			return
		} else if value.Kind() == reflect.Interface && value.Elem().Type() == reflect.TypeFor[json.Number]() && value.CanSet() {
			value.Set(reflect.ValueOf(exactNumber(value.Elem().String())))
		} else {
			convertNumbers(value.Elem())
		}
	case reflect.Slice, reflect.Array:
		for at := range value.Len() {
			convertNumbers(value.Index(at))
		}
	case reflect.Struct:
		for _, field := range jsonfields.Visible(value.Type()) {
			if inner, err := value.FieldByIndexErr(field.Index); err == nil {
				convertNumbers(inner)
			}
		}
	case reflect.Map:
		element := reflect.New(value.Type().Elem()).Elem()
		for key, old := range value.Seq2() {
			element.Set(old)
			convertNumbers(element)
			value.SetMapIndex(key, element)
		}
	}
}

func exactNumber(digits string) any {
	rounded, err := strconv.ParseFloat(digits, 64)
	whole, isInteger := new(big.Int).SetString(digits, 10)
	switch {
	case err != nil:
		return json.Number(digits)
	case !isInteger || new(big.Float).SetInt(whole).Cmp(big.NewFloat(rounded)) == 0:
		return rounded
	case whole.IsInt64():
		return whole.Int64()
	case whole.IsUint64():
		return whole.Uint64()
	default:
		return json.Number(digits)
	}
}
