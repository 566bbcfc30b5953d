package producer_test

import (
	"database/sql"
	"database/sql/driver"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"hollowcast"
	"hollowcast/hollowcasttest"
	"hollowcast/producer"
)

const secret = "4711"

var stars = []byte(`"***"`)

// rewritten is a record whose JSON has what write returns in the place of Value.
type rewritten[T any] struct {
	ID    int `hollowcast:"key"`
	Value T
	write func(T) map[string]any
}

func (r rewritten[T]) MarshalJSON() ([]byte, error) {
	members := r.write(r.Value)
	members["ID"] = r.ID
	return json.Marshal(members)
}

func shownAs[T any](value T, name string, shown any) producer.Option {
	return producer.All([]rewritten[T]{{1, value, func(T) map[string]any { return map[string]any{name: shown} }}})
}

type labelled struct {
	ID  int `hollowcast:"key"`
	Pin string
}

func (l labelled) MarshalText() ([]byte, error) { return fmt.Append(nil, "user ", l.ID), nil }

type maskedNull struct{ sql.NullString }

func (maskedNull) MarshalJSON() ([]byte, error) { return stars, nil }

type forbiddenNull struct{ sql.NullString }

func (forbiddenNull) MarshalJSON() ([]byte, error) { return nil, errors.New("it is secret") }

type maskedColumn struct{ text string }

func (m maskedColumn) Value() (driver.Value, error) { return m.text, nil }
func (maskedColumn) MarshalJSON() ([]byte, error)   { return stars, nil }

func (m *maskedColumn) Scan(value any) error {
	text, ok := value.(string)
	if m.text = text; !ok {
		return errors.New("expected a string")
	}
	return nil
}

// maskedText has all of its value in its text, and only the end in its JSON.
type maskedText string

func (m maskedText) MarshalText() ([]byte, error) { return []byte(m), nil }
func (m maskedText) MarshalJSON() ([]byte, error) { return json.Marshal(string(m[len(m)/2:])) }

func (m *maskedText) UnmarshalText(text []byte) error {
	*m = maskedText(text)
	return nil
}

type maskedString string

func (maskedString) MarshalText() ([]byte, error) { return []byte("***"), nil }

func TestWhatJSONHidesIsRefused(t *testing.T) {
	type login struct{ Name, Pin string }
	type keyed struct {
		Value maskedText `hollowcast:"key"`
	}
	valid := sql.NullString{String: secret, Valid: true}
	for name, option := range map[string]producer.Option{
		"masked":      shownAs(secret, "Value", "***"),
		"left out":    shownAs(secret, "Kind", "user"),
		"null":        shownAs(true, "Value", nil),
		"last digits": shownAs(4111111111111234, "Value", "****1234"),
		"year":        shownAs(time.Date(1980, 3, 4, 0, 0, 0, 0, time.UTC), "Value", 1980),
		"nested":      shownAs([]login{{"Ada", secret}}, "Value", []string{"Ada"}),
		"wrapper":     holding(maskedNull{valid}),
		"error":       holding(forbiddenNull{valid}),
		"column":      holding([]maskedColumn{{secret}}),
		"text":        holding(maskedText(secret)),
		"key":         producer.All([]keyed{{secret}}),
		"string":      holding(maskedString(secret)),
	} {
		t.Run(name, func(t *testing.T) {
			_, err := publish(t, filepath.Join(t.TempDir(), "dataset"), option)
			fails(t, err, hollowcast.ErrInvalid, "Value: ")
			equal(t, strings.Contains(err.Error(), secret), false)
		})
	}
	_, err := publish(t, filepath.Join(t.TempDir(), "dataset"), producer.All([]labelled{{1, secret}}))
	fails(t, err, hollowcast.ErrInvalid, `Pin: the record's MarshalJSON or MarshalText hides it`)
}

func TestWhatJSONOnlyFormatsIsPublished(t *testing.T) {
	day := time.Date(2026, 3, 4, 5, 6, 7, 8, time.UTC)
	for name, option := range map[string]producer.Option{
		"date":     shownAs(day, "Value", day.Format("January 2, 2006")),
		"epoch":    shownAs(&day, "created", day.Unix()),
		"duration": shownAs(90*time.Second, "Value", "1m30s"),
		"enum":     shownAs(time.March, "Value", "March"),
		"cents":    shownAs(1950, "Value", 19.5),
		"rounded":  shownAs(0.126789, "Value", "0.13"),
		"NaN":      shownAs(math.NaN(), "Value", math.NaN()),
		"bytes":    shownAs([]byte{255, 0}, "Value", hex.EncodeToString([]byte{255, 0})),
		"joined":   shownAs([]string{"tea", "pot"}, "tags", "TEA, POT"),
		"nullable": shownAs(sql.NullString{String: "tea", Valid: true}, "Value", "tea"),
		"empty":    shownAs("", "Kind", "user"),
	} {
		t.Run(name, func(t *testing.T) { succeeds(t, filepath.Join(t.TempDir(), "dataset"), option) })
	}
}

func TestATagChoosesBetweenTheValueAndItsMask(t *testing.T) {
	type card struct {
		ID     int        `hollowcast:"key"`
		Whole  maskedText `hollowcast:"text"`
		Masked maskedText `hollowcast:"json"`
		Absent maskedText `json:"-"`
	}
	state := hollowcasttest.New(t).Produce(producer.All([]card{{1, secret, secret, secret}})).Open().State()
	record, _ := state.Table("Card").Get(1)
	equal(t, record.String(), `{"ID":1,"Masked":"11","Whole":"4711"}`)
}
