package hollowcast_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"hollowcast"
	"hollowcast/internal/exactjson"
)

type shouted string

func (s *shouted) UnmarshalJSON(text []byte) error {
	*s = shouted(strings.ToUpper(string(text)))
	return nil
}

// plainAndPacked returns the table Item in both forms.
func plainAndPacked(h history) []*hollowcast.Table {
	packed := h.open(onDisk(h.T), hollowcast.Packed(true))
	awaitPacking(h.T, packed)
	equal(h.T, len(hollowcast.PlainShards(packed.State().Table("Item"))), 0)
	return []*hollowcast.Table{h.open(hollowcast.Packed(false)).State().Table("Item"), packed.State().Table("Item")}
}

func recordsOf(tables []*hollowcast.Table) (all []hollowcast.Record) {
	for _, table := range tables {
		all = slices.AppendSeq(all, table.All())
	}
	return all
}

func mixedRecords(t *testing.T) []*hollowcast.Table {
	const zeros = `"flag":false,"small":0,"huge":0,"kind":"plain","box":{"a":0}`
	h := newHistory(t)
	h.publish(`{"id":1,"flag":true,"small":-3,"huge":18446744073709551615,"narrow":0.1,"wide":1e300,"text":"dGVh","data":"AAE=",`+
		`"kind":"fancy","texts":["a",null,"<b>"],"grid":[[1,300],[],null],"tree":{"a":1,"kids":[{"a":2}]},"box":{"a":5,"in":{"b":"x"}},`+
		`"byName":{"a":1,"B":2},"extra":{"a":[1,null]},"numbers":[1,2,3]}
		{"id":300,`+zeros+`,"narrow":16777216,"wide":-2,"text":"12","data":"","texts":[],"byName":{"7":-1},"extra":"WARN","rare":{"b":"y"}}
		{"id":9007199254740993,`+zeros+`,"narrow":0,"wide":0.3,"text":"2026-03-04T05:06:07+01:00","byName":{"10.0.0.1":3},"extra":1.5}
		{"id":-1,`+zeros+`,"narrow":0,"wide":0,"text":"10.0.0.1","byName":{}}
		{"id":0,`+zeros+`,"narrow":0,"wide":0,"text":"WARN"}`,
		h.schema(`flag @1 :Bool; small @2 :Int8; huge @3 :UInt64; narrow @4 :Float32; wide @5 :Float64; text @6 :Text; data @7 :Data;
		kind @8 :Kind; texts @9 :List(Text); grid @10 :List(List(Int16)); tree @11 :Tree;
		box :group { a @12 :Int32; in :group { b @13 :Text; } } rare :group { b @14 :Text; }
		byName @15 :List(Entry) $H.logical("map"); extra @16 :Text $H.logical("json"); nothing @17 :Void; numbers @18 :List(UInt8);
		preset @19 :Text = "tea";
		enum Kind { plain @0; fancy @1; } struct Tree { a @0 :Int32; kids @1 :List(Tree); } struct Entry { key @0 :Text; value @1 :Int32; }`))
	return plainAndPacked(h)
}

// decodesLikeJSON compares Decode with encoding/json, and tells whether the record fits the target. Only Decode
// refuses to invent a value, and an interface keeps a long integer, which answers_test.go checks.
func decodesLikeJSON(t *testing.T, record hollowcast.Record, text []byte, target func() any) bool {
	t.Helper()
	found, expected := target(), target()
	err, expectedErr := record.Decode(found), exactjson.Unmarshal(text, expected)
	if errors.Is(err, hollowcast.ErrInvalid) {
		// An array of another length still gets the first elements, and nothing is written behind it.
		isArray := strings.Contains(err.Error(), "elements, which do not fit") && expectedErr == nil
		equal(t, !isArray || reflect.DeepEqual(found, expected), true)
		return false
	} else if (err == nil) != (expectedErr == nil) || err == nil && !reflect.DeepEqual(found, expected) {
		t.Errorf("%T of record %v: found %+v (%v), expected %+v (%v)", found, record.Field("id"), found, err, expected, expectedErr)
	}
	return err == nil
}

func TestEachFieldDecodesIntoEachTypeLikeJSON(t *testing.T) {
	type tree struct {
		A, B int
		Kids []*tree
		In   map[string]string
	}
	types := []reflect.Type{reflect.TypeFor[any](), reflect.TypeFor[fmt.Stringer]()}
	for _, zero := range []any{
		false, int8(0), 0, uint8(0), uint64(0), float32(0), 0.0, "", json.Number(""), json.RawMessage{}, []byte{}, shouted(""),
		time.Time{}, time.Second, netip.Addr{}, slog.LevelInfo, hollowcast.Decimal(""), hollowcast.UUID{}, tree{}, struct{}{},
		[2]int{}, [4]string{}, []int16{}, new(string), map[int8]int{}, map[uint]any{}, map[netip.Addr]int{},
	} {
		types = append(types, reflect.TypeOf(zero))
	}
	for _, typ := range types {
		types = append(types, reflect.PointerTo(typ), reflect.SliceOf(typ), reflect.MapOf(reflect.TypeFor[string](), typ))
	}
	names := "id FLAG small huge narrow wide text data kind texts grid tree box rare byName extra nothing numbers preset text,string id,string"
	fitting := 0
	for _, record := range recordsOf(mixedRecords(t)) {
		text := []byte(asJSON(t, record))
		for _, typ := range types {
			decodesLikeJSON(t, record, text, func() any { return reflect.New(typ).Interface() })
			for name := range strings.FieldsSeq(names) {
				// The producer ignores the option for a type that writes itself, and so Decode is more lenient.
				if strings.HasSuffix(name, ",string") && strings.Contains(typ.String(), "slog.Level") {
					continue
				}
				holder := reflect.StructOf([]reflect.StructField{{Name: "Field", Type: typ, Tag: reflect.StructTag(`json:"` + name + `"`)}})
				if decodesLikeJSON(t, record, text, func() any { return reflect.New(holder).Interface() }) {
					fitting++
				}
			}
		}
	}
	equal(t, fitting > 1000, true)
}

func TestAFieldThatARecordLeavesOutHasItsDefault(t *testing.T) {
	type item struct {
		Currency *string
		Sizes    []int
		Box      *struct{ Unit string }
		Pay      map[string]any
	}
	h := newHistory(t)
	h.publish(`{"id":1}
		{"id":2,"currency":"EUR","sizes":[1,2],"box":{"unit":"cm"}}`,
		h.schema(`currency @1 :Text = "EUR"; sizes @2 :List(Int8) = [1, 2]; box :group { unit @3 :Text = "cm"; }
		pay :union { free @4 :Void; card @5 :Text = "debit"; }`))
	for _, record := range recordsOf(plainAndPacked(h)) {
		var found item
		equal(t, record.Decode(&found), nil)
		equal(t, asJSON(t, found), `{"Currency":"EUR","Sizes":[1,2],"Box":{"Unit":"cm"},"Pay":{"free":{}}}`)
		equal(t, record.Field("currency").IsNull(), false)
		equal(t, record.Map()["currency"], any("EUR"))
	}

	// That also holds if no record has the field.
	h.publish(`{"id":1}
		{"id":2,"sizes":[1,2],"box":{"unit":"cm"}}`)
	for _, record := range recordsOf(plainAndPacked(h)) {
		equal(t, record.Map()["currency"], any("EUR"))
	}
}

func TestDecodeEmbedsLikeJSON(t *testing.T) {
	type Left struct {
		Small, Wide float64
		ID          int64
	}
	type right struct {
		Small int
		Other float64 `json:"Wide"`
	}
	type box struct{ A int }
	type filled struct {
		*Left
		right
		box     `json:"box"`
		Text    any
		Preset  string
		ByName  map[string]int
		Numbers []int
		Flag    bool `json:"-"`
	}
	tables := mixedRecords(t)
	for _, record := range recordsOf(tables) {
		text := []byte(asJSON(t, record))
		equal(t, decodesLikeJSON(t, record, text, func() any { return &filled{Text: new(string), Flag: true} }), true)
		equal(t, decodesLikeJSON(t, record, text, func() any { return new(struct{ *right }) }), false)
	}
	for _, table := range tables {
		var partly struct {
			// Of two errors, that of the first name counts, although this field is stored before the other.
			Small string
			Box   struct{ A string }
			Text  string
		}
		var misfit *json.UnmarshalTypeError
		record, _ := table.Get(1)
		equal(t, errors.As(record.Decode(&partly), &misfit), true)
		equal(t, misfit.Field+" "+partly.Text, "Box.A dGVh")
		var numbers struct{ ID, Small int }
		equal(t, hollowcast.Allocations(func() { _ = record.Decode(&numbers) }), 0)
	}
}

func TestDecodeGoesBackForGroupsAndTwins(t *testing.T) {
	h := newHistory(t)
	var records strings.Builder
	for id := range 20 {
		fmt.Fprintf(&records, `{"id":%d,"parts":[{"one":{"a":"a%[1]d","c":"c%[1]d"},"two":{"b":["b%[1]d"],"d":"d%[1]d"}},`+
			`{"two":{"d":"e%[1]d"}}],"Kind":"fancy","kind":"old%[1]d","Title":"new%[1]d","title":"old%[1]d"}`+"\n", id)
	}
	h.publish(records.String(), h.schema(`newTitle @1 :Text $H.name("Title"); parts @2 :List(Part); title @3 :Text;
		kind @4 :Text; newKind @5 :Kind $H.name("Kind"); enum Kind { plain @0; fancy @1; }
		struct Part { one :group { a @0 :Text; c @2 :Text; } two :group { b @1 :List(Text); d @3 :Text; } }`))
	for _, record := range recordsOf(plainAndPacked(h)) {
		var found struct {
			Title, Kind string
			Parts       []struct {
				One *struct{ A, C string }
				Two map[string]any
			}
		}
		equal(t, record.Decode(&found), nil)
		equal(t, asJSON(t, found), fmt.Sprintf(`{"Title":"new%d","Kind":"fancy","Parts":[`+
			`{"One":{"A":"a%[1]d","C":"c%[1]d"},"Two":{"b":["b%[1]d"],"d":"d%[1]d"}},{"One":null,"Two":{"d":"e%[1]d"}}]}`,
			record.Field("id").Int()))
	}
}

func TestTheLargestPackedRowsAreWithinTheBudget(t *testing.T) {
	const count = 8190 // Each element has 64 words, and a row at most 524,288.
	var numbers strings.Builder
	for at := range 62 {
		fmt.Fprintf(&numbers, "n%d @%[1]d :Int64 = 7; ", at)
	}
	h := newHistory(t)
	h.publish(`{"id":1,"parts":[`+strings.Repeat(`{"text":"a"},`, count-1)+`{"text":"z","n61":1}]}`,
		h.schema(`parts @1 :List(Part); struct Part { `+numbers.String()+`text @62 :Text; }`))
	record, _ := plainAndPacked(h)[1].Get(1)
	var inPlace struct{ Parts []struct{ Text string } }
	var unpacked struct{ Parts *[count]struct{ Text string } }
	equal(t, errors.Join(record.Decode(&inPlace), record.Decode(&unpacked)), nil)
	equal(t, inPlace.Parts[count-1].Text+unpacked.Parts[count-1].Text, "zz")
}
