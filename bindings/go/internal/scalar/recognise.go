package scalar

import (
	"database/sql/driver"
	"encoding"
	"encoding/json"
	"fmt"
	"net/url"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"hollowcast/internal/jsonfields"
)

var (
	stringType, timeType = reflect.TypeFor[string](), reflect.TypeFor[time.Time]()
	sampleTime           = time.Date(2001, 2, 3, 4, 5, 6, 0, time.UTC)
)

const sampleUUID, sampleUUIDBytes = "61626364-6566-4768-896a-6b6c6d6e6f70", "abcdefGh\x89jklmnop"

// labels has a sample for each logical type, and the spelling that the zero of a Go type must have unless it is null.
var labels = []struct {
	name, sample string
	zero         *regexp.Regexp
}{
	{"uuid", sampleUUID, regexp.MustCompile(`^[-0]{36}$`)},
	{"decimal", "-125", regexp.MustCompile(`^0(\.0+)?$`)},
	{"ip", "2001:db8::1", regexp.MustCompile(`^(::|0\.0\.0\.0)$`)},
	{"time(us)", "04:05:06.000007", regexp.MustCompile(`^00:00:00\.000000$`)},
}

// recognise finds the form of a type. No interface says that a type is a decimal or a UUID, so it tries which samples
// the type takes and returns unchanged.
func recognise(typ reflect.Type) *Form {
	if typ == reflect.TypeFor[url.URL]() {
		return &Form{Type: stringType, methods: urlMethods}
	}
	var fields []jsonfields.Field
	if typ.Kind() == reflect.Struct {
		// The methods of an embedded type know nothing of the fields beside it.
		isEmbedded := func(field reflect.StructField) bool { return field.Anonymous }
		if typ.NumField() > 1 && slices.ContainsFunc(reflect.VisibleFields(typ), isEmbedded) {
			return nil
		}
		fields = jsonfields.All(typ)
	}
	hasSQL := typ.Kind() == reflect.Struct && jsonfields.Implements[driver.Valuer](typ) && jsonfields.Implements[scanner](typ)
	isContent := func(field jsonfields.Field) bool { return !field.IsSkipped && !isValid(field) }
	switch wrapper := wrapperOf(typ, fields); {
	case hasSQL && wrapper != nil:
		// pgtype.UUID has plain bytes, and pgtype.Time a plain number.
		if form := (trial{typ, sqlMethods}).labelled(); form != nil && wrapper.Type.PkgPath() == "" &&
			(form.Label == "uuid" || form.Label == "time(us)") {
			return form
		}
		return wrapper
	case jsonfields.WritesText(typ):
		if !jsonfields.Implements[encoding.TextUnmarshaler](typ) {
			return nil
		}
		return trial{typ, textMethods}.text()
	case hasSQL && (jsonfields.IsMarshaler(typ) || !slices.ContainsFunc(fields, isContent)):
		return trial{typ, sqlMethods}.column()
	default:
		return nil
	}
}

func isValid(field jsonfields.Field) bool {
	return field.Declared.Name == "Valid" && field.Type.Kind() == reflect.Bool
}

// wrapperOf returns the form of a struct that has the field Valid and one other.
func wrapperOf(typ reflect.Type, fields []jsonfields.Field) *Form {
	at := slices.IndexFunc(fields, isValid)
	if len(fields) != 2 || at < 0 || !fields[1-at].Declared.IsExported() || fields[0].MayLack {
		return nil
	}
	form := &Form{Type: fields[1-at].Type, Content: &fields[1-at], Valid: &fields[at]}
	// A type whose JSON has another unit or spelling than its field decides for itself.
	for _, sample := range []string{`7`, `" Tea"`} {
		outer, inner := reflect.New(typ), reflect.New(form.Type)
		if unmarshals(sample, outer) && unmarshals(sample, inner) &&
			!reflect.DeepEqual(outer.Elem().FieldByIndex(form.Content.Index).Interface(), inner.Elem().Interface()) {
			return nil
		}
	}
	return form
}

// trial passes samples through the methods of a type.
type trial struct {
	typ reflect.Type
	methods
}

// recovered runs methods of a foreign type, which may panic at a value that they do not expect.
func recovered(call func() error) (err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("panic: %v", cause)
		}
	}()
	return call()
}

func succeeds(call func() error) bool { return recovered(call) == nil }

func unmarshals(text string, pointer reflect.Value) bool {
	return succeeds(func() error { return json.Unmarshal([]byte(text), pointer.Interface()) })
}

// read returns the single value behind a pointer, and its JSON if the type writes that itself.
func (t trial) read(pointer reflect.Value) (single any, asJSON string) {
	if !succeeds(func() (err error) { single, err = t.get(pointer.Interface()); return err }) {
		return nil, ""
	}
	if own, ok := pointer.Interface().(json.Marshaler); ok {
		succeeds(func() error { text, err := own.MarshalJSON(); asJSON = string(text); return err })
	} else if jsonfields.WritesJSON(t.typ) {
		succeeds(func() error { text, err := json.Marshal(pointer.Interface()); asJSON = string(text); return err })
	}
	return single, asJSON
}

// echo returns what a sample becomes. That is nil if the type refuses it, or if its JSON has more or means otherwise.
func (t trial) echo(sample any) (single any, asJSON string) {
	pointer, twin := reflect.New(t.typ), reflect.New(t.typ)
	if !succeeds(func() error { return t.set(pointer.Interface(), sample) }) {
		return nil, ""
	}
	if single, asJSON = t.read(pointer); strings.HasPrefix(asJSON, "{") || strings.HasPrefix(asJSON, "[") {
		return nil, ""
	}
	if text, _ := json.Marshal(single); unmarshals(string(text), twin) {
		if other, _ := t.read(twin); !reflect.DeepEqual(other, single) {
			return nil, ""
		}
	}
	return single, asJSON
}

// keeps tells whether a text returns unchanged, apart from zeros after a point.
func (t trial) keeps(sample string) bool {
	single, _ := t.echo(sample)
	text, _ := single.(string)
	return text == sample || strings.TrimRight(text, "0") == sample+"."
}

// labelled returns the form of a type that has a logical type.
func (t trial) labelled() *Form {
	if t.typ.Kind() == reflect.String || t.keeps("tea") || t.keeps("1/3") {
		return nil
	}
	if single, asJSON := t.echo(sampleTime); reflect.TypeOf(single) == timeType || single == sampleTime.Format(time.RFC3339) {
		if asJSON == strconv.Quote(sampleTime.Format(time.DateOnly)) && reflect.TypeOf(single) == timeType {
			return &Form{Type: timeType, Label: "date", methods: t.methods}
		}
		return &Form{Type: timeType, Label: "timestamp(ns,utc)", methods: t.methods}
	}
	zero, _ := t.read(reflect.New(t.typ))
	for _, label := range labels {
		if text, _ := zero.(string); (text == "" || label.zero.MatchString(text)) && t.keeps(label.sample) {
			if label.name == "decimal" && !t.writesOnlyDecimals() {
				return nil
			}
			form := &Form{Type: stringType, Label: label.name, methods: t.methods}
			if id := reflect.New(t.typ).Elem(); label.name == "uuid" && id.CanConvert(reflect.TypeFor[[16]byte]()) {
				form.IsRawUUID = form.Set(id, sampleUUID) == nil && string(id.Bytes()) == sampleUUIDBytes
			}
			return form
		}
	}
	return nil
}

// writesOnlyDecimals tells a decimal from other types that take digits: a hexadecimal ID, a code with leading zeros,
// a size with a unit, or an enum that writes unknown values as numbers.
func (t trial) writesOnlyDecimals() bool {
	if slices.ContainsFunc([]string{"ff", "FF", "007"}, t.keeps) {
		return false
	}
	pointer := reflect.New(t.typ)
	for number := int64(-1); number <= 1024 && pointer.Elem().CanInt(); number++ {
		pointer.Elem().SetInt(number)
		single, _ := t.read(pointer)
		if text, _ := single.(string); text != "" && !isDecimal(PlainDecimal(text)) {
			return false
		}
	}
	return true
}

// TextOfOne returns what an integer type writes for 1, as its text or else as a string of JSON. It is empty otherwise.
func TextOfOne(typ reflect.Type) string {
	pointer := reflect.New(typ)
	pointer.Elem().Set(reflect.ValueOf(1).Convert(typ))
	var text string
	succeeds(func() (err error) {
		if jsonfields.WritesText(typ) {
			text, err = jsonfields.Text(pointer.Interface())
			return err
		}
		written, _ := json.Marshal(pointer.Interface())
		return json.Unmarshal(written, &text)
	})
	return text
}

// text returns the form of a type with MarshalText: a logical type, or a plain text if its JSON is just that text.
func (t trial) text() *Form {
	if form := t.labelled(); form != nil {
		return form
	}
	zero, asJSON := t.read(reflect.New(t.typ))
	if text, ok := zero.(string); ok && asJSON == strconv.Quote(text) {
		return &Form{Type: stringType, methods: t.methods}
	}
	return nil
}

// column returns the form of a type with Value and Scan, if all its values seem to have one type.
func (t trial) column() *Form {
	if form := t.labelled(); form != nil {
		return form
	}
	var types []reflect.Type
	if zero, _ := t.read(reflect.New(t.typ)); zero != nil && !jsonfields.IsMarshaler(t.typ) {
		types = append(types, reflect.TypeOf(zero))
	}
	samples := []any{int64(1), 1.5, true, "tea", []byte("tea")}
	for _, sample := range samples {
		if single, _ := t.echo(sample); single != nil {
			types = append(types, reflect.TypeOf(single))
		}
	}
	if types = slices.Compact(types); len(types) != 1 ||
		!slices.ContainsFunc(samples, func(sample any) bool { return reflect.TypeOf(sample) == types[0] }) {
		return nil
	}
	return &Form{Type: types[0], methods: methods{t.get, scanTextOrBytes}}
}

// scanTextOrBytes offers a text in both ways, because a Scan often takes only the one that its author's driver uses.
func scanTextOrBytes(pointer, value any) error {
	var other any
	switch value := value.(type) {
	case string:
		other = []byte(value)
	case []byte:
		other = string(value)
	default:
		return sqlMethods.set(pointer, value)
	}
	if succeeds(func() error { return sqlMethods.set(pointer, value) }) {
		return nil
	}
	reflect.ValueOf(pointer).Elem().SetZero()
	return recovered(func() error { return sqlMethods.set(pointer, other) })
}
