package hollowcast_test

import (
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"math"
	"net/netip"
	"reflect"
	"slices"
	"testing"
	"time"

	"hollowcast"
	"hollowcast/hollowcasttest"
)

// refusal decodes a record into a new T, and returns the text of its ErrInvalid.
func refusal[T any](t *testing.T, record hollowcast.Record) string {
	t.Helper()
	err := record.Decode(new(T))
	equal(t, errors.Is(err, hollowcast.ErrInvalid), true)
	return err.Error()
}

// fullAndEmpty returns a record with all values and one with only nulls, in plain and in packed rows.
func fullAndEmpty(t *testing.T) (pairs [][2]hollowcast.Record) {
	h := newHistory(t)
	h.publish(`{"id":1,"price":19.5,"count":3,"sold":true,"at":"2026-03-04","title":"Tea","tags":["a"],`+
		`"days":["2026-03-04",null],"rates":{"EUR":1},"size":{"cm":3,"unit":"m"},"host":"10.0.0.1","xy":[1,2]}
		{"id":2}`, h.schema(`at @1 :Text $H.logical("date"); title @2 :Text; tags @3 :List(Text);
		days @4 :List(Text) $H.logical("date"); rates @5 :List(Rate) $H.logical("map"); size @6 :Size; host @7 :Text; xy @8 :List(Int64);
		price :group { union { none @9 :Void; value @10 :Float64; } } count :group { union { none @11 :Void; value @12 :Int64; } }
		sold :group { union { none @13 :Void; value @14 :Bool; } }
		struct Rate { key @0 :Text; value @1 :Int64; } struct Size { cm @0 :Int64; unit @1 :Text; }`))
	for _, table := range plainAndPacked(h) {
		full, _ := table.Get(1)
		empty, _ := table.Get(2)
		pairs = append(pairs, [2]hollowcast.Record{full, empty})
	}
	return pairs
}

func TestANullFailsInATypeThatCannotHoldIt(t *testing.T) {
	for _, pair := range fullAndEmpty(t) {
		full, empty := pair[0], pair[1]
		contains(t, refusal[struct{ Price float64 }](t, empty), "Item.price has a null, which the type float64 cannot hold; use *float64")
		contains(t, refusal[struct {
			Title string
			Price float32
		}](t, empty), "Item.price has a null")
		contains(t, refusal[struct{ Count int8 }](t, empty), "Item.count has a null")
		contains(t, refusal[struct{ Sold bool }](t, empty), "Item.sold has a null")
		contains(t, refusal[struct{ At time.Time }](t, empty), "Item.at has a null")
		contains(t, refusal[struct{ Size struct{ Cm int } }](t, empty), "Item.size has a null")
		contains(t, refusal[struct{ XY [2]int }](t, empty), "Item.xy has a null")
		contains(t, refusal[struct{ Days []time.Time }](t, full), "Item.days has a null")
		contains(t, refusal[struct{ Rates struct{ USD int } }](t, full), "Item.rates has no entry USD")
		contains(t, refusal[struct{ XY [1]int }](t, full), "Item.xy has 2 elements")
		contains(t, refusal[struct{ XY [3]int }](t, full), "Item.xy has 2 elements")
		contains(t, refusal[struct{ Banned bool }](t, full), "Item has no field Banned")
		contains(t, refusal[struct{ Titel string }](t, full), "Item has no field Titel")
		contains(t, refusal[struct{ Size *struct{ Mm int } }](t, full), "has no field Mm")
	}
}

func TestDecodeKeepsNothingOfThePreviousRecord(t *testing.T) {
	type Stock struct{ Count int }
	type target struct {
		*Stock
		Price *float64
		Sold  sql.NullBool
		At    any
		Title string
		Tags  []string
		Rates map[string]int
		Size  struct{ Unit string }
		Host  netip.Addr
		Later *int
	}
	for _, pair := range fullAndEmpty(t) {
		found := target{Later: new(int), Rates: map[string]int{"old": 1}}
		equal(t, pair[0].Decode(&found), nil)
		equal(t, asJSON(t, found), `{"Count":3,"Price":19.5,"Sold":{"Bool":true,"Valid":true},"At":"2026-03-04","Title":"Tea",`+
			`"Tags":["a"],"Rates":{"EUR":1},"Size":{"Unit":"m"},"Host":"10.0.0.1","Later":null}`)
		equal(t, pair[1].Decode(&found), nil)
		equal(t, asJSON(t, found), asJSON(t, target{}))

		// The key allocates the embedded struct, whose count would then be 0.
		type Keyed struct{ ID, Count int }
		contains(t, refusal[struct{ *Keyed }](t, pair[1]), "Item.count has a null")
	}
}

func TestRequirementsRefuseAVersionThatDoesNotPopulateTheirField(t *testing.T) {
	h := grown(t)
	open := func(option hollowcast.Option) *hollowcast.Consumer {
		return h.open(option, hollowcast.OnFailure(func(error) {}))
	}
	needing := map[string]*hollowcast.Consumer{
		"Item.quota,":   open(hollowcast.RequireStruct[struct{ Quota int }]("Item")),
		"Item.Size.cm,": open(hollowcast.RequireStruct[struct{ Size *struct{ Cm int } }]("Item")),
		"Item.quota;":   open(hollowcast.Require("Item", map[string]string{"quota": "Int64"})),
		"Item.size.cm;": open(hollowcast.Require("Item", map[string]string{"size.cm": "Int64"})),
	}
	following := open(hollowcast.RequireStruct[struct{ Quota, Later *int }]("Item"))

	h.run("publish", "--upsert", "Item="+h.file("new.jsonl", `{"id":2}`), "--allow-missing")
	for _, consumer := range needing {
		equal(t, slices.Contains(refreshed(t, consumer).UnfilledFields(), "Item.quota"), true)
	}
	h.publish(`{"id":1,"size":{"other":1}}`)
	for field, consumer := range needing {
		contains(t, consumer.Refresh(t.Context()), "it does not populate "+field)
		equal(t, consumer.State().Version(), 3)
	}
	equal(t, refreshed(t, following).Version(), 4)
	contains(t, hollowcast.Verdict(hollowcast.Require("Item", map[string]string{"quota": "Int64?"}), following.State()), "does not populate")
	contains(t, refusalOf[struct{ Later string }](following.State()), "Item has no field Later")
}

func TestAKeyIsFoundInEachSpelling(t *testing.T) {
	const id = "123e4567-e89b-12d3-a456-426614174000"
	for _, each := range []struct {
		kind             string
		found, malformed []any
	}{
		{"Int64", []any{42, "42", 42.0, json.Number("42")}, []any{"", "4x", "42.5", 42.5, math.NaN(), (*int)(nil), "99999999999999999999"}},
		{"Bool", []any{true, "true", "TRUE"}, []any{"yes"}},
		{"uuid", []any{id, "123E4567-E89B-12D3-A456-426614174000", "{123e4567e89b12d3a456426614174000}"}, []any{"", "{}", id[1:]}},
		{"ip", []any{"2001:db8::1", "2001:DB8::1", "2001:db8:0:0:0:0:0:1"}, []any{"localhost", netip.Addr{}}},
		{"network", []any{"10.1.0.0/16", "::ffff:10.1.0.0/112"}, []any{"10.1.0.1/16"}},
		{"decimal(30,2)", []any{"19.90", "19.9", "019.900", "1.99e1", 19.9}, []any{"", "19,9", "1e999999"}},
		{"date", []any{"2026-03-04", "2026-03-04T00:00:00Z", "2026-03-04 00:00:00", "2026-03-04T00:00"}, []any{"2026-03-04T12:00:00Z", "soon"}},
		{"time(ms)", []any{"09:30:00", "09:30:00.000", "9:30"}, []any{"25:00:00"}},
		{"timestamp(ms,utc)", []any{"2026-03-04T10:00:00Z", "2026-03-04 11:00:00+01:00", "2026-03-04T10:00:00.000Z"}, []any{"10"}},
		{"timestamp(us,utc)", []any{"2026-03-05T00:00:00Z", "2026-03-04 24:00 UTC", "2026-03-05 01:00 +01", "2026-03-04t22:30-0130", "2026-03-05"}, []any{"2026-02-33"}},
	} {
		state := hollowcasttest.New(t).Columns("Item", "id="+each.kind).Publish("Item", "id", object{"id": each.found[0]}).
			Open(hollowcast.HashIndex("id", "Item", "id")).State()
		part, _ := state.Table("Item").PartOf(64, each.found[0])
		for at, key := range slices.Concat(each.found, each.malformed) {
			_, inTable := state.Table("Item").Get(key)
			_, inIndex := state.Index("id").Get(key)
			own, err := state.Table("Item").PartOf(64, key)
			if expected := at < len(each.found); inTable != expected || inIndex != expected || err != nil || expected && own != part {
				t.Errorf("%s: %#v is in the table: %v, in the index: %v, and in part %d (%v)", each.kind, key, inTable, inIndex, own, err)
			}
		}
	}
}

func TestBoundsMayHaveFractions(t *testing.T) {
	state := newHistory(t).publish(`{"id":1,"price":-1}
		{"id":2,"price":19}
		{"id":3,"price":20}`, "--key=id").open(hollowcast.SortedIndex("price", "Item", "price", "id")).State()
	ids := func(records iter.Seq[hollowcast.Record]) (all string) {
		for record := range records {
			all += record.Field("id").String()
		}
		return all
	}
	index := state.Index("price")
	for _, each := range []struct {
		bound       []any
		from, below string
	}{
		{[]any{19.5}, "3", "12"}, {[]any{"19.5"}, "3", "12"}, {[]any{19.5, 9}, "3", "12"}, {[]any{19.0}, "23", "1"},
		{[]any{19, 2.5}, "3", "12"}, {[]any{-1.5}, "123", ""}, {[]any{-0.5}, "23", "1"}, {[]any{math.Inf(1)}, "", "123"},
		{[]any{-1e30}, "123", ""}, {[]any{"cheap"}, "", ""},
	} {
		equal(t, fmt.Sprint(each.bound, ids(index.Range(each.bound, nil)), " ", ids(index.Range(nil, each.bound))),
			fmt.Sprint(each.bound, each.from, " ", each.below))
	}
	equal(t, ids(index.Find(19.5))+"/"+ids(index.Find(20.0)), "/3")
}

func TestAMistakeOfTheProgramIsAnErrorOrPanics(t *testing.T) {
	h := newHistory(t).publish(`{"id":"a","stock":3,"name":"a","parent":"a"}`, "--key=id", "--reference=Item.parent=Item")
	state := h.open(hollowcast.HashIndex("hashed", "Item", "stock", "name"), hollowcast.SortedIndex("sorted", "Item", "stock"),
		hollowcast.Require("Item", map[string]string{"parent": "Text -> Item"})).State()
	items, hashed, sorted := state.Table("Item"), state.Index("hashed"), state.Index("sorted")
	record, _ := items.Get("a")
	for reason, ask := range map[string]func(){
		`"typo" is not declared`:               func() { state.Index("typo") },
		"not declared with Sorted":             func() { hashed.Backward() },
		"2 fields, but got 1 values":           func() { hashed.Get(3) },
		"1 fields, but got 2 values":           func() { _ = slices.Collect(sorted.StartingWith(3, 4)) },
		"Int64 in field 1, but got a bool":     func() { _ = slices.Collect(sorted.Range(nil, []any{true})) },
		"Text in field 2, but got a int":       func() { hashed.Get(3, 4) },
		"Text in its field id, but got a int":  func() { items.Get(1) },
		"its field id, but got a <nil>":        func() { items.Get(nil) },
		`the fields ["id"], but got 2 values`:  func() { items.Get("a", "b") },
		"does not declare as a reference; pub": func() { state.Follow(record.Field("name")) },
	} {
		err, _ := panicOf(ask).(error)
		contains(t, err, reason)
		equal(t, errors.Is(err, hollowcast.ErrInvalid), true)
	}
	_, _, err := items.Lookup(1)
	equal(t, errors.Is(err, hollowcast.ErrInvalid), true)
	_, _, err = state.Table("Items").Lookup("a")
	equal(t, errors.Is(err, hollowcast.ErrNotFound), true)
	contains(t, hollowcast.Verdict(hollowcast.Require("Item", map[string]string{"name": "Text -> Item"}), state),
		"Item.name is a reference to nothing, but the program expects one to Item")
}

func TestNilIsNoKey(t *testing.T) {
	state := newHistory(t).publish(`{"id":0}`, "--key=id").open().State()
	_, _, err := hollowcast.TableOf[struct{ ID int }](state, "Item").Get(nil)
	equal(t, errors.Is(err, hollowcast.ErrInvalid), true)
}

func TestANumberIsExactOrAnError(t *testing.T) {
	h := newHistory(t)
	h.publish(`{"id":1,"odd":9007199254740993,"even":-9007199254740994,"huge":18446744073709551615,"small":-16777217,`+
		`"odds":[-128,-9007199254740993],"tiny":1e-300,"tinies":[0,1e-300],"long":9223372037,"short":-9223372036,`+
		`"extra":{"a":[9007199254740993,9007199254740994,0.5,18446744073709551615,18446744073709551617]}}`,
		h.schema(`odd @1 :Int64; even @2 :Int64; huge @3 :UInt64; small @4 :Int32; odds @5 :List(Int64); tiny @6 :Float64;
		tinies @7 :List(Float64); long @8 :Int64 $H.logical("duration(s)"); short @9 :Int64 $H.logical("duration(s)");
		extra @10 :Text $H.logical("json");`))
	type fitting struct {
		Odd, Even, Huge, Odds any
		Small                 float64
		Short                 time.Duration
		Extra                 struct{ A any }
	}
	inJSON := []any{int64(1<<53 + 1), float64(1<<53 + 2), 0.5, uint64(math.MaxUint64), json.Number("18446744073709551617")}
	expected := fitting{
		int64(1<<53 + 1), -float64(1<<53 + 2), uint64(math.MaxUint64), []any{-128.0, -int64(1<<53 + 1)},
		-16777217, -9223372036 * time.Second, struct{ A any }{inJSON},
	}
	for _, record := range recordsOf(plainAndPacked(h)) {
		var found fitting
		var loose map[string]any
		equal(t, errors.Join(record.Decode(&found), record.Decode(&loose)), nil)
		if !reflect.DeepEqual(found, expected) || !reflect.DeepEqual(loose["extra"], map[string]any{"a": inJSON}) {
			t.Errorf("found %#v and %#v", found, loose)
		}
		contains(t, refusal[struct{ Odd float64 }](t, record), "Item.odd has 9007199254740993, which the type float64 would round")
		contains(t, refusal[struct{ Huge *float64 }](t, record), "Item.huge has 18446744073709551615")
		contains(t, refusal[struct{ Odds []float64 }](t, record), "Item.odds has -9007199254740993")
		contains(t, refusal[struct{ Small float32 }](t, record), "Item.small has -16777217")
		contains(t, refusal[struct{ Tiny float32 }](t, record), "Item.tiny has 1e-300, which is too small")
		contains(t, refusal[struct{ Tinies []float32 }](t, record), "Item.tinies has 1e-300")
		contains(t, refusal[struct{ Long time.Duration }](t, record), "Item.long has a duration(s) of 9223372037, which is too long")
	}
}

func TestAMalformedBoundIsAnErrorAndNoPanic(t *testing.T) {
	state := hollowcasttest.New(t).Columns("Item", "day=date", "opens=time(s)").
		Publish("Item", "id", object{"id": 1, "price": 19.5, "day": "2026-03-04", "opens": "09:30:00"}).
		Open(hollowcast.SortedIndex("price", "Item", "price"), hollowcast.SortedIndex("day", "Item", "day", "id"),
			hollowcast.SortedIndex("opens", "Item", "opens"), hollowcast.HashIndex("hashed", "Item", "id")).State()
	items := hollowcast.TableOf[struct{ ID int }](state, "Item")
	answer := func(index string, from, to []any) (all string) {
		for item, err := range items.Range(index, from, to) {
			equal(t, err == nil || errors.Is(err, hollowcast.ErrInvalid), true)
			all += fmt.Sprint(item.ID, err)
		}
		return all
	}
	equal(t, answer("price", []any{"19"}, []any{20}), "1 <nil>")
	equal(t, answer("price", []any{20}, nil), "")
	equal(t, answer("day", []any{"2026-03"}, []any{"2026-03-04", 1.5}), "1 <nil>")
	equal(t, answer("day", []any{"-infinity"}, []any{"infinity"}), "1 <nil>")
	equal(t, answer("opens", []any{"9:30"}, []any{"24:00:00"}), "1 <nil>")
	for index, bounds := range map[string][][]any{
		"price": {{"abc"}, {""}, {math.NaN()}, {"NaN"}},
		"day":   {{"2026-13-45"}, {"2026-02-30"}, {"2026-13"}, {"soon"}, {"2026-03-04", "x"}, {"2026-03-04", math.NaN()}},
		"opens": {{"25:00:00"}, {"09:61"}},
	} {
		for _, bound := range bounds {
			contains(t, answer(index, bound, nil), "is malformed")
			contains(t, answer(index, nil, bound), "is malformed")
			equal(t, panicOf(func() { _ = slices.Collect(state.Index(index).Range(bound, nil)) }), nil)
		}
	}
	equal(t, len(slices.Collect(state.Index("price").Range(nil, []any{math.NaN()}))), 0)
	contains(t, answer("price", []any{true}, nil), "but got a bool")
	contains(t, answer("price", nil, []any{1, 2}), "1 fields, but got 2 values")
	contains(t, answer("hashed", nil, nil), "not declared with SortedIndex")
	contains(t, answer("typo", nil, nil), "is not declared")
}
