package hollowcast_test

import (
	"database/sql"
	"encoding/json"
	"net/netip"
	"testing"
	"time"

	"hollowcast"
)

// refusalOf returns why RequireStruct refuses the state of a table, or "".
func refusalOf[T any](state *hollowcast.State) string {
	if err := hollowcast.Verdict(hollowcast.RequireStruct[T]("Item"), state); err != nil {
		return err.Error()
	}
	return ""
}

// agreesWithReads checks that a struct is refused if its read fails, with a part of the message, and else accepted.
func agreesWithReads[T any](t *testing.T, state *hollowcast.State, part string) {
	t.Helper()
	_, ok, err := hollowcast.TableOf[T](state, "Item").Get(1)
	equal(t, ok, true)
	equal(t, err != nil, part != "")
	if part == "" {
		equal(t, refusalOf[T](state), "")
	}
	contains(t, refusalOf[T](state), part)
}

func TestRequireStructRefusesExactlyTheTypesThatNoReadFits(t *testing.T) {
	type tree struct {
		Size int8
		Kids []*tree
	}
	type wrongTree struct {
		Kids []struct{ Size string }
	}
	type hidden struct{ Title string }
	h := newHistory(t)
	h.publish(`{"id":1,"title":"12","price":35,"sold":true,"day":"2026-03-04","host":"10.0.0.1","kind":"fancy","data":"AAE=",`+
		`"vector":[0.5],"tree":{"size":1,"kids":[{"size":2}]},"box":{"width":3},"byName":{"a":1},"extra":[1]}`,
		h.schema(`title @1 :Text; price @2 :Float64; sold @3 :Bool; day @4 :Text $H.logical("date"); host @5 :Text;
		kind @6 :Kind; data @7 :Data; vector @8 :List(Float32); tree @9 :Tree; box :group { width @10 :Int32; }
		byName @11 :List(Entry) $H.logical("map"); extra @12 :Text $H.logical("json"); enum Kind { plain @0; fancy @1; }
		struct Tree { size @0 :Int32; kids @1 :List(Tree); } struct Entry { key @0 :Text; value @1 :Int32; }`))
	state := h.open().State()

	agreesWithReads[struct {
		ID     json.Number
		Title  int `json:",string"`
		Price  int
		Sold   sql.NullBool
		Day    *time.Time
		Host   netip.Addr
		Kind   string
		Data   []byte
		Vector [1]float64
		Tree   tree
		Box    map[string]int
		ByName map[string]float64
		Extra  []int
		Later  *string
	}](t, state, "")
	agreesWithReads[struct {
		Price  hollowcast.Decimal
		Sold   shouted
		Tree   any
		ByName struct{ A int }
	}](t, state, "")
	agreesWithReads[map[string]any](t, state, "")

	agreesWithReads[struct{ Title int }](t, state, "Item.title is stored as Text, which cannot be read as int; change the type")
	agreesWithReads[struct{ Price *string }](t, state, "Item.price is stored as Float64, which cannot be read as string")
	agreesWithReads[struct{ Price time.Time }](t, state, "Item.price is stored as Float64")
	agreesWithReads[struct{ Price netip.Addr }](t, state, "Item.price is stored as Float64")
	agreesWithReads[struct{ Price bool }](t, state, "Item.price is stored as Float64")
	agreesWithReads[struct{ Sold int }](t, state, "Item.sold is stored as Bool")
	agreesWithReads[struct{ Title sql.NullInt64 }](t, state, "Item.title is stored as Text")
	agreesWithReads[struct{ Title []string }](t, state, "Item.title is stored as Text")
	agreesWithReads[struct{ Kind int }](t, state, "Item.kind is stored as")
	agreesWithReads[struct{ Vector float32 }](t, state, "Item.vector is stored as List(Float32)")
	agreesWithReads[struct{ Vector []string }](t, state, "Item.vector is stored as Float32")
	agreesWithReads[struct{ Tree wrongTree }](t, state, "Tree.size is stored as Int32")
	agreesWithReads[struct{ Tree []tree }](t, state, "Item.tree is stored as")
	agreesWithReads[struct{ Box struct{ Width string } }](t, state, "Item.box.width is stored as Int32")
	agreesWithReads[struct{ Box map[string]bool }](t, state, "Item.box.width is stored as Int32")
	agreesWithReads[struct{ ByName map[string]string }](t, state, "a value of Item.byName is stored as Int32")
	agreesWithReads[struct{ *hidden }](t, state, "export that type")
	agreesWithReads[struct {
		ID int `json:",string"`
	}](t, state, "remove the option string")
	contains(t, hollowcast.Verdict(hollowcast.RequireStruct[hidden]("Itme"), state), "it has no type Itme")
}

func TestRequireStructAsksForTheTagOfASimilarName(t *testing.T) {
	state := newHistory(t).publish(`{"id":1,"unit_price":5,"isBlocked":true}`, "--key=id").open().State()
	contains(t, refusalOf[struct{ UnitPrice int }](state), "does not read Item.unit_price; give it the tag `json:\"unit_price\"`")
	contains(t, refusalOf[struct {
		Blocked bool `json:"is_blocked"`
	}](state), `json:"isBlocked"`)
	equal(t, refusalOf[struct {
		Price     int `json:"unit_price"`
		UnitPrice *int
		IsBlocked bool
	}](state), "")
}

func TestRequireStructFollowsARollbackAndNamesNestedFields(t *testing.T) {
	type sized struct {
		Quota *int
		Size  *struct{ Cm int }
	}
	h := grown(t)
	consumer := h.open(hollowcast.RequireStruct[sized]("Item"))
	contains(t, refusalOf[struct{ Rank string }](consumer.State()), "Item.rank is stored as Int64")
	h.run("rollback", "1")
	state := refreshed(t, consumer)
	equal(t, unfilled(consumer), "Item.Size.cm, Item.quota, Item.rank, Item.size")
	agreesWithReads[sized](t, state, "")
	agreesWithReads[struct{ Rank *string }](t, state, "")
	agreesWithReads[struct{ Rank int }](t, state, "it does not populate Item.rank")
	equal(t, consumer.Pin(t.Context(), 1), nil)
	agreesWithReads[sized](t, consumer.State(), "")
}

func TestAConsumerKeepsItsVersionIfTheStructDoesNotFitTheNext(t *testing.T) {
	h := oneItem(t)
	consumer := h.open(hollowcast.RequireStruct[struct{ Quota *int }]("Item"), hollowcast.OnFailure(func(error) {}))
	h.publish(`{"id":1,"quota":"high"}`)
	contains(t, consumer.Refresh(t.Context()), "Item.quota is stored as Text")
	equal(t, consumer.State().Version(), 1)
}

func TestAFieldWhoseColumnAnotherFieldTakesIsMissing(t *testing.T) {
	consumer := grown(t).open()
	var both struct {
		Quota int
		Limit int `json:"quota"`
	}
	contains(t, item(consumer.State(), 1).Decode(&both), "Item has no field Quota")
	until(t, "the agent's answer", func() bool { return unfilled(consumer) == "Item.Quota" })
}

func TestATimeReadsThePlainTextFromBeforeItsColumnWasTyped(t *testing.T) {
	type event struct{ At time.Time }
	h := newHistory(t).publish(`{"id":1,"at":"2024-01-31"}
		{"id":2,"at":"2024-01-31T10:20:30.5"}
		{"id":3,"at":"2024-01-31 10:20:30"}
		{"id":4,"at":"2024-01-31 11:20:30+01:00"}
		{"id":5,"at":"2023-02-29"}
		{"id":6,"at":"soon"}`, "--key=id")
	events := hollowcast.TableOf[event](h.open(hollowcast.RequireStruct[event]("Item")).State(), "Item")
	for at, expected := range []string{
		"2024-01-31T00:00:00Z", "2024-01-31T10:20:30.5Z", "2024-01-31T10:20:30Z", "2024-01-31T10:20:30Z", "", "",
	} {
		found, _, err := events.Get(at + 1)
		equal(t, err != nil, expected == "")
		if err == nil {
			equal(t, found.At.UTC().Format(time.RFC3339Nano), expected)
		}
	}
}

func TestRequireStructRefusesFieldsThatHideEachOther(t *testing.T) {
	type Seller struct{ Blocked, Unstored bool }
	type Buyer struct{ Blocked, Unstored bool }
	state := newHistory(t).publish(`{"id":1,"blocked":true}`, "--key=id").open().State()
	contains(t, refusalOf[struct {
		Seller
		*Buyer
	}](state), "the fields Seller.Blocked and Buyer.Blocked of")
	contains(t, refusalOf[struct {
		Old bool `json:"blocked"`
		New bool `json:"blocked"` //nolint:govet,staticcheck // The repeated tag is the mistake to be found.
	}](state), "none of them reads Item.blocked")
	equal(t, refusalOf[struct {
		Seller
		Buyer
		Blocked bool
	}](state), "")
}
