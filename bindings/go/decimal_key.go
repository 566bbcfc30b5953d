package hollowcast

import (
	"bytes"
	"reflect"
	"strconv"
	"strings"
)

const (
	indexOnLongDecimal = "index-on-long-decimal"
	// mostDigits is the most digits that a decimal has before its point, and after it.
	mostDigits = 1000
)

// isLongDecimal tells whether the type is a decimal that is stored as a text.
func (t *valueType) isLongDecimal() bool {
	return t.kind == kindText && strings.HasPrefix(t.label, "decimal")
}

// appendDigits appends a number or text of the user, and nothing for other values. It does not let them escape.
func appendDigits(buffer []byte, given any) []byte {
	stored, _ := given.(Value)
	switch value := reflect.ValueOf(given); {
	case value.Kind() == reflect.String:
		return append(buffer, value.String()...)
	case value.CanInt():
		return strconv.AppendInt(buffer, value.Int(), 10)
	case value.CanUint():
		return strconv.AppendUint(buffer, value.Uint(), 10)
	case value.CanFloat() && value.Kind() == reflect.Float32:
		return strconv.AppendFloat(buffer, value.Float(), 'e', -1, 32)
	case value.CanFloat():
		return strconv.AppendFloat(buffer, value.Float(), 'e', -1, 64)
	case stored.kind() == kindInt:
		return strconv.AppendInt(buffer, int64(stored.integer().bits), 10)
	case stored.kind() == kindUint:
		return strconv.AppendUint(buffer, stored.bits, 10)
	case stored.kind() == kindFloat:
		return strconv.AppendFloat(buffer, stored.float(), 'e', -1, stored.typ.width)
	case stored.kind() == kindText:
		return stored.appendBytes(buffer)
	default:
		return buffer
	}
}

// appendSortableDecimal appends the text that a number such as -19.90 or 1e-7 has in an index. It overwrites the number.
func appendSortableDecimal(buffer, number []byte) ([]byte, bool) {
	switch string(number) {
	case "-Infinity", "-Inf":
		return append(buffer, "A-Infinity"...), true
	case "Infinity", "+Inf":
		return append(buffer, "DInfinity"...), true
	case "NaN":
		return append(buffer, "DNaN"...), true
	}
	isNegative := bytes.HasPrefix(number, []byte("-"))
	digits, point, ok := significantDigits(number)
	if !ok || max(point, len(digits)-point) > mostDigits {
		return buffer, false
	}
	whole, start := max(point, 0), len(buffer)
	buffer = append(buffer, 'C')
	for unit := 1000; unit > 0; unit /= 10 {
		buffer = append(buffer, '0'+byte(whole/unit%10))
	}
	for range -point {
		buffer = append(buffer, '0')
	}
	buffer = append(buffer, digits...)
	for range whole - len(digits) {
		buffer = append(buffer, '0')
	}
	if !isNegative || len(digits) == 0 {
		return buffer, true
	}
	buffer[start] = 'B'
	for at := start + 1; at < len(buffer); at++ {
		buffer[at] = '9' - buffer[at] + '0'
	}
	return append(buffer, '~'), true
}

// significantDigits overwrites a number with its digits, without zeros at either end, and tells where its point is.
func significantDigits(number []byte) (digits []byte, point int, ok bool) {
	if at := bytes.IndexAny(number, "eE"); at >= 0 {
		exponent, err := strconv.ParseInt(string(number[at+1:]), 10, 16)
		if err != nil {
			return nil, 0, false
		}
		number, point = number[:at], int(exponent)
	}
	if len(number) > 0 && (number[0] == '-' || number[0] == '+') {
		number = number[1:]
	}
	whole, fraction, _ := bytes.Cut(number, []byte("."))
	all := append(whole, fraction...)
	if len(all) == 0 || len(bytes.TrimLeft(all, "0123456789")) > 0 {
		return nil, 0, false
	} else if digits = bytes.TrimLeft(all, "0"); len(digits) == 0 {
		return nil, 0, true
	}
	return bytes.TrimRight(digits, "0"), point + len(digits) - len(fraction), true
}
