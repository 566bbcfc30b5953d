package producer

import (
	"cmp"
	"fmt"
	"math/big"
	"reflect"
	"strings"
	"time"

	"hollowcast/internal/jsonfields"
	"hollowcast/internal/scalar"
)

// writesText tells whether a type without a form is stored by MarshalText, rather than as JSON or by its structure.
func writesText(typ reflect.Type, at place) bool {
	return jsonfields.WritesText(typ) && at.label != "json" &&
		(at.label != "" || at.isKey || at.isText || !jsonfields.WritesJSON(typ))
}

// scalarShape returns the shape of a type of another library as a single value. It has no encoder if the type has no
// such form, or if the field must keep another type that the dataset has stored for it.
func (t *table) scalarShape(typ reflect.Type, at place) (shape, error) {
	form := scalar.Of(typ)
	if form == nil || at.label == "json" || at.isText && writesText(typ, at) ||
		at.label != "" && form.Label == "" && form.Content == nil && jsonfields.IsMarshaler(typ) {
		return shape{}, nil
	}
	stored, err := t.stored(at)
	if err != nil {
		return shape{}, err
	}
	if t.unmarshaler != nil && stored.typ == "" && at.label == "" && !writesText(typ, at) {
		return shape{}, nil // That method expects what encoding/json writes.
	} else if typ == reflect.TypeFor[big.Float]() && at.label == "" {
		return shape{}, invalid("%s.%s is a big.Float, which would return with another precision; "+
			`use a decimal type, or accept that with the tag hollowcast:"decimal" or "text"`, t.name, at.column)
	}
	single := methodShape(form, at.label, stored, checkedGetter(form, typ, at))
	if form.Content != nil && !stored.isWrapper {
		if single, err = t.shape(form.Type, at.within("")); err != nil {
			return shape{}, err
		}
		single.encode = whenValid(form, checked(single.encode, innerNull))
	}
	// A list has no null numbers or structs, and JSON would not tell the wrapper from its content.
	canBeNull := single.stored == "Text" || single.stored == "Data" || strings.HasPrefix(single.stored, "List(")
	if single.label == "json" || strings.HasSuffix(at.column, "[]") && form.Content != nil && !canBeNull {
		return shape{}, nil
	}
	switch {
	case stored.label == "json" && !writesText(typ, at):
	case stored.isWrapper || stored.typ == "Struct" && form.Content == nil:
	case stored.typ == "Text" && stored.label == "" && at.label == "" && writesText(typ, at) && (single.stored != "Text" || form.Content == nil):
	case at.label != "" && jsonfields.IsMarshaler(typ) && !canBeNull && form.Content != nil:
	default:
		single.isOptional = true
		return single, nil
	}
	return shape{}, nil
}

// getter returns the single value that stands for a value, or nil for null.
type getter func(reflect.Value) (any, error)

// checkedGetter reads each value back, because a form is inferred from a few samples. It compares only numbers and
// strings: a struct can hold one value in several ways.
func checkedGetter(form *scalar.Form, typ reflect.Type, at place) getter {
	if form.IsRawUUID || at.label != "" {
		return form.Get
	}
	remedy := "make Scan accept what Value returns"
	if jsonfields.WritesText(typ) {
		remedy = `correct its MarshalText and UnmarshalText, or store the text as it is with the tag hollowcast:"text"`
	}
	back, isPlain := reflect.New(typ).Elem(), plain[typ.Kind()].encode != nil
	return func(value reflect.Value) (any, error) {
		single, err := form.Get(value)
		if single == nil || err != nil {
			return single, err
		}
		if err := form.ReadBack(back, single); err != nil {
			return single, unreadable(typ, err, remedy)
		} else if isPlain && !resembles(value, back, 0) {
			return single, changed(typ, remedy)
		}
		return single, nil
	}
}

// methodShape returns the shape of a form whose value a method returns. A stored text keeps its label.
func methodShape(form *scalar.Form, label string, stored storedField, get getter) shape {
	single := shape{stored: cmp.Or(plain[form.Type.Kind()].stored, "Text"), label: cmp.Or(label, form.Label)}
	if form.Type.Kind() == reflect.Slice {
		single.stored = "Data"
	} else if stored.typ == "Text" && stored.label != "json" && label == "" {
		single.label = stored.label
	}
	writeTime := moment(single.label)
	single.encode = func(out *output, value reflect.Value) error {
		result, err := get(value)
		switch result := result.(type) {
		case nil:
			out.add("null")
			return err
		case time.Time:
			return cmp.Or(err, writeTime(out, reflect.ValueOf(&result).Elem()))
		case []byte:
			return cmp.Or(err, data(out, reflect.ValueOf(result)))
		case bool, int64, float64, string:
			return cmp.Or(err, plain[reflect.TypeOf(result).Kind()].encode(out, reflect.ValueOf(result)))
		default:
			return cmp.Or(err, fmt.Errorf("its method Value returns a %T, but must return a %v", result, form.Type))
		}
	}
	return single
}

func whenValid(form *scalar.Form, content encoder) encoder {
	return func(out *output, value reflect.Value) error {
		if !value.FieldByIndex(form.Valid.Index).Bool() {
			return out.set(append(out.bytes, "null"...))
		}
		return content(out, value.FieldByIndex(form.Content.Index))
	}
}
