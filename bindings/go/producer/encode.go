package producer

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"math"
	"reflect"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"hollowcast"
	"hollowcast/internal/exactjson"
	"hollowcast/internal/jsonfields"
)

// encoder writes an addressable value as JSON. encoding/json would refuse NaN and replace invalid UTF-8.
type encoder func(out *output, value reflect.Value) error

type output struct {
	bytes []byte
	depth int
}

func (out *output) add(text string) { out.bytes = append(out.bytes, text...) }

func (out *output) set(bytes []byte) error {
	out.bytes = bytes
	return nil
}

// end closes a list or an object, in which a comma follows each element.
func (out *output) end(bracket byte) error {
	return out.set(append(bytes.TrimSuffix(out.bytes, []byte(",")), bracket))
}

func (out *output) text(text string) error {
	if !utf8.ValidString(text) {
		return exactjson.ErrNoUTF8
	}
	out.add(`"`)
	from := 0
	for at := range len(text) {
		if letter := text[at]; letter < ' ' || letter == '"' || letter == '\\' {
			out.bytes, from = fmt.Appendf(append(out.bytes, text[from:at]...), `\u%04x`, letter), at+1
		}
	}
	return out.set(append(append(out.bytes, text[from:]...), '"'))
}

var plain = map[reflect.Kind]struct {
	stored string
	encode encoder
}{
	reflect.Bool:   {"Bool", func(out *output, v reflect.Value) error { return out.set(strconv.AppendBool(out.bytes, v.Bool())) }},
	reflect.String: {"Text", func(out *output, v reflect.Value) error { return out.text(v.String()) }},
	reflect.Int:    {"Int64", signed}, reflect.Int8: {"Int8", signed}, reflect.Int16: {"Int16", signed},
	reflect.Int32: {"Int32", signed}, reflect.Int64: {"Int64", signed},
	reflect.Uint: {"UInt64", unsigned}, reflect.Uint8: {"UInt8", unsigned}, reflect.Uint16: {"UInt16", unsigned},
	reflect.Uint32: {"UInt32", unsigned}, reflect.Uint64: {"UInt64", unsigned},
	reflect.Float32: {"Float32", float}, reflect.Float64: {"Float64", float},
}

func signed(out *output, value reflect.Value) error {
	return out.set(strconv.AppendInt(out.bytes, value.Int(), 10))
}

func unsigned(out *output, value reflect.Value) error {
	return out.set(strconv.AppendUint(out.bytes, value.Uint(), 10))
}

func float(out *output, value reflect.Value) error {
	switch number := value.Float(); {
	case math.IsNaN(number):
		return out.text("NaN")
	case math.IsInf(number, 1):
		return out.text("Infinity")
	case math.IsInf(number, -1):
		return out.text("-Infinity")
	default:
		return out.set(strconv.AppendFloat(out.bytes, number, 'g', -1, value.Type().Bits()))
	}
}

func data(out *output, value reflect.Value) error {
	return out.set(append(base64.StdEncoding.AppendEncode(append(out.bytes, '"'), value.Bytes()), '"'))
}

func decimal(out *output, value reflect.Value) error {
	if value.String() == "" {
		return out.set(append(out.bytes, "null"...))
	}
	return out.text(value.String())
}

func isWithoutZone(label string) bool {
	return strings.HasPrefix(label, "timestamp(") && !strings.Contains(label, ",")
}

// moment writes a time. A date is its day in its own zone, and a timestamp without a zone is taken as UTC.
func moment(label string) encoder {
	form := time.RFC3339Nano
	if label == "date" {
		form = time.DateOnly
	} else if isWithoutZone(label) {
		form = strings.TrimSuffix(form, "Z07:00")
	}
	return func(out *output, value reflect.Value) error {
		at := *value.Addr().Interface().(*time.Time)
		if label != "date" {
			at = at.UTC()
		}
		if out.add(`"`); at.Year() > 9999 {
			out.add("+")
		}
		return out.set(append(at.AppendFormat(out.bytes, form), '"'))
	}
}

func duration(label string) encoder {
	unit := cmp.Or(map[string]int64{"duration(s)": 1e9, "duration(ms)": 1e6, "duration(us)": 1e3}[strings.ToLower(label)], 1)
	return func(out *output, value reflect.Value) error {
		if value.Int()%unit != 0 {
			return fmt.Errorf("%v does not fit %s; truncate it", time.Duration(value.Int()), label)
		}
		return out.set(strconv.AppendInt(out.bytes, value.Int()/unit, 10))
	}
}

// clock writes the time since midnight. The program refuses one outside the day.
func clock(out *output, value reflect.Value) error {
	seconds := value.Int() / 1e9
	return out.text(fmt.Sprintf("%02d:%02d:%02d.%09d", seconds/3600, seconds/60%60, seconds%60, value.Int()%1e9))
}

func marshalText(out *output, value reflect.Value) error {
	text, err := jsonfields.Text(value.Addr().Interface())
	return cmp.Or(err, out.text(text))
}

func bareUUID(out *output, value reflect.Value) error {
	return out.text(hollowcast.UUID(value.Bytes()).String())
}

// address writes a [netip.Addr] or a [netip.Prefix]. The zero value is null.
func address(out *output, value reflect.Value) error {
	if value.IsZero() {
		return out.set(append(out.bytes, "null"...))
	}
	return marshalText(out, value)
}

func marshalJSON(out *output, value reflect.Value) error {
	text, err := exactjson.Marshal(value.Addr().Interface())
	return cmp.Or(err, out.set(append(out.bytes, text...)))
}

// quoted writes the JSON of a value as a text.
func quoted(inner encoder) encoder {
	return nullable(func(out *output, value reflect.Value) error {
		var own output
		err := inner(&own, value)
		return cmp.Or(err, out.text(string(own.bytes)))
	})
}

func nullable(inner encoder) encoder {
	return func(out *output, value reflect.Value) error {
		if kind := value.Kind(); (kind == reflect.Pointer || kind == reflect.Slice || kind == reflect.Map) && value.IsNil() {
			return out.set(append(out.bytes, "null"...))
		}
		return inner(out, value)
	}
}

func indirect(inner encoder) encoder {
	return func(out *output, value reflect.Value) error { return inner(out, value.Elem()) }
}

// required writes a value, or what it points to.
func required(inner encoder) encoder {
	return func(out *output, value reflect.Value) error {
		if value = reflect.Indirect(value); !value.IsValid() {
			return errors.New("it is nil")
		}
		return inner(out, value)
	}
}

func list(element encoder) encoder {
	return func(out *output, value reflect.Value) error {
		out.add("[")
		for at := range value.Len() {
			if err := element(out, value.Index(at)); err != nil {
				return err
			}
			out.add(",")
		}
		return out.end(']')
	}
}

// keyText returns the encoder for the keys of a map, or nil if encoding/json has none.
func keyText(typ reflect.Type) encoder {
	switch kind := typ.Kind(); {
	case kind != reflect.String && jsonfields.WritesText(typ):
		return marshalText
	case kind == reflect.String:
		return plain[kind].encode
	case kind >= reflect.Int && kind <= reflect.Uint64:
		return quoted(plain[kind].encode)
	default:
		return nil
	}
}

// entries writes a map in any order, since the program sorts it.
func entries(typ reflect.Type, name, element encoder) encoder {
	return func(out *output, value reflect.Value) error {
		key, member := reflect.New(typ.Key()).Elem(), reflect.New(typ.Elem()).Elem()
		out.add("{")
		for entry := value.MapRange(); entry.Next(); out.add(",") {
			key.SetIterKey(entry)
			member.SetIterValue(entry)
			err := name(out, key)
			if out.add(":"); err != nil {
				return err
			} else if err := element(out, member); err != nil {
				return err
			}
		}
		return out.end('}')
	}
}

// object writes a struct. Its fields may get their encoders later.
func object(fields []field) encoder {
	names := make([]output, len(fields))
	for at, field := range fields {
		_ = names[at].text(field.Name)
	}
	return func(out *output, value reflect.Value) error {
		if out.depth++; out.depth > deepest {
			return fmt.Errorf("it has more than %d levels, or contains itself; refer to records by their keys", deepest)
		}
		out.add("{")
		for at := range fields {
			member, err := value, error(nil)
			if index := fields[at].Index; index != nil {
				member, err = value.FieldByIndexErr(index)
			}
			if err != nil {
				continue // An embedded pointer is nil.
			}
			out.bytes = append(append(out.bytes, names[at].bytes...), ':')
			if err := fields[at].encode(out, member); err != nil {
				return fmt.Errorf("%s: %w", fields[at].Name, err)
			}
			out.add(",")
		}
		out.depth--
		return out.end('}')
	}
}
