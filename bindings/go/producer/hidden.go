package producer

import (
	"reflect"
	"regexp"
	"strings"
	"time"

	"hollowcast/internal/jsonfields"
	"hollowcast/internal/scalar"
)

// A serializer, such as MarshalJSON or MarshalText, often masks or leaves out a secret. So a value is stored without
// its serializer only if the program includes it. Types decide that, because no output tells what another one hides.

// libraries matches the packages whose serializers are known to write the whole value.
var libraries = regexp.MustCompile(`^(log/slog|math/big|github\.com/` +
	`(cockroachdb/apd|gofrs/uuid|google/uuid|guregu/null|jackc/pgx|shopspring/decimal)(/.*)?)$`)

var enumName = regexp.MustCompile(`^\pL\D*$`)

// refuseHiddenFields refuses a record with a serializer, unless each of its fields is included or in the key.
func (t *table) refuseHiddenFields(fields []field) error {
	var hidden []string
	for _, field := range fields {
		if !field.isIncluded && !field.isKey {
			hidden = append(hidden, field.Name)
		}
	}
	if len(hidden) == 0 || !jsonfields.IsMarshaler(t.record) || t.cycle.included[t.record] {
		return nil
	}
	return invalid(`%v has a serializer such as MarshalJSON, which may hide these fields, but they would reach all consumers: %s; `+
		`give each the tag json:"-" to leave it out or hollowcast:"include" to publish it, or pass IncludeFields[%[1]v]() to publish all`,
		t.record, strings.Join(hidden, ", "))
}

// refuseHiddenValue refuses a value whose type has a serializer, unless it is included or the serializer only formats.
func (t *table) refuseHiddenValue(typ reflect.Type, at place) error {
	if t.includes(typ, at) || at.isText || libraries.MatchString(typ.PkgPath()) || isFormatted(typ) {
		return nil
	}
	return invalid(`%s.%s would reach all consumers, but a serializer of %v, such as MarshalJSON, may hide it; give it the tag json:"-" `+
		`to leave it out, hollowcast:"include" to publish its value, or hollowcast:"json" to store what that method writes`,
		t.name, at.column, typ)
}

func (t *table) includes(typ reflect.Type, at place) bool {
	return at.isIncluded || t.cycle.included[typ]
}

// isWriteOnly tells whether a type has a serializer but no method that reads its output, as a mask has.
func isWriteOnly(typ reflect.Type) bool {
	return jsonfields.IsMarshaler(typ) && !jsonfields.ReadsItself(typ)
}

// isFormatted tells whether a type is a time, a duration, a bool or an enum, all of which have many usual spellings.
func isFormatted(typ reflect.Type) bool {
	switch form := scalar.Of(typ); {
	case typ == reflect.TypeFor[time.Time]() || typ == reflect.TypeFor[time.Duration]() || typ.Kind() == reflect.Bool:
		return true
	case form != nil && form.Type != typ && (form.Label == "time(us)" || isFormatted(form.Type)):
		return true
	case typ.Kind() >= reflect.Int && typ.Kind() <= reflect.Uint64 && jsonfields.ReadsItself(typ):
		// Go declares no enums. Unlike an amount, an enum has a name for 1, and unlike a mask, it can read its names.
		name := scalar.TextOfOne(typ)
		return enumName.MatchString(name) || name == time.Nanosecond.String()
	default:
		return false
	}
}
