package producer_test

import (
	"database/sql/driver"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"hollowcast"
	"hollowcast/hollowcasttest"
	"hollowcast/producer"
)

type hexID struct{ number int64 }

func (h hexID) MarshalText() ([]byte, error) { return strconv.AppendInt(nil, h.number, 16), nil }

func (h *hexID) UnmarshalText(text []byte) (err error) {
	h.number, err = strconv.ParseInt(string(text), 16, 64)
	return err
}

// openEnum writes a value that has no name as a number.
type openEnum int

func (e openEnum) MarshalText() ([]byte, error) {
	return []byte(strings.ReplaceAll(strconv.Itoa(int(e)), "404", "missing")), nil
}

func (e *openEnum) UnmarshalText(text []byte) error {
	_, err := fmt.Sscan(strings.ReplaceAll(string(text), "missing", "404"), (*int)(e))
	return err
}

// truncatedCents reads 0.29 as 28.
type truncatedCents int

func (c truncatedCents) MarshalText() ([]byte, error) {
	return fmt.Appendf(nil, "%.2f", float64(c)/100), nil
}

func (c *truncatedCents) UnmarshalText(text []byte) error {
	number, err := strconv.ParseFloat(string(text), 64)
	*c = truncatedCents(number * 100)
	return err
}

// shortText writes a string but scans only bytes, as a type for MySQL may.
type shortText struct{ text string }

func (s shortText) Value() (driver.Value, error) { return s.text, nil }

func (s *shortText) Scan(value any) error {
	if s.text = string(value.([]byte)); len(s.text) > 3 {
		return errors.New("too long")
	}
	return nil
}

func TestTypesThatResembleOthersReturnEqual(t *testing.T) {
	type entry struct {
		ID     hexID `hollowcast:"key"`
		Status openEnum
		Code   shortText
		Unset  json.Number
	}
	given := entry{hexID{0x1e5}, 404, shortText{"abc"}, ""}
	state := hollowcasttest.New(t).Produce(producer.All([]entry{given})).Open().State()
	equal(t, decoded[entry](t, state, "Entry", given.ID), given)
}

func TestSingleValuesAreReadBack(t *testing.T) {
	url := filepath.Join(t.TempDir(), "dataset")
	_, err := publish(t, url, holding(shortText{"teapot"}))
	fails(t, err, hollowcast.ErrInvalid, "(too long); make Scan accept")
	succeeds(t, url, holding(truncatedCents(50)))
	_, err = publish(t, url, holding(truncatedCents(29)))
	fails(t, err, hollowcast.ErrInvalid, "Value: it would not return as an equal")
}
