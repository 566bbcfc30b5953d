package hollowcast

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"strings"
	"time"

	"hollowcast/internal/scalar"
)

// hasSpellings tells whether the type is a text whose values can be written in several ways, of which one is stored.
func (t *valueType) hasSpellings() bool {
	return t.kind == kindText && (t.label == "uuid" || t.label == "ip" || t.label == "network" || t.isLongDecimal() ||
		t.isTime() || t.isClock())
}

func (t *valueType) isClock() bool { return t.kind == kindText && strings.HasPrefix(t.label, "time(") }

// respelled returns the spelling that a writer stores for a text. It may overwrite the text. A text that is no value of
// the logical type stays as it is.
func respelled(text []byte, typ *valueType) []byte {
	if typ.label == "uuid" {
		return respelledUUID(text)
	}
	given := strings.Trim(string(text), asciiSpace)
	switch {
	case typ.label == "ip":
		if address := parseAddress(given); address.IsValid() {
			return address.AppendTo(text[:0])
		}
	case typ.label == "network":
		if network := parseNetwork(given); network.IsValid() {
			return network.AppendTo(text[:0])
		}
	case typ.isLongDecimal():
		if number, ok := parseDecimal(given); ok {
			return number.appendTo(text[:0], typ.places())
		}
	case isAsStored(given, typ.label) && !strings.HasPrefix(typ.label, "timestamp"):
		return append(text[:0], given...)
	case typ.isClock():
		if moment, ok := parseAny(given, time.TimeOnly, "15:04"); ok {
			return appendClock(text[:0], moment.Sub(moment.Truncate(24*time.Hour)))
		}
	case strings.EqualFold(strings.TrimPrefix(given, "-"), "infinity"):
		return append(text[:0], strings.ToLower(given)...)
	default:
		if moment, ok := parseMoment(given, typ.label); ok {
			text, _ = appendTime(text[:0], moment.Unix(), moment.Nanosecond(), typ.label)
		}
	}
	return text
}

// respelledUUID takes 32 digits with the usual hyphens or none, also in braces. The beginning of a UUID, which a sorted
// index takes, only gets small letters.
func respelledUUID(text []byte) []byte {
	for at, letter := range text {
		if letter-'A' <= 'F'-'A' {
			text[at] += 'a' - 'A'
		}
	}
	if len(text) == 36 && text[8] == '-' {
		return text
	}
	digits := bytes.Trim(text, asciiSpace)
	if len(digits) > 2 && digits[0] == '{' && digits[len(digits)-1] == '}' {
		digits = digits[1 : len(digits)-1]
	}
	id, ok := parseUUID(digits)
	if len(digits) == 2*len(id) {
		_, err := hex.Decode(id[:], digits)
		ok = err == nil
	}
	if !ok {
		return text
	}
	return id.appendTo(text[:0])
}

// parseDecimal reads a number of a length that can be stored, and returns it without an exponent or further zeros.
func parseDecimal(text string) (Decimal, bool) {
	for _, word := range []Decimal{"NaN", "Infinity", "-Infinity"} {
		if strings.EqualFold(text, string(word)) {
			return word, true
		}
	}
	digits, point, ok := significantDigits([]byte(text))
	if !ok || max(point, len(digits)-point) > mostDigits {
		return "", false
	}
	sign := ""
	if text[0] == '-' {
		sign = "-"
	}
	return Decimal(scalar.PlainDecimal(fmt.Sprintf("%s0.%s0e%d", sign, string(digits), point))), true
}

// parseMoment reads a date or a timestamp. Only a field with a zone takes an offset, and a date takes only midnight.
func parseMoment(text, label string) (time.Time, bool) {
	moment, ok := parseAny(strings.Replace(strings.ToUpper(text), " ", "T", 1),
		time.RFC3339, "2006-01-02T15:04:05", time.DateOnly, "2006-01-02T15:04:05Z0700", "2006-01-02T15:04:05Z07",
		"2006-01-02T15:04Z07:00", "2006-01-02T15:04")
	_, offset := moment.Zone()
	return moment, ok && (offset == 0 || strings.Contains(label, ",")) &&
		(label != "date" || moment.Equal(moment.Truncate(24*time.Hour)))
}

func parseAny(text string, forms ...string) (time.Time, bool) {
	for _, form := range forms {
		if moment, err := time.Parse(form, text); err == nil {
			return moment, true
		}
	}
	return time.Time{}, false
}
