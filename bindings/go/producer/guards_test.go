package producer_test

import (
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"math/big"
	"net/netip"
	"path/filepath"
	"testing"
	"time"

	"hollowcast"
	"hollowcast/hollowcasttest"
	"hollowcast/producer"
)

type holder[T any] struct {
	ID    int `hollowcast:"key"`
	Value T
}

func holding[T any](value T) producer.Option { return producer.All([]holder[T]{{1, value}}) }

// succeeds expects a version without any note.
func succeeds(t *testing.T, url string, options ...producer.Option) {
	t.Helper()
	if result, err := publish(t, url, options...); err != nil || result.Notes != "" {
		t.Fatalf("expected a version without notes, found %v and the notes %q", err, result.Notes)
	}
}

func TestALostFieldIsRefusedUntilItIsAllowed(t *testing.T) {
	type renamed struct {
		_     struct{} `hollowcast:"name=Item"`
		SKU   string   `json:"sku" hollowcast:"key"`
		Price float64
	}
	dataset, next := hollowcasttest.New(t).Produce(producer.All([]item{teapot})), producer.All([]renamed{{SKU: "T-1", Price: 19.5}})
	_, err := publish(t, dataset.URL, next, producer.AllowMissing(), producer.AllowMissing("brand"))
	fails(t, err, hollowcast.ErrInvalid, "price may have been renamed to Price")
	var refused *producer.RefusedError
	equal(t, errors.As(err, &refused) && refused.Findings[0].Check == "lost fields", true)
	succeeds(t, dataset.URL, next, producer.AllowMissing("brand", "price"))
	equal(t, decoded[renamed](t, dataset.Open().State(), "Item", "T-1").Price, 19.5)
}

func TestAReaderListsEachLostFieldThatItReads(t *testing.T) {
	type before struct {
		Stock, Size, Unread, Count int
		Cost                       string
	}
	type after struct{ Count int }
	dataset := hollowcasttest.New(t).Produce(holding(before{7, 5, 8, 1, "19.50"}))
	consumer := dataset.Open(hollowcast.RequireStruct[holder[struct{ Stock, Count *int }]]("Holder"))
	needing := dataset.Open(hollowcast.RequireStruct[holder[struct{ Stock int }]]("Holder"), hollowcast.OnFailure(func(error) {}))
	for count := range 2 {
		dataset.Produce(holding(after{count}))
		equal(t, consumer.Refresh(t.Context()), nil)
		equal(t, decoded[holder[struct{ Cost string }]](t, consumer.State(), "Holder", 1).Value.Cost, "")
	}
	record, _ := consumer.State().Table("Holder").Get(1)
	hollowcast.NewField("Size").Of(record.Field("Value").Record())
	equal(t, consumer.Status().UnfilledFields.String(), "Holder.Before.Cost, Holder.Before.Size, Holder.Before.Stock")
	fails(t, needing.Refresh(t.Context()), hollowcast.ErrInvalid, "does not populate Holder.Before.Stock")
}

func TestGeneratedCodeDoesNotHideALostField(t *testing.T) {
	type full struct {
		_     struct{} `hollowcast:"name=Item"`
		ID    int      `json:"id"`
		Stock int      `json:"stock"`
		Size  struct {
			CM float32 `json:"cm"`
		} `json:"size"`
	}
	type item struct {
		ID int `json:"id"`
	}
	record := full{Stock: 3}
	record.Size.CM = 2
	url := hollowcasttest.New(t).Like(expected).Produce(producer.All([]full{record})).URL
	again, err := publish(t, url, producer.Like(expected), producer.All([]full{record}))
	equal(t, []any{again, err}, []any{producer.Result{Version: 1}, nil})
	_, err = publish(t, url, producer.Like(expected), producer.All([]item{{}}))
	fails(t, err, hollowcast.ErrInvalid, "stock")
}

func TestARenamedTypeIsRefused(t *testing.T) {
	dataset, brands := hollowcasttest.New(t).Produce(holding(1)), producer.All([]brand{{"Acme"}})
	_, err := publish(t, dataset.URL, brands)
	fails(t, err, hollowcast.ErrInvalid, "Holder")
	succeeds(t, dataset.URL, brands, producer.KeepType("Holder"))
	equal(t, dataset.Open().State().Table("Holder").Len(), 1)
	equal(t, dataset.Produce(brands, producer.DropType("Holder")).Open().State().Table("Holder").Len(), 0)
}

func TestAKeyByAnOption(t *testing.T) {
	type Model struct{ ID uint }
	type user struct {
		Model
		Tenant string `json:"tenant"`
		Mail   string `hollowcast:"key"`
	}
	users, key := []*user{{Model{1}, "a", ""}, {Model{1}, "b", ""}}, producer.Key[user]("Tenant", "ID")
	dataset := hollowcasttest.New(t).Produce(producer.All(users), key).Produce(key, producer.Delete[user](users[:1]))
	state := dataset.Open().State()
	equal(t, []any{state.Table("User").Len(), decoded[*user](t, state, "User", "b", 1)}, []any{1, users[1]})
	_, err := publish(t, dataset.URL, producer.All(users), producer.Key[*user]("Id"))
	fails(t, err, hollowcast.ErrInvalid, "stores only ID, tenant, Mail")
}

type writeOnly int

func (writeOnly) MarshalText() ([]byte, error) { return []byte("red"), nil }

type readOnly int

func (*readOnly) UnmarshalText([]byte) error { return nil }

type defaulted struct{ City sql.NullString }

func (d *defaulted) UnmarshalJSON(text []byte) error {
	type plain defaulted
	return json.Unmarshal(text, (*plain)(d))
}

func TestUnmarshalJSONGetsWhatItExpects(t *testing.T) {
	dataset, given := hollowcasttest.New(t), defaulted{sql.NullString{String: "Oslo", Valid: true}}
	succeeds(t, dataset.URL, holding(given))
	equal(t, decoded[holder[defaulted]](t, dataset.Open().State(), "Holder", 1).Value, given)
}

func TestWhatCannotBeReadBackIsRefused(t *testing.T) {
	url := filepath.Join(t.TempDir(), "dataset")
	for _, option := range []producer.Option{holding[fmt.Stringer](time.Second), holding(readOnly(1))} {
		_, err := publish(t, url, option)
		fails(t, err, hollowcast.ErrInvalid, "Value: it cannot be read back")
	}
	type holder struct {
		ID    int       `hollowcast:"key"`
		Value writeOnly `hollowcast:"text"`
	}
	succeeds(t, url, producer.All([]holder{{1, 1}}))
	_, err := publish(t, url, holding(map[writeOnly]int{1: 1}))
	fails(t, err, hollowcast.ErrInvalid, `hollowcast:"include" to publish its value`)
	_, err = publish(t, url, holding[fmt.Stringer](time.Second))
	fails(t, err, hollowcast.ErrInvalid, "Value: it cannot be read back")
}

// cents has a price in whole units in its JSON.
type cents struct {
	ID    int `hollowcast:"key"`
	Price int `hollowcast:"include"`
}

func (c cents) MarshalJSON() ([]byte, error) {
	return json.Marshal(map[string]int{"ID": c.ID, "Price": c.Price / 100})
}

func (c *cents) UnmarshalJSON(text []byte) error {
	type plain cents
	err := json.Unmarshal(text, (*plain)(c))
	c.Price *= 100
	return err
}

func TestWhatWouldReturnChangedIsRefused(t *testing.T) {
	type noted struct {
		time.Time
		Note string
	}
	type visit struct {
		Local time.Time `hollowcast:"key,timestamp(s)"`
		Code  string    `hollowcast:"uuid"`
	}
	type vague struct {
		ID any `hollowcast:"key"`
	}
	const code = "aaaaaaaa-2222-4333-8444-555555555555"
	url, good := filepath.Join(t.TempDir(), "dataset"), visit{time.Unix(0, 0).UTC(), code}
	for part, option := range map[string]producer.Option{
		"Value: it would not return as an equal producer_test.noted": holding(noted{Note: "lost"}),
		"Value: it would not return as an equal interface":           holding([]any{"a", time.Now()}),
		"Value: it holds a null within":                              holding(&sql.NullBool{}),
		"Value: it is an IPv4-mapped":                                holding(netip.MustParseAddr("::ffff:10.0.0.1")),
		"Holder.Value is a big.Float":                                holding(big.NewFloat(0.1)),
		"Vague.ID is an interface":                                   producer.All([]vague{{"a"}}),
		"record 1 of Cents: it would not return":                     producer.All([]cents{{1, 1900}}),
		"record 2 of Visit: Local: it would be stored in UTC":        producer.All([]visit{good, {good.Local.In(time.FixedZone("", 3600)), code}}),
		"Code: a UUID returns in lower case":                         producer.All([]visit{{good.Local, "A" + code[1:]}}),
	} {
		_, err := publish(t, url, option)
		fails(t, err, hollowcast.ErrInvalid, part)
	}
	first, err := publish(t, url, producer.All([]visit{good}))
	equal(t, []any{first, err}, []any{producer.Result{Version: 1, Changed: true}, nil})
}

func TestWhatKeepsItsValueNeedsNoNote(t *testing.T) {
	type mixed struct {
		Share    *big.Rat
		Settings map[string]any
		Currency string
		cached   string
	}
	settings := map[string]any{"limit": 7, "serial": int64(1<<60 + 1), "tags": []string{"a"}, "owner": nil}
	dataset := hollowcasttest.New(t)
	succeeds(t, dataset.URL, holding(mixed{big.NewRat(1, 3), settings, "EUR", "0 EUR"}))
	found := decoded[holder[mixed]](t, dataset.Open().State(), "Holder", 1).Value
	equal(t, fmt.Sprint(found.Share, found.Settings, found.cached), "1/3 map[limit:7 owner:<nil> serial:1152921504606846977 tags:[a]]")
}

func TestAStructKeepsItsStoredTypesInANewPlace(t *testing.T) {
	type before struct {
		Shipping struct {
			City struct {
				String string
				Valid  bool
			}
		}
	}
	type address struct{ City, Street sql.NullString }
	type after struct{ Billing, Shipping address }
	home := address{sql.NullString{String: "Oslo", Valid: true}, sql.NullString{String: "Storgata", Valid: true}}
	dataset := hollowcasttest.New(t).Produce(holding(before{}))
	dataset.Produce(holding(after{home, home}))
	state := dataset.Open().State()
	equal(t, decoded[holder[after]](t, state, "Holder", 1).Value, after{home, home})
	record, _ := state.Table("Holder").Get(1)
	equal(t, record.Field("Value.Shipping").Record().String(), `{"City":{"String":"Oslo","Valid":true},"Street":"Storgata"}`)
}

func TestARenameOfTheCaseInventsNoZero(t *testing.T) {
	type before struct{ Price, Code, Stock int }
	type after struct {
		PRICE *int
		CODE  string
		STOCK int
	}
	given := after{nil, "T-1", 7}
	state := hollowcasttest.New(t).Produce(holding(before{1, 2, 3})).Produce(holding(given)).Open().State()
	equal(t, decoded[holder[after]](t, state, "Holder", 1).Value, given)
	equal(t, decoded[holder[struct{ StocK int }]](t, state, "Holder", 1).Value.StocK, 7)
}
