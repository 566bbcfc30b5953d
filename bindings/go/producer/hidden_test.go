package producer_test

import (
	"database/sql"
	"database/sql/driver"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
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

// user has only its ID in its JSON, beside a number that has the digits of many values.
type user[T any] struct {
	ID    int `hollowcast:"key"`
	Value T
}

func (u user[T]) MarshalJSON() ([]byte, error) {
	return json.Marshal(map[string]any{"ID": u.ID, "fetched": 1980030447110})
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

type maskedAmount int

func (maskedAmount) MarshalJSON() ([]byte, error) { return stars, nil }

type rating float64

func (r rating) MarshalJSON() ([]byte, error) { return fmt.Appendf(nil, "%.1f", float64(r)), nil }

type login struct{ Name, Pin string }

func (l login) MarshalJSON() ([]byte, error) { return json.Marshal(l.Name) }

// grade is an enum with a name in its text, and its number in its JSON.
type grade uint16

func (g grade) MarshalText() ([]byte, error) { return []byte([]string{"bad", "good"}[g]), nil }
func (g grade) MarshalJSON() ([]byte, error) { return json.Marshal(int(g)) }

func (g *grade) UnmarshalText(text []byte) error {
	*g = map[string]grade{"good": 1}[string(text)]
	return nil
}

type dottedDay struct{ sql.NullTime }

func (d dottedDay) MarshalJSON() ([]byte, error) { return json.Marshal(d.Time.Format("2.1.2006")) }

type yesOrNo struct{ sql.NullBool }

func (y yesOrNo) MarshalJSON() ([]byte, error) {
	return json.Marshal(map[bool]string{true: "yes", false: "no"}[y.Bool])
}

type maskedString string

func (maskedString) MarshalText() ([]byte, error) { return []byte("***"), nil }

type maskedSalary int

func (maskedSalary) MarshalText() ([]byte, error) { return []byte("hidden"), nil }

type appendedMask string

func (appendedMask) AppendText(text []byte) ([]byte, error) { return append(text, "***"...), nil }

type appendedRecord struct {
	ID  int `hollowcast:"key"`
	Pin string
}

func (appendedRecord) AppendText(text []byte) ([]byte, error) { return append(text, "user"...), nil }

// code has AppendText in place of MarshalText.
type code struct{ letters string }

func (c code) AppendText(text []byte) ([]byte, error) { return append(text, c.letters...), nil }

func (c *code) UnmarshalText(text []byte) error {
	c.letters = string(text)
	return nil
}

// maskedAddress inherits a MarshalText, which encoding/json does not call.
type maskedAddress struct{ netip.Addr }

func (maskedAddress) AppendText(text []byte) ([]byte, error) { return append(text, "***"...), nil }

type credential struct{ Password string }

func (*credential) MarshalJSON() ([]byte, error) { return stars, nil }

type tick bool

func (tick) MarshalText() ([]byte, error) { return []byte("x"), nil }

func TestARecordWithASerializerIsRefusedWhateverItsValues(t *testing.T) {
	url := filepath.Join(t.TempDir(), "dataset")
	for _, option := range []producer.Option{
		producer.All([]user[string]{{1, secret}}), producer.All([]user[int]{{1, 0}}), producer.All([]user[int]{}),
		producer.Upsert([]*user[bool]{{1, true}}), producer.All([]user[time.Time]{{1, time.Date(1980, 3, 4, 0, 0, 0, 0, time.UTC)}}),
	} {
		_, err := publish(t, url, option, producer.IncludeFields[labelled]())
		fails(t, err, hollowcast.ErrInvalid, "may hide these fields, but they would reach all consumers: Value;")
	}
	_, err := publish(t, url, producer.All([]labelled{{1, secret}}))
	fails(t, err, hollowcast.ErrInvalid, "consumers: Pin; give each the tag")
	_, err = publish(t, url, producer.All([]appendedRecord{{1, secret}}))
	fails(t, err, hollowcast.ErrInvalid, "consumers: Pin; give each the tag")
}

func TestAValueWithASerializerIsRefusedWhateverItIs(t *testing.T) {
	type keyed struct {
		Value maskedText `hollowcast:"key"`
	}
	valid := sql.NullString{String: secret, Valid: true}
	for name, option := range map[string]producer.Option{
		"wrapper":  holding(maskedNull{valid}),
		"null":     holding(maskedNull{}),
		"error":    holding(forbiddenNull{valid}),
		"column":   holding([]maskedColumn{{secret}}),
		"text":     holding(map[string]*maskedText{"a": new(maskedText(secret))}),
		"key":      producer.All([]keyed{{secret}}),
		"string":   holding(maskedString(secret)),
		"amount":   holding(maskedAmount(47)),
		"salary":   holding(maskedSalary(4711)),
		"appended": holding(appendedMask(secret)),
		"map key":  holding(map[maskedString]int{secret: 1}),
		"rating":   holding(rating(4.5)),
		"struct":   holding([]login{}),
		"included": producer.All([]user[maskedNull]{{1, maskedNull{valid}}}),
	} {
		t.Run(name, func(t *testing.T) {
			_, err := publish(t, filepath.Join(t.TempDir(), "dataset"), option, producer.IncludeFields[user[maskedNull]]())
			fails(t, err, hollowcast.ErrInvalid, "would reach all consumers, but a serializer of producer_test.")
			equal(t, strings.Contains(err.Error(), ".Value") && !strings.Contains(err.Error(), secret), true)
		})
	}
}

func stored(t *testing.T, typeName string, key any, options ...producer.Option) string {
	t.Helper()
	record, _ := hollowcasttest.New(t).Produce(options...).Open().State().Table(typeName).Get(key)
	return record.String()
}

func TestTheSerializerOfATimeABoolOrAnEnumOnlyFormats(t *testing.T) {
	type review struct {
		Grade  grade     `hollowcast:"key"`
		Day    dottedDay `hollowcast:"date"`
		IsNew  yesOrNo
		IsRead tick
	}
	given := review{1, dottedDay{sql.NullTime{Time: time.Unix(86400, 0).UTC(), Valid: true}}, yesOrNo{sql.NullBool{Bool: true, Valid: true}}, true}
	equal(t, stored(t, "Review", "good", producer.All([]review{given})), `{"Day":"1970-01-02","Grade":"good","IsNew":true,"IsRead":true}`)
}

// account has a serializer, and a tag on each field.
type account struct {
	ID     int          `hollowcast:"key"`
	Name   string       `hollowcast:"include"`
	Amount maskedAmount `hollowcast:"include"`
	Rating rating       `hollowcast:"include"`
	Note   maskedNull   `hollowcast:"include"`
	Logins []login      `hollowcast:"include"`
	Pin    string       `json:"-"`
}

func (account) MarshalJSON() ([]byte, error) { return stars, nil }

func TestWhatIsIncludedIsStoredAsItIs(t *testing.T) {
	given := account{1, "Ada", 47, 4.27, maskedNull{sql.NullString{String: "tea", Valid: true}}, []login{{"ada", "12"}}, secret}
	state := hollowcasttest.New(t).Produce(producer.All([]account{given})).Open(hollowcast.RequireStruct[account]("Account")).State()
	record, _ := state.Table("Account").Get(1)
	equal(t, record.String(), `{"Amount":47,"ID":1,"Logins":[{"Name":"ada","Pin":"12"}],"Name":"Ada","Note":"tea","Rating":4.27}`)
	given.Pin = ""
	equal(t, decoded[account](t, state, "Account", 1), given)

	users := producer.All([]user[maskedString]{{1, secret}})
	options := []producer.Option{users, producer.IncludeFields[*user[maskedString]](), producer.IncludeFields[maskedString]()}
	equal(t, stored(t, "User", 1, options...), `{"ID":1,"Value":"4711"}`)
}

func TestATagChoosesBetweenTheValueAndItsMask(t *testing.T) {
	type card struct {
		ID     int        `hollowcast:"key"`
		Whole  maskedText `hollowcast:"text"`
		Masked maskedText `hollowcast:"json"`
		Absent maskedText `json:"-"`
	}
	equal(t, stored(t, "Card", 1, producer.All([]card{{1, secret, secret, secret}})), `{"ID":1,"Masked":"11","Whole":"4711"}`)
}

func TestJSONIsStoredWithTheMasksThatEncodingJSONSkips(t *testing.T) {
	type vault struct {
		ID     int                   `hollowcast:"key"`
		Any    any                   `hollowcast:"json"`
		Grades map[grade]grade       `hollowcast:"json"`
		Keys   map[maskedString]int  `hollowcast:"json"`
		Map    map[string]credential `hollowcast:"json"`
	}
	given := vault{1, credential{secret}, map[grade]grade{1: 1}, map[maskedString]int{secret: 2}, map[string]credential{"a": {secret}}}
	equal(t, stored(t, "Vault", 1, producer.All([]vault{given})),
		`{"Any":"***","Grades":{"good":1},"ID":1,"Keys":{"***":2},"Map":{"a":"***"}}`)
}

func TestAppendTextCountsAsMarshalText(t *testing.T) {
	type country struct {
		Code code `hollowcast:"key"`
	}
	equal(t, stored(t, "Country", code{"fr"}, producer.All([]country{{code{"fr"}}})), `{"Code":"fr"}`)
	_, err := publish(t, filepath.Join(t.TempDir(), "dataset"), holding(maskedAddress{netip.MustParseAddr("10.0.0.1")}))
	fails(t, err, hollowcast.ErrInvalid, "its AppendText and MarshalText differ")
}
