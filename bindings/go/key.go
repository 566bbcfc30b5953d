package hollowcast

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"math"
	"net"
	"net/netip"
	"reflect"
	"slices"
	"sort"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"hollowcast/internal/scalar"
)

// integer is a number from -2^63 to 2^64-1.
type integer struct {
	bits       uint64
	isNegative bool
}

// toInteger converts a value of the user for a field that holds a bool, an integer or an enum.
// No function of this file lets its argument escape, so that passing a key allocates nothing.
func toInteger(given any, typ *valueType) (integer, bool) {
	switch value := given.(type) {
	case time.Duration:
		unit := durationUnits[typ.label]
		return integer{uint64(value / max(unit, 1)), value < 0}, unit != 0 && value%unit == 0
	case Decimal:
		return value.integer()
	case Value:
		switch value.kind() {
		case kindBool:
			return integer{bits: value.bits}, typ.kind == kindBool
		case kindInt, kindUint, kindEnum:
			return value.integer(), typ.kind != kindBool
		case kindFloat:
			return wholeNumber(value.float(), typ)
		default:
			return parseInteger(string(value.appendBytes(make([]byte, 0, 32))), typ)
		}
	}
	switch value := reflect.ValueOf(given); {
	case value.Kind() == reflect.Bool && value.Bool():
		return integer{bits: 1}, typ.kind == kindBool
	case value.Kind() == reflect.Bool:
		return integer{}, typ.kind == kindBool
	case value.CanInt():
		return integer{uint64(value.Int()), value.Int() < 0}, typ.kind != kindBool
	case value.CanUint():
		return integer{bits: value.Uint()}, typ.kind != kindBool
	case value.CanFloat():
		return wholeNumber(value.Float(), typ)
	case value.Kind() == reflect.String:
		return parseInteger(value.String(), typ)
	default:
		return integer{}, false
	}
}

// wholeNumber converts a float that has no fraction. From 2^53 on, it may be a rounded key, and stands for none.
func wholeNumber(number float64, typ *valueType) (integer, bool) {
	isExact := number == math.Trunc(number) && math.Abs(number) < 1<<53
	return integer{uint64(int64(number)), number < 0}, isExact && typ.kind != kindBool
}

// parseInteger reads the name of an enumerant, a bool or a whole number, as the field has it.
func parseInteger(text string, typ *valueType) (integer, bool) {
	names := typ.enumerants
	if typ.kind == kindBool {
		names, text = []string{"false", "true"}, strings.ToLower(text)
	} else if typ.kind != kindEnum {
		return Decimal(text).integer()
	}
	number := slices.Index(names, text)
	return integer{bits: uint64(number)}, number >= 0
}

// fits tells whether a field of the type can hold the number.
func (i integer) fits(typ *valueType) bool {
	switch {
	case typ.kind != kindInt:
		return !i.isNegative && i.bits>>typ.width == 0
	case i.isNegative:
		return ^i.bits>>(typ.width-1) == 0
	default:
		return i.bits>>(typ.width-1) == 0
	}
}

// toFloat converts a value of the user for a field that holds a float.
func toFloat(given any, typ *valueType) (number float64, ok bool) {
	switch value := reflect.ValueOf(given); {
	case value.CanFloat():
		number, ok = value.Float(), true
	case value.CanInt():
		number, ok = float64(value.Int()), true
	case value.CanUint():
		number, ok = float64(value.Uint()), true
	case value.Kind() == reflect.String:
		number, ok = parseFloat(value.String())
	default:
		if stored, _ := given.(Value); stored.kind() == kindText {
			number, ok = parseFloat(string(stored.appendBytes(make([]byte, 0, 32))))
		} else {
			number, ok = stored.float(), stored.typ != nil && stored.typ.isNumber()
		}
	}
	if typ.width == 32 {
		number = float64(float32(number))
	}
	return number, ok
}

func parseFloat(text string) (float64, bool) {
	number, err := strconv.ParseFloat(text, 64)
	return number, err == nil
}

// appendBytes appends a value of the user for a field that holds a Text or Data.
func appendBytes(buffer []byte, given any, typ *valueType) ([]byte, bool) {
	switch value := given.(type) {
	case time.Time:
		seconds := value.Unix()
		if !strings.Contains(typ.label, ",") {
			// A field without a zone has what a clock shows.
			_, offset := value.Zone()
			seconds += int64(offset)
		}
		return appendTime(buffer, seconds, value.Nanosecond(), typ.label)
	case time.Duration:
		return appendClock(buffer, value), strings.HasPrefix(typ.label, "time(")
	case UUID:
		return value.appendTo(buffer), typ.kind == kindText
	case Decimal:
		if typ.isLongDecimal() && strings.ContainsAny(string(value), "eE+") {
			value = Decimal(scalar.PlainDecimal(strings.Clone(string(value))))
		}
		return value.appendTo(buffer, typ.places()), true
	case string:
		return append(buffer, value...), true
	case json.RawMessage:
		return append(buffer, value...), true
	case []byte:
		if typ.isBase64() {
			return base64.StdEncoding.AppendEncode(buffer, value), true
		}
		return append(buffer, value...), true
	case Value:
		return value.appendBytes(buffer), value.isBytes()
	case net.IP:
		address, ok := netip.AddrFromSlice(value)
		return address.Unmap().AppendTo(buffer), ok && typ.kind == kindText
	case netip.Addr:
		return value.WithZone("").Unmap().AppendTo(buffer), value.IsValid() && typ.kind == kindText
	case netip.Prefix:
		value = storedNetwork(value)
		return value.AppendTo(buffer), value.IsValid() && typ.kind == kindText
	}
	if value := reflect.ValueOf(given); value.Kind() == reflect.String {
		return append(buffer, value.String()...), true
	} else if isRawUUID(value) {
		var id UUID
		for at := range id {
			id[at] = byte(value.Index(at).Uint())
		}
		return id.appendTo(buffer), typ.kind == kindText
	}
	return buffer, false
}

// appendKeyField appends the bytes that a value has in a primary key.
func appendKeyField(key []byte, given any, typ *valueType) ([]byte, bool) {
	if text, ok := given.(string); ok && typ.isPointer() {
		return appendKeyText(key, text), true
	} else if given = converted(given, typ); typ.isPointer() {
		start := len(key)
		key, ok := appendBytes(append(key, 0, 0, 0, 0), given, typ)
		binary.LittleEndian.PutUint32(key[start:], uint32(len(key)-start-4))
		return key, ok
	}
	number, ok := toInteger(given, typ)
	end := len(key) + (typ.width+7)/8
	return binary.LittleEndian.AppendUint64(key, number.bits)[:end], ok && number.fits(typ)
}

func appendKeyText(key []byte, text string) []byte {
	return append(binary.LittleEndian.AppendUint32(key, uint32(len(text))), text...)
}

// mayBeSpelledOtherwise is false for the types that are always appended as they are stored.
func mayBeSpelledOtherwise(given any) bool {
	switch given.(type) {
	case int, int32, int64, UUID, netip.Addr, netip.Prefix, time.Time:
		return false
	default:
		return true
	}
}

// appendRespelledKeyField is like appendKeyField, but also takes other spellings, and numbers for decimals and
// addresses.
func appendRespelledKeyField(key []byte, given any, typ *valueType) ([]byte, bool) {
	if !typ.hasSpellings() {
		return appendKeyField(key, given, typ)
	}
	var buffer [keyOnStack]byte
	given = converted(given, typ)
	text, ok := appendBytes(buffer[:0], given, typ)
	if !ok && (typ.isLongDecimal() || typ.label == "ip") {
		text = appendDigits(buffer[:0], given)
		ok = len(text) > 0
	}
	text = respelled(text, typ)
	return append(binary.LittleEndian.AppendUint32(key, uint32(len(text))), text...), ok
}

// cutKeyField tells whether the bytes of a primary key begin with a stored value, and returns the rest.
func cutKeyField(key []byte, stored Value, typ *valueType) ([]byte, bool) {
	if typ.isPointer() {
		end := 4 + int(binary.LittleEndian.Uint32(key))
		return key[end:], stored.hasBytes(key[4:end])
	}
	var padded [8]byte
	length := copy(padded[:], key[:(typ.width+7)/8])
	return key[length:], binary.LittleEndian.Uint64(padded[:]) == stored.bits
}

// appendIndexField appends the bytes that a value has in the key of an index. An open text may continue.
func appendIndexField(key []byte, given any, typ *valueType, isLast, isOpen bool) ([]byte, bool) {
	if isNull(given) {
		return append(key, 0), true
	}
	switch typ.kind {
	case kindText, kindData:
		var buffer [keyOnStack]byte
		if typ.label == "ip" || typ.label == "network" {
			text, ok := appendAddressKey(buffer[:0], given, typ)
			return appendIndexText(key, text, isLast, isOpen), ok
		}
		if typ.isLongDecimal() {
			var digits [keyOnStack]byte
			text, ok := appendSortableDecimal(buffer[:0], appendDigits(digits[:0], given))
			return appendIndexText(key, text, isLast, false), ok
		}
		text, ok := appendBytes(buffer[:0], given, typ)
		if ok && typ.label != "" && mayBeSpelledOtherwise(given) {
			text, ok = respelledForIndex(text, typ, isOpen)
		}
		if typ.isTime() {
			text = sortableTime(bytes.TrimSuffix(text, []byte("Z")))
		} else if typ.folding != nil {
			text = appendFolded(make([]byte, 0, keyOnStack), text, typ.folding)
		}
		return appendIndexText(key, text, isLast, isOpen), ok
	case kindFloat:
		number, ok := toFloat(given, typ)
		return binary.BigEndian.AppendUint64(append(key, 1), orderedBits(number)), ok
	default:
		number, ok := toInteger(given, typ)
		return appendIndexInteger(key, number), ok
	}
}

// respelledForIndex gives a text the spelling of an index. An open one may be the beginning of several values, such as
// a time without its seconds, and stays so. The result is false for a time that would sort wrongly.
func respelledForIndex(text []byte, typ *valueType, isOpen bool) ([]byte, bool) {
	switch {
	case typ.label == "uuid" || typ.label == "json" && !isOpen:
		return respelled(text, typ), true
	case !typ.isTime() && !typ.isClock(), isAsStored(string(text), typ.label):
		return text, true
	case !isOpen || !isTimeOrBeginning(text, typ.label):
		text = respelled(text, typ)
	}
	return text, isTimeOrBeginning(text, typ.label)
}

// sortableTime rewrites a date or timestamp that begins with a sign as an index has it.
func sortableTime(text []byte) []byte {
	if len(text) == 0 || text[0] != '-' && text[0] != '+' {
		return text
	}
	rest := bytes.TrimLeft(text[1:], "0123456789")
	switch year, err := strconv.Atoi(string(text[:len(text)-len(rest)])); {
	case err != nil:
		return []byte("!")
	case year < 0:
		return append(fmt.Appendf(nil, "-%06d", 1_000_000+year), rest...)
	default:
		return append(fmt.Appendf(nil, ":%06d", year), rest...)
	}
}

// isNull tells whether a value of the user stands for null, as the zero that [Value.Addr] returns for it does.
func isNull(given any) bool {
	switch value := given.(type) {
	case Value:
		return value.IsNull()
	case netip.Addr:
		return !value.IsValid()
	case netip.Prefix:
		return value == netip.Prefix{}
	default:
		return given == nil
	}
}

// appendFolded removes letter case with the agent's pairs of code points, since Go may know another version of Unicode.
func appendFolded(buffer, text, pairs []byte) []byte {
	pointAt := func(at int) rune { return rune(binary.LittleEndian.Uint32(pairs[4*at:])) }
	for len(text) > 0 {
		letter, size := utf8.DecodeRune(text)
		at, isFolded := int(letter-'A'), 'A' <= letter && letter <= 'Z'
		if letter >= utf8.RuneSelf {
			at, isFolded = sort.Find(len(pairs)/8, func(at int) int { return int(letter - pointAt(2*at)) })
		}
		if isFolded {
			buffer = utf8.AppendRune(buffer, pointAt(2*at+1))
		} else {
			buffer = append(buffer, text[:size]...)
		}
		text = text[size:]
	}
	return buffer
}

func appendIndexText(key, text []byte, isLast, isOpen bool) []byte {
	if len(text) == 0 && isOpen {
		return key
	}
	if len(text) == 0 || text[0] <= 1 {
		key = append(key, 1)
	}
	if isLast {
		return append(key, text...)
	}
	for _, letter := range text {
		if key = append(key, letter); letter == 0 {
			key = append(key, 1)
		}
	}
	if isOpen {
		return key
	}
	return append(key, 0, 0)
}

func appendIndexInteger(key []byte, number integer) []byte {
	magnitude, sign := number.bits, byte(0)
	if number.isNegative {
		magnitude, sign = ^magnitude, 0xFF
	}
	length := 0
	for magnitude>>(8*length) != 0 {
		length++
	}
	key = append(key, (0x80+byte(length))^sign)
	for at := length - 1; at >= 0; at-- {
		key = append(key, byte(number.bits>>(8*at)))
	}
	return key
}

func orderedBits(number float64) uint64 {
	switch {
	case math.IsNaN(number):
		return math.MaxUint64
	case number < 0:
		return ^math.Float64bits(number)
	default:
		return math.Float64bits(number) | 1<<63
	}
}
