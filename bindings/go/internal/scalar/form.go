// Package scalar converts the types of other libraries to single values and back, through the interfaces of the
// packages encoding and database/sql. The producer, Decode and lookups share it, so that they agree about each type.
package scalar

import (
	"database/sql/driver"
	"encoding"
	"fmt"
	"math/big"
	"net/url"
	"reflect"
	"strings"
	"sync"
	"time"

	"hollowcast/internal/jsonfields"
)

// Form tells which single value a Go type stands for. Its methods take addressable values.
type Form struct {
	// Type is that of the single value, and Label its logical type, if Type does not imply that.
	Type  reflect.Type
	Label string
	// Content and Valid are set for a struct such as sql.NullString, whose fields are read and written directly.
	Content, Valid *jsonfields.Field
	// IsRawUUID marks an array that has the bytes of a UUID in the order of its text.
	IsRawUUID bool
	methods
}

// methods reads and writes a value behind a pointer. nil is null.
type methods struct {
	get func(pointer any) (any, error)
	set func(pointer, value any) error
}

// scanner is sql.Scanner. Importing database/sql would add it to each program.
type scanner interface{ Scan(any) error }

var (
	sqlMethods = methods{
		func(pointer any) (any, error) { return pointer.(driver.Valuer).Value() },
		func(pointer, value any) error { return pointer.(scanner).Scan(value) },
	}
	textMethods = methods{
		func(pointer any) (any, error) { return jsonfields.Text(pointer) },
		func(pointer, value any) error {
			text, _ := value.(string)
			if moment, ok := value.(time.Time); ok {
				text = moment.Format(time.RFC3339Nano)
			}
			return pointer.(encoding.TextUnmarshaler).UnmarshalText([]byte(text))
		},
	}
	urlMethods = methods{
		func(pointer any) (any, error) { return pointer.(*url.URL).String(), nil },
		func(pointer, value any) error { return pointer.(*url.URL).UnmarshalBinary([]byte(value.(string))) },
	}
)

var forms sync.Map

// Of returns the form of a type, or nil if it has none.
func Of(typ reflect.Type) *Form {
	form, ok := forms.Load(typ)
	if !ok {
		form, _ = forms.LoadOrStore(typ, recognise(typ))
	}
	return form.(*Form)
}

// Get returns the single value of a form without Content, or nil for null. An infinite time is a string.
func (f *Form) Get(value reflect.Value) (any, error) {
	single, err := f.get(value.Addr().Interface())
	switch text, isText := single.(string); {
	case !isText || err != nil:
	case text == "" && f.Label != "":
		return nil, nil
	case f.Label == "decimal":
		return PlainDecimal(text), nil
	case f.Type == timeType:
		if moment, err := time.Parse(time.RFC3339Nano, text); err == nil {
			return moment, nil
		}
	}
	return single, err
}

// Set is the opposite of [Form.Get].
func (f *Form) Set(target reflect.Value, single any) error {
	// Copies of the former value may share its memory.
	target.SetZero()
	err := f.set(target.Addr().Interface(), single)
	if text, _ := single.(string); err != nil && strings.HasSuffix(text, "Infinity") {
		return f.set(target.Addr().Interface(), strings.Replace(text, "Infinity", "Inf", 1))
	}
	return err
}

// ReadBack sets a target to a result of [Form.Get], and fails if that result contradicts the form.
func (f *Form) ReadBack(target reflect.Value, single any) error {
	if text, _ := single.(string); f.Label == "decimal" && !isDecimal(text) {
		return fmt.Errorf("it is stored as a decimal, but writes %q", text)
	}
	return recovered(func() error { return f.Set(target, single) })
}

// isDecimal tells whether a result of [PlainDecimal] has only the characters of a number.
func isDecimal(text string) bool {
	rest := strings.Trim(text, "-.0123456789")
	return rest == "" || rest == "NaN" || rest == "Infinity"
}

// IsBareUUID tells whether a type is 16 bytes without methods that write it, as after `type UserID uuid.UUID`.
func IsBareUUID(typ reflect.Type) bool {
	return typ.Kind() == reflect.Array && typ.Len() == 16 && typ.Elem() == reflect.TypeFor[byte]() && !jsonfields.IsMarshaler(typ)
}

// PlainDecimal spells a number without an exponent, a plus or the sign of a zero. Other texts stay as they are.
func PlainDecimal(text string) string {
	if sign, ok := strings.CutSuffix(text, "Inf"); ok {
		return strings.TrimPrefix(sign, "+") + "Infinity"
	} else if !strings.ContainsAny(text, "eE+") && !strings.HasPrefix(text, "-0") {
		return text
	}
	if number, ok := new(big.Rat).SetString(text); ok {
		if places, isExact := number.FloatPrec(); isExact {
			return number.FloatString(places)
		}
	}
	return text
}
