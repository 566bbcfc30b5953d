package hollowcast

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"math"
	"math/big"
	"runtime"
	"strconv"
	"strings"
	"time"
)

// infiniteYear lies beyond all years that can be stored.
const infiniteYear = 999_999

var durationUnits = map[string]time.Duration{
	"duration(s)": time.Second, "duration(ms)": time.Millisecond, "duration(us)": time.Microsecond, "duration(ns)": 1,
}

var timeForms = map[string]string{"date": "0000-00-00", "time": "00:00:00.000000000", "timestamp": "0000-00-00T00:00:00.000000000"}

// textFor returns the text of a logical type, if [Value.allows] the method.
func (v Value) textFor(method string, fits bool) string {
	if !v.allows(method, fits) {
		return ""
	}
	return v.Text()
}

// Time returns a value that has the logical type timestamp or date. One without a zone is taken as UTC. The infinities
// are in the years ±999999.
func (v Value) Time() time.Time {
	return parseStoredTime(v.textFor("Time", v.typ != nil && v.typ.isTime()))
}

func parseStoredTime(text string) time.Time {
	if parsed, ok := parseUsualTime(text); ok {
		return parsed
	}
	if sign, ok := strings.CutSuffix(text, "infinity"); ok {
		text = sign + strconv.Itoa(infiniteYear) + "-01-01"
	}
	if len(text) < len(time.DateOnly) {
		return time.Time{}
	}
	// The package time reads only years of four digits. 2000 has all days that another year can have.
	end := 1 + max(strings.IndexByte(text[1:], '-'), 0)
	year, err := strconv.Atoi(text[:end])
	for _, form := range [...]string{time.RFC3339Nano, "2006-01-02T15:04:05", time.DateOnly} {
		if parsed, other := time.Parse(form, "2000"+text[end:]); err == nil && other == nil {
			return parsed.AddDate(year-2000, 0, 0)
		}
	}
	return time.Time{}
}

// parseUsualTime reads a stored time whose year has four digits. The package time is fastest with RFC 3339.
func parseUsualTime(text string) (time.Time, bool) {
	if len(text) == len(time.DateOnly) {
		text += "T00:00:00Z"
	} else if !strings.HasSuffix(text, "Z") {
		text += "Z"
	}
	parsed, err := time.Parse(time.RFC3339, text)
	return parsed, err == nil
}

func parseClock(text string) (time.Duration, error) {
	return time.ParseDuration(strings.Replace(strings.Replace(text, ":", "h", 1), ":", "m", 1) + "s")
}

// Duration returns a duration, or for a time of day the time since midnight. It ends at about ±292 years, and
// [Record.Decode] returns an error for a longer one.
func (v Value) Duration() time.Duration {
	v.allows("Duration", v.isLabelled("duration(") || v.isLabelled("time("))
	duration, _ := v.duration()
	return duration
}

func (v Value) duration() (duration time.Duration, fits bool) {
	if v.isLabelled("time(") {
		clock, _ := parseClock(v.Text())
		return clock, true
	}
	if v.kind() != kindInt {
		return 0, true
	}
	switch count, unit := time.Duration(v.Int()), durationUnits[v.typ.label]; {
	case count > math.MaxInt64/max(unit, 1):
		return math.MaxInt64, false
	case count < math.MinInt64/max(unit, 1):
		return math.MinInt64, false
	default:
		return count * unit, true
	}
}

// appendTime appends a time as a field with the label of a timestamp or date stores it.
func appendTime(buffer []byte, seconds int64, nanoseconds int, label string) ([]byte, bool) {
	moment, fits := time.Unix(seconds, 0).UTC(), label == "date" || strings.HasPrefix(label, "timestamp")
	switch year := moment.Year(); {
	case year >= infiniteYear:
		return append(buffer, "infinity"...), fits
	case year <= -infiniteYear:
		return append(buffer, "-infinity"...), fits
	case year > 9999:
		buffer = append(buffer, '+')
	}
	if buffer = moment.AppendFormat(buffer, time.DateOnly); label == "date" {
		return buffer, true
	}
	buffer = appendClock(append(buffer, 'T'), moment.Sub(moment.Truncate(24*time.Hour))+time.Duration(nanoseconds))
	if strings.Contains(label, ",") {
		buffer = append(buffer, 'Z')
	}
	return buffer, fits
}

// isAsStored tells whether a text is spelled as a stored date, timestamp or time. For other labels, it is always true.
func isAsStored(text, label string) bool {
	kind, _, _ := strings.Cut(label, "(")
	form := timeForms[kind]
	if kind == "timestamp" {
		text = strings.TrimSuffix(text, "Z")
	}
	places := len(text) - len(strings.TrimSuffix(form, ".000000000")) - 1
	fits := places == -1 || places > 0 && places%3 == 0 && len(text) <= len(form) && !strings.HasSuffix(text, "000")
	for at := 0; fits && at < len(text); at++ {
		fits = text[at] == form[at] || form[at] == '0' && text[at]-'0' <= 9
	}
	return fits || form == "" || text == "infinity" || text == "-infinity"
}

// appendClock appends a time of day as it is stored, and nothing for a time outside the day.
func appendClock(buffer []byte, clock time.Duration) []byte {
	if clock == 24*time.Hour {
		return append(buffer, "24:00:00"...)
	} else if clock < 0 || clock > 24*time.Hour {
		return buffer
	}
	form := "15:04:05.000000000"
	for rest := clock; rest%1000 == 0 && strings.HasSuffix(form, "000"); rest /= 1000 {
		form = strings.TrimSuffix(form[:len(form)-3], ".")
	}
	return time.Time{}.Add(clock).AppendFormat(buffer, form)
}

func (t *valueType) isBase64() bool {
	return t.kind == kindText && strings.HasPrefix(t.label, "bytes") && t.label != "bytes(utf8)"
}

// Decimal is an exact number as its digits, such as "19.90". It may also be "NaN", "Infinity" or "-Infinity".
type Decimal string

// Decimal returns any number or decimal, with all the places that its logical type declares.
func (v Value) Decimal() Decimal {
	var digits string
	switch v.kind() {
	case kindInt, kindUint:
		digits = v.String()
	case kindFloat:
		if name, ok := v.anyFloat().(string); ok {
			return Decimal(name)
		}
		digits = strconv.FormatFloat(v.Float(), 'f', -1, v.typ.width)
	default:
		return Decimal(v.textFor("Decimal", v.isLabelled("decimal")))
	}
	return Decimal(Decimal(digits).appendTo(nil, v.typ.places()))
}

// UnmarshalJSON reads a number or a string, since a decimal may be stored as either.
func (d *Decimal) UnmarshalJSON(text []byte) error {
	var number json.Number
	if json.Unmarshal(text, &number) != nil || text[0] == '"' || number == "" {
		return json.Unmarshal(text, (*string)(d))
	}
	if *d = Decimal(number); bytes.ContainsAny(text, "eE") {
		*d = Decimal(strconv.FormatFloat(d.Float(), 'f', -1, 64))
	}
	return nil
}

// Rat returns the exact value, or nil if that is no finite number.
func (d Decimal) Rat() *big.Rat {
	number, _ := new(big.Rat).SetString(string(d))
	return number
}

// Float returns the nearest float.
func (d Decimal) Float() float64 {
	number, _ := strconv.ParseFloat(string(d), 64)
	return number
}

// places returns the number of places that the label of a decimal declares, or 0.
func (t *valueType) places() int {
	_, text, ok := strings.Cut(t.label, ",")
	if !ok {
		return 0
	}
	places, _ := strconv.Atoi(strings.TrimSuffix(text, ")"))
	return places
}

// appendTo appends the number with so many places, or with more if it needs them.
func (d Decimal) appendTo(buffer []byte, places int) []byte {
	if d == "NaN" || strings.HasSuffix(string(d), "Infinity") {
		return append(buffer, d...)
	}
	whole, fraction, _ := strings.Cut(string(d), ".")
	fraction = strings.TrimRight(fraction, "0")
	if buffer = append(buffer, whole...); places > 0 || fraction != "" {
		buffer = append(append(buffer, '.'), fraction...)
	}
	for range places - len(fraction) {
		buffer = append(buffer, '0')
	}
	return buffer
}

func (d Decimal) integer() (integer, bool) {
	whole, fraction, _ := strings.Cut(string(d), ".")
	isWhole := strings.Trim(fraction, "0") == ""
	if strings.HasPrefix(whole, "-") {
		number, err := strconv.ParseInt(whole, 10, 64)
		return integer{uint64(number), number < 0}, isWhole && err == nil
	}
	number, err := strconv.ParseUint(strings.TrimPrefix(whole, "+"), 10, 64)
	return integer{bits: number}, isWhole && err == nil
}

// UUID is a value of the logical type uuid. It converts to and from the UUIDs of other packages.
type UUID [16]byte

// UUID returns a value that has the logical type uuid.
func (v Value) UUID() UUID {
	v.allows("UUID", v.isLabelled("uuid"))
	id, _ := parseUUID(v.mapped())
	runtime.KeepAlive(v.file)
	return id
}

// ParseUUID reads a UUID with hyphens.
func ParseUUID(text string) (UUID, error) {
	id, ok := parseUUID([]byte(text))
	if !ok {
		return id, fmt.Errorf("hollowcast: %q is no UUID", text)
	}
	return id, nil
}

// uuidGroups has the first byte of each group of digits, and the end.
var uuidGroups = [...]int{0, 4, 6, 8, 10, 16}

func parseUUID(text []byte) (id UUID, ok bool) {
	if len(text) != 36 || bytes.Count(text, []byte("-")) != 4 {
		return UUID{}, false
	}
	for group, start := range uuidGroups[:5] {
		if _, err := hex.Decode(id[start:], text[2*start+group:2*uuidGroups[group+1]+group]); err != nil {
			return UUID{}, false
		}
	}
	return id, true
}

func (u UUID) appendTo(buffer []byte) []byte {
	for group, start := range uuidGroups[:5] {
		buffer = append(hex.AppendEncode(buffer, u[start:uuidGroups[group+1]]), '-')
	}
	return buffer[:len(buffer)-1]
}

// String returns the UUID with hyphens.
func (u UUID) String() string { return string(u.appendTo(nil)) }

// MarshalText lets encoding/json write the UUID as a string.
func (u UUID) MarshalText() ([]byte, error) { return u.appendTo(nil), nil }

// UnmarshalText lets [Record.Decode] read a UUID.
func (u *UUID) UnmarshalText(text []byte) (err error) {
	*u, err = ParseUUID(string(text))
	return err
}
