package producer

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"hollowcast/internal/jsonfields"
	"hollowcast/internal/scalar"
)

// A record, and a value with a form or a text, is stored without its MarshalJSON. What that method masks or leaves
// out is often a secret, so the guards in this file refuse it. They accept a value that is only spelled in another way.

const (
	// largestEnum tells an enum, whose name stands for its number, from an ID or a PIN.
	largestEnum = 255
	// dateDigits is the least that a day and a year have together, as in "March 4, 2026".
	dateDigits = 5
)

var (
	dateText  = regexp.MustCompile(`^\d{4}-\d\d-\d\d(T|$)`)
	digitText = regexp.MustCompile(`\d`)
)

// guardRecord refuses a record with a field that the record's own JSON lacks.
func guardRecord(inner encoder, record reflect.Type, fields []field) encoder {
	if !jsonfields.IsMarshaler(record) {
		return inner
	}
	const remedy = `to leave it out, give it the tag json:"-", or to publish it, convert the records to a type without that method`
	return checked(inner, func(value reflect.Value, _ []byte) error {
		whole, err := json.Marshal(value.Addr().Interface())
		if err != nil {
			return unwritable(err, "convert the records to a type without that method")
		}
		var members map[string]json.RawMessage
		isObject, renamed := json.Unmarshal(whole, &members) == nil, whole
		if isObject {
			others := maps.Clone(members)
			for _, field := range fields {
				delete(others, field.Name)
			}
			renamed, _ = json.Marshal(slices.Collect(maps.Values(others)))
		}
		for _, field := range fields {
			member, err := value.FieldByIndexErr(field.Index)
			if err != nil || member.IsZero() || !member.CanInterface() {
				continue
			}
			shown, isListed := members[field.Name]
			if !isListed {
				shown = renamed
			}
			// The field's own methods are checked where it is stored.
			if usual, err := json.Marshal(member.Addr().Interface()); err == nil && !shows(shown, usual, member) {
				return fmt.Errorf("%s: the record's MarshalJSON or MarshalText hides it, but it would reach all consumers; %s", field.Name, remedy)
			}
		}
		return nil
	})
}

// guardValue refuses a single value that its type's JSON lacks.
func guardValue(inner encoder, typ reflect.Type, at place) encoder {
	form := scalar.Of(typ)
	isByText := form == nil || form.Content == nil
	if at.isText || !jsonfields.IsMarshaler(typ) || isByText && !jsonfields.WritesJSON(typ) {
		return inner
	}
	remedy := `give it the tag json:"-" to leave it out, hollowcast:"json" to store what that method writes, or `
	if isByText && writesText(typ, place{tag: tag{isText: true}}) {
		remedy += `hollowcast:"text" to publish it`
	} else {
		remedy += "a type without that method to publish it"
	}
	return checked(inner, func(value reflect.Value, written []byte) error {
		if value.IsZero() || string(written) == "null" {
			return nil
		}
		shown, err := json.Marshal(value.Addr().Interface())
		if err != nil {
			return unwritable(err, remedy)
		} else if shows(shown, written, value) {
			return nil
		}
		return fmt.Errorf("the MarshalJSON or MarshalText of %v hides it, but it would reach all consumers; %s", typ, remedy)
	})
}

// unwritable accepts that JSON lacks NaN and the years after 9999, and that pgtype.Numeric spells some zeros wrongly.
// Any other error may be meant to protect the value.
func unwritable(cause error, remedy string) error {
	_, isNaN := errors.AsType[*json.UnsupportedValueError](cause)
	_, isMisspelt := errors.AsType[*json.SyntaxError](cause)
	if isNaN || isMisspelt || strings.Contains(cause.Error(), "year outside of range") {
		return nil
	}
	return fmt.Errorf("its JSON cannot be written (%w), but it would reach all consumers; %s", cause, remedy)
}

// shows tells whether the JSON shown has all strings and numbers of the JSON usual, which stands for value.
func shows(shown, usual []byte, value reflect.Value) bool {
	if bytes.Equal(bytes.Trim(shown, `"`), bytes.Trim(usual, `"`)) {
		return true
	}
	text := fmt.Sprintln(leaves(shown)...)
	plain, isNamed := letters(text), hasName(value)
	return !slices.ContainsFunc(leaves(usual), func(leaf any) bool {
		if isNamed {
			return plain == ""
		}
		return !isWithin(leaf, text, plain)
	})
}

// hasName tells whether a value is a duration or an enum, or a collection of them, which have many spellings.
func hasName(value reflect.Value) bool {
	switch kind := value.Kind(); {
	case !value.IsValid():
		return false
	case kind == reflect.Pointer:
		return hasName(value.Elem())
	case kind == reflect.Slice || kind == reflect.Array:
		return value.Len() > 0 && hasName(value.Index(0))
	case kind == reflect.Struct:
		form := scalar.Of(value.Type())
		return form != nil && form.Content != nil && hasName(value.FieldByIndex(form.Content.Index))
	default:
		return value.Type() == reflect.TypeFor[time.Duration]() || value.Type().PkgPath() != "" &&
			(value.CanInt() && value.Int() <= largestEnum || value.CanUint() && value.Uint() <= largestEnum)
	}
}

func isWithin(leaf any, text, plain string) bool {
	own := fmt.Sprint(leaf)
	if _, isBool := leaf.(bool); isBool {
		return own == "false" || plain != ""
	} else if dateText.MatchString(own) {
		return strings.HasPrefix(own, "0001-01-01") || len(digitText.FindAllString(text, dateDigits)) == dateDigits
	}
	spellings := []string{own}
	if number, err := strconv.ParseFloat(own, 64); err == nil {
		// Rounding to cents or finer counts as formatting.
		spellings = append(spellings, strings.Trim(letters(own), "0"))
		for places := 2; places < len(own) && strings.ContainsAny(own, ".e"); places++ {
			spellings = append(spellings, strings.Trim(letters(strconv.FormatFloat(number, 'f', places, 64)), "0"))
		}
	}
	if data, err := base64.StdEncoding.DecodeString(own); err == nil && strings.Contains(text, string(data)) {
		return true
	} else if err == nil {
		spellings = append(spellings, hex.EncodeToString(data))
	}
	if letters(own) == "" {
		return strings.Contains(text, strings.TrimSpace(own))
	}
	return slices.ContainsFunc(spellings, func(spelling string) bool { return strings.Contains(plain, letters(spelling)) })
}

// leaves returns the strings, numbers and bools of a JSON text, without the names of members.
func leaves(text []byte) (found []any) {
	var root any
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	_ = decoder.Decode(&root)
	for rest := []any{root}; len(rest) > 0; rest = rest[1:] {
		switch value := rest[0].(type) {
		case nil:
		case []any:
			rest = append(rest, value...)
		case map[string]any:
			for _, name := range slices.Sorted(maps.Keys(value)) {
				rest = append(rest, value[name])
			}
		default:
			found = append(found, value)
		}
	}
	return found
}

// letters drops letter case and punctuation.
func letters(text string) string {
	return strings.Map(func(letter rune) rune {
		if unicode.IsLetter(letter) || unicode.IsDigit(letter) {
			return unicode.ToLower(letter)
		}
		return -1
	}, text)
}
