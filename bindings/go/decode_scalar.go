package hollowcast

import (
	"encoding"
	"encoding/json"
	"fmt"
	"math"
	"math/bits"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"hollowcast/internal/jsonfields"
	"hollowcast/internal/scalar"
)

func (t *valueType) isNumber() bool {
	return t.kind == kindInt || t.kind == kindUint || t.kind == kindFloat
}

func (t *valueType) isTime() bool {
	return t.kind == kindText && (t.label == "date" || strings.HasPrefix(t.label, "timestamp"))
}

// scalarDecoder converts a value to a number, string or []byte that has no methods for that.
func scalarDecoder(stored *valueType, typ reflect.Type) decoder {
	switch {
	case stored.kind == kindText && stored.label == "uuid" && scalar.IsBareUUID(typ):
		return func(v Value, target reflect.Value) error { *(*UUID)(target.Bytes()) = v.UUID(); return nil }
	case stored.kind == kindData && typ.Kind() == reflect.Slice && typ.Elem().Kind() == reflect.Uint8:
		return func(v Value, target reflect.Value) error { target.SetBytes(v.AppendTo([]byte{})); return nil }
	case stored.kind == kindEnum && isPlainString(typ):
		return decodeString
	case stored.kind == kindText && typ == reflect.TypeFor[json.Number]():
		return decodeNumberText
	case stored.isNumber() && stored.kind != kindFloat && typ.Kind() == reflect.Float64:
		return integerToFloatDecoder(float64Digits)
	case stored.isNumber() && stored.kind != kindFloat && typ.Kind() == reflect.Float32:
		return integerToFloatDecoder(float32Digits)
	case stored.kind == kindFloat && reflect.Zero(typ).CanFloat():
		return decodeResizedFloat
	default:
		return throughJSON
	}
}

func decodeString(v Value, target reflect.Value) error {
	if v.typ.kind == kindEnum && !v.isNamed() {
		return throughJSON(v, target)
	}
	target.SetString(v.Text())
	return nil
}

// decodeNumberText also takes the empty text that the producer stores for the zero of a [json.Number].
func decodeNumberText(v Value, target reflect.Value) error {
	if v.Text() != "" {
		return throughJSON(v, target)
	}
	target.SetZero()
	return nil
}

// These are the numbers of binary digits that the floats hold.
const (
	float32Digits = 24
	float64Digits = 53
)

// fitsFloat tells whether a float with so many binary digits holds an integer exactly.
func (v Value) fitsFloat(digits int) bool {
	size := v.bits
	if unused := 64 - v.typ.width; v.typ.kind == kindInt && int64(size<<unused) < 0 {
		size = -(size << unused)
	}
	return bits.Len64(size)-bits.TrailingZeros64(size) <= digits
}

func integerToFloatDecoder(digits int) decoder {
	return func(v Value, target reflect.Value) error {
		if target.SetFloat(v.Float()); !v.fitsFloat(digits) {
			return &valueError{problem: fmt.Sprintf("has %v, which the type %v would round; use an integer type instead", v, target.Type())}
		}
		return nil
	}
}

// decodeResizedFloat goes through the digits, so that a Float32 of 0.1 does not become 0.10000000149.
func decodeResizedFloat(v Value, target reflect.Value) error {
	if v.typ.width == 64 && roundsLikeItsDigits(v.bits) {
		target.SetFloat(v.Float())
		return nil
	}
	digits := strconv.AppendFloat(make([]byte, 0, 32), v.Float(), 'e', -1, v.typ.width)
	number, err := strconv.ParseFloat(string(digits), target.Type().Bits())
	if err != nil {
		return throughJSON(v, target)
	}
	if target.SetFloat(number); number == 0 && v.Float() != 0 {
		return &valueError{problem: fmt.Sprintf("has %v, which is too small for the type %v; use float64 instead", v, target.Type())}
	}
	return nil
}

func decodeDuration(v Value, target reflect.Value) error {
	duration, fits := v.duration()
	if target.SetInt(int64(duration)); !fits {
		return &valueError{problem: fmt.Sprintf("has a %s of %v, which is too long for time.Duration; use int64 instead", v.typ.label, v)}
	}
	return nil
}

func decodeText(v Value, target reflect.Value) error {
	if v.kind() != kindText {
		return throughJSON(v, target)
	}
	return target.Addr().Interface().(encoding.TextUnmarshaler).UnmarshalText(v.AppendTo([]byte{}))
}

// callUnmarshaler passes JSON to the method of a type for that. Only encoding/json may call UnmarshalJSONFrom.
func callUnmarshaler(pointer any, text []byte) error {
	if own, ok := pointer.(json.Unmarshaler); ok {
		return own.UnmarshalJSON(text)
	}
	return json.Unmarshal(text, pointer)
}

// decodeOwnJSON lets a type read itself. If that fails, the text may be from MarshalText, by which keys are stored.
func decodeOwnJSON(v Value, target reflect.Value) error {
	text, err := v.MarshalJSON()
	pointer := target.Addr().Interface()
	if err == nil {
		err = callUnmarshaler(pointer, text)
	}
	if _, hasText := pointer.(encoding.TextUnmarshaler); err != nil && hasText && v.kind() == kindText && decodeText(v, target) == nil {
		return nil
	}
	return err
}

// logicalDecoder returns the decoder for a Go type that [Value] has a method for, or nil.
func logicalDecoder(stored *valueType, typ reflect.Type) decoder {
	switch name, _, _ := strings.Cut(stored.label, "("); {
	case typ == reflect.TypeFor[time.Time]() && stored.isTime():
		return func(v Value, target reflect.Value) error {
			*target.Addr().Interface().(*time.Time) = v.Time()
			return nil
		}
	case typ == reflect.TypeFor[time.Time]():
		return decodePlainTime
	case typ == reflect.TypeFor[time.Duration]() && stored.kind != kindList && (name == "duration" || name == "time"):
		return decodeDuration
	case typ == reflect.TypeFor[Decimal]() && (stored.kind == kindText || stored.isNumber()):
		return func(v Value, target reflect.Value) error { target.SetString(v.digits()); return nil }
	default:
		return nil
	}
}

// decodePlainTime also reads dates and timestamps without a zone, as a version has them from before its column got a
// logical type. It is stricter than [Value.Time], which trusts its text and would take 30 February for a day in March.
func decodePlainTime(v Value, target reflect.Value) error {
	err := decodeText(v, target)
	if err == nil || v.kind() != kindText {
		return err
	}
	text := v.Text()
	parsed, ok := parseUsualTime(strings.Replace(text, " ", "T", 1))
	if !ok {
		parsed, ok = parseZonedTime(text)
	}
	if text == "infinity" || text == "-infinity" {
		parsed, ok = parseStoredTime(text), true
	}
	if !ok {
		return err
	}
	*target.Addr().Interface().(*time.Time) = parsed
	return nil
}

// parseZonedTime reads a timestamp that has an offset, and a space in the place of the T.
func parseZonedTime(text string) (time.Time, bool) {
	parsed, err := time.Parse("2006-01-02 15:04:05Z07:00", text)
	return parsed, err == nil
}

// digits returns a text, or the shortest spelling of a number without an exponent.
func (v Value) digits() string {
	if number := v.float(); v.kind() == kindFloat && !math.IsInf(number, 0) {
		return strconv.FormatFloat(number, 'f', -1, v.typ.width)
	}
	return v.String()
}

// formDecoder returns the decoder for a type of another library, or nil if it is not stored as a single value.
func formDecoder(stored *valueType, typ reflect.Type, form *scalar.Form) decoder {
	var direct decoder
	switch hasText := jsonfields.Implements[encoding.TextUnmarshaler](typ); {
	case form == nil:
		return nil
	case form.Content != nil:
		direct = wrapperDecoder(stored, form)
	case stored.kind >= kindList, hasText && stored.kind == kindText && !stored.isTime() && form.Label != "decimal":
	case form.Type == reflect.TypeFor[time.Time]() && !stored.isTime() && jsonfields.ReadsJSON(typ):
	default:
		direct = scanDecoder(stored, form)
	}
	if direct == nil || !jsonfields.ReadsJSON(typ) && !jsonfields.Implements[encoding.TextUnmarshaler](typ) {
		return direct
	}
	// The type may know further spellings.
	return func(v Value, target reflect.Value) error {
		if direct(v, target) != nil {
			return throughJSON(v, target)
		}
		return nil
	}
}

func wrapperDecoder(stored *valueType, form *scalar.Form) decoder {
	isValid := func(field *slot) bool { return strings.EqualFold(field.name, form.Valid.Name) }
	isContent := func(field *slot) bool { return strings.EqualFold(field.steps[0], form.Content.Name) }
	if stored.kind == kindStruct && slices.ContainsFunc(stored.layout.slots, isContent) &&
		(form.Type.Kind() != reflect.Struct || slices.ContainsFunc(stored.layout.slots, isValid)) {
		return nil
	}
	decode := decoderOf(stored, form.Type)
	return func(v Value, target reflect.Value) error {
		err := decode(v, target.FieldByIndex(form.Content.Index))
		target.FieldByIndex(form.Valid.Index).SetBool(err == nil)
		return err
	}
}

func scanDecoder(stored *valueType, form *scalar.Form) decoder {
	if form.Label == "decimal" || stored.kind == kindText && form.Type.Kind() == reflect.String {
		return func(v Value, target reflect.Value) error { return form.Set(target, v.digits()) }
	}
	decode := decoderOf(stored, form.Type)
	return func(v Value, target reflect.Value) error {
		single := reflect.New(form.Type)
		if err := decode(v, single.Elem()); err != nil {
			return err
		} else if moment, ok := single.Interface().(*time.Time); ok && max(moment.Year(), -moment.Year()) == infiniteYear {
			return form.Set(target, v.Text())
		}
		return form.Set(target, single.Elem().Interface())
	}
}

// quotedDecoder reads a field with the option string. A type that writes itself is stored without those quotes.
func quotedDecoder(typ reflect.Type, unquoted decoder) decoder {
	isMarshaler := jsonfields.IsMarshaler(jsonfields.Pointee(typ))
	holderType := reflect.StructOf([]reflect.StructField{{Name: "Value", Type: typ, Tag: `json:",string"`}})
	return func(v Value, target reflect.Value) error {
		holder := reflect.New(holderType)
		text, _ := json.Marshal(struct{ Value any }{v.Any()})
		err := json.Unmarshal(text, holder.Interface())
		if err == nil {
			target.Set(holder.Elem().Field(0))
		} else if isMarshaler {
			return unquoted(v, target)
		} else if misfit, ok := err.(*json.UnmarshalTypeError); ok {
			misfit.Field = ""
		}
		return err
	}
}
