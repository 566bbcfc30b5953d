package hollowcast

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"sync"
	"time"

	"hollowcast/internal/scalar"
)

// hasSpellings tells whether the type is a text whose values can be written in several ways, of which one is stored.
func (t *valueType) hasSpellings() bool {
	return t.kind == kindText && (t.label == "uuid" || t.label == "ip" || t.label == "network" || t.isLongDecimal() ||
		t.label == "json" || t.isTime() || t.isClock())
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
	case typ.label == "json":
		var compact bytes.Buffer
		if json.Compact(&compact, []byte(given)) == nil {
			return append(text[:0], compact.Bytes()...)
		}
	case typ.isLongDecimal():
		if number, ok := parseDecimal(given); ok {
			return number.appendTo(text[:0], typ.places())
		}
	case isAsStored(given, typ.label) && strings.HasSuffix(given, "Z") == strings.Contains(typ.label, ","):
		return append(text[:0], given...)
	case typ.isClock():
		if parts := clockNotation().FindStringSubmatch(given); parts != nil {
			if clock := clockOf(parts[1], parts[2], parts[3], parts[4]); clock <= wholeDay {
				return appendClock(text[:0], clock)
			}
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

const (
	clockPattern  = `(\d\d?):([0-5]\d)(?::([0-5]\d)(?:[.,](\d{1,9})0*)?)?`
	offsetPattern = `\s*(?:Z|UTC|([-+])([01]\d|2[0-3])(?::?([0-5]\d)(?::?([0-5]\d))?)?)`
)

// These are the notations that publish takes.
var (
	clockNotation  = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^` + clockPattern + `$`) })
	momentNotation = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?i)^(\d{4}-\d\d-\d\d)(?:[T ]` + clockPattern + `(?:` + offsetPattern + `)?)?$`)
	})
)

// parseMoment reads a date or a timestamp. Only a field with a zone takes an offset, and a date takes only midnight.
func parseMoment(text, label string) (time.Time, bool) {
	parts := momentNotation().FindStringSubmatch(text)
	if parts == nil {
		return time.Time{}, false
	}
	day, err := time.Parse(time.DateOnly, parts[1])
	clock, offset := clockOf(parts[2], parts[3], parts[4], parts[5]), clockOf(parts[7], parts[8], parts[9], "")
	if parts[6] == "-" {
		offset = -offset
	}
	fits := clock <= wholeDay && (offset == 0 || strings.Contains(label, ",")) && (label != "date" || clock%wholeDay == 0)
	return day.Add(clock - offset), err == nil && fits
}

const wholeDay = 24 * time.Hour

// clockOf adds up digits, of which any may be empty.
func clockOf(hours, minutes, seconds, fraction string) time.Duration {
	clock, _ := time.ParseDuration(fmt.Sprintf("0%sh0%sm0%s.%s0s", hours, minutes, seconds, fraction))
	return clock
}

// isTimeOrBeginning tells whether a text sorts rightly among stored dates or times, as 2026-03 does.
func isTimeOrBeginning(text []byte, label string) bool {
	kind, _, _ := strings.Cut(label, "(")
	form := timeForms[kind]
	// Far years and one infinity begin with a sign.
	if len(text) > 0 && (text[0] == '-' || text[0] == '+') || strings.HasPrefix("infinity", string(text)) {
		return true
	}
	text = bytes.TrimSuffix(text, []byte("Z"))
	fits := len(text) <= len(form)
	for at := 0; fits && at < len(text); at++ {
		fits = text[at] == form[at] || form[at] == '0' && text[at]-'0' <= 9
	}
	return fits
}

// isInCalendar is false for a date or time, or the beginning of one, whose digits are out of range, such as 2026-13.
func isInCalendar(text string, typ *valueType) bool {
	const earliest = "2000-01-01T00:00:00"
	if !typ.isTime() && !typ.isClock() {
		return true
	}
	text = strings.TrimSuffix(string(respelled([]byte(text), typ)), "Z")
	if text == "" || text[0]-'0' > 9 || text == "24:00:00" {
		// Far years and the infinities begin with a sign or a letter.
		return true
	} else if typ.isClock() {
		text = "2000-01-01T" + text
	}
	text = strings.TrimSuffix(text, ".")
	_, err := time.Parse("2006-01-02T15:04:05", text+earliest[min(len(text), len(earliest)):])
	return err == nil
}
