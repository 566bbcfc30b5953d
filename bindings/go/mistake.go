package hollowcast

import (
	"fmt"
	"net"
	"net/netip"
	"reflect"
	"strings"
	"time"

	"hollowcast/internal/jsonfields"
	"hollowcast/internal/scalar"
)

// mistake returns the error for a question that the program must not ask, whatever its data and its requests are.
func mistake(format string, values ...any) error {
	return &failure{ErrInvalid, "hollowcast: " + fmt.Sprintf(format, values...)}
}

// misread is the mistake of calling a method of [Value] that does not fit the stored type.
type misread struct {
	typ    *valueType
	method string
}

func (m misread) Error() string {
	return fmt.Sprintf("hollowcast: %s is %s, which cannot be read with %s; use the method for that type, "+
		"and pass Require to Open to refuse versions with another one", m.typ.place, m.typ.spelling(), m.method)
}

func (misread) Unwrap() error { return ErrInvalid }

// raise hands an error to a caller that can return it. Other callers pass nil, and panic.
func raise(err error, to *error) {
	if to == nil {
		panic(err)
	}
	*to = err
}

// hasWrongType takes a value that could not be searched for in a field. It tells whether that is due to its Go type.
// Otherwise the value is only malformed or out of range, as one from a request may be, and so no record has it.
func hasWrongType(given any, typ *valueType) bool {
	if given == nil {
		return true
	}
	// A nil pointer or an invalid sql.NullInt64 has the right type, and converts to nil.
	given = converted(given, typ)
	switch given.(type) {
	case nil, Value:
		return false
	case time.Duration:
		return durationUnits[typ.label] == 0
	case net.IP, netip.Addr, netip.Prefix:
		return typ.kind != kindText
	case time.Time, UUID:
		return true
	}
	switch value := reflect.ValueOf(given); {
	case value.Kind() == reflect.String:
		return false
	case value.CanInt() || value.CanUint() || value.CanFloat():
		return !typ.isNumber() && typ.kind != kindEnum && typ.label != "ip" && !typ.isLongDecimal()
	default:
		// The method that converts such a type has refused this value.
		return !typ.isPointer() || !jsonfields.IsMarshaler(value.Type()) && scalar.Of(value.Type()) == nil
	}
}

// spelling returns the stored type and the logical type, for messages.
func (t *valueType) spelling() string { return strings.TrimSpace(t.name + " " + t.label) }
