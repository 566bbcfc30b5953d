package hollowcast_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"hollowcast"
)

// history is a dataset that is published with the command line.
type history struct {
	*testing.T
	url, folder string
}

func newHistory(t *testing.T) history {
	folder := t.TempDir()
	return history{t, filepath.Join(folder, "items"), folder}
}

func (h history) file(name, text string) string {
	path := filepath.Join(h.folder, name)
	equal(h.T, os.WriteFile(path, []byte(text), 0o600), nil)
	return path
}

func (h history) run(verb string, arguments ...string) string {
	h.Helper()
	return run(h.T, append([]string{verb, h.url, "--state-dir", filepath.Join(h.folder, "producer")}, arguments...)...)
}

// publish replaces the records of the type Item.
func (h history) publish(records string, arguments ...string) history {
	h.Helper()
	h.run("publish", append([]string{"Item=" + h.file("in.jsonl", records), "--allow-shrink", "--allow-missing=*"}, arguments...)...)
	return h
}

// schema returns the argument for a type Item with the key id and further fields.
func (h history) schema(fields string) string {
	return "--schema=" + h.file("item.capnp", `@0xd1c0a5e5b1a2c3d7; using H = import "/hollowcast.capnp";
		struct Item $H.key(["id"]) { id @0 :Int64; `+fields+` }`)
}

func (h history) open(options ...hollowcast.Option) *hollowcast.Consumer {
	h.Helper()
	own := []hollowcast.Option{hollowcast.StateDirectory(filepath.Join(h.folder, "state")), hollowcast.Poll(time.Hour)}
	consumer, err := hollowcast.Open(h.Context(), h.url, append(own, options...)...)
	equal(h.T, err, nil)
	h.Cleanup(func() { _ = consumer.Close() })
	return consumer
}

func item(state *hollowcast.State, id int) hollowcast.Record {
	record, _ := state.Table("Item").Get(id)
	return record
}

func refreshed(t *testing.T, consumer *hollowcast.Consumer) *hollowcast.State {
	t.Helper()
	equal(t, consumer.Refresh(t.Context()), nil)
	return consumer.State()
}

func asJSON(t *testing.T, value any) string {
	t.Helper()
	text, err := json.Marshal(value)
	equal(t, err, nil)
	return string(text)
}

func TestRecordsAreEqualByContentWhenTheSchemaGrows(t *testing.T) {
	const fields = `x @1 :Float64 = 1; tags @2 :List(Text); shape :union { dot @3 :Void; box :group { side @4 :Int8; %s } %s } %s`
	records := []string{
		`{"id":1,"x":"NaN","tags":["a"],"shape":{"box":{"side":1}}}`, `{"id":2}`, `{"id":3}`, `{"id":4}`,
		`{"id":5,"tags":[]}`, `{"id":6,"x":0.0}`, `{"id":7,"tags":["a","b"]}`,
	}
	h := newHistory(t)
	consumer := h.publish(strings.Join(records, "\n"), h.schema(fmt.Sprintf(fields, "", "", ""))).open()
	old := consumer.State()
	copy(records[1:], []string{
		`{"id":2,"maybe":0}`, `{"id":3,"count":8}`, `{"id":4,"shape":{"line":null}}`,
		`{"id":5}`, `{"id":6,"x":-0.0}`, `{"id":7,"tags":["a","c"]}`,
	})
	h.publish(strings.Join(records, "\n"), h.schema(fmt.Sprintf(fields, "depth @5 :Int8;", "line @6 :Void;",
		"count @7 :Int8 = 7; maybe :group { union { none @8 :Void; value @9 :Int32; } }")))
	next := refreshed(t, consumer)
	for id := 1; id <= len(records); id++ {
		equal(t, fmt.Sprint(id, item(old, id).Equal(item(next, id)), item(next, id).Equal(item(old, id))), fmt.Sprint(id, id == 1, id == 1))
	}
	equal(t, item(next, 1).Equal(item(h.open().State(), 1)), true)
	equal(t, item(next, 1).Equal(item(next, 2)) || item(next, 1).Equal(hollowcast.Record{}), false)
	equal(t, hollowcast.Record{}.Equal(item(next, 9)), true)
	equal(t, item(next, 1).Field("id").Equal(item(next, 1).Field("shape.box.side")), true)
	equal(t, item(old, 6).Field("x").Equal(item(next, 1).Field("shape.box.depth")), false)
}

func TestValuesPrintAndBecomeJSON(t *testing.T) {
	h := newHistory(t).publish(`{"id":9007199254740993,"tags":["a","b"],"rates":{"EUR":1.5},"extra":{"a":[1]},"in":{"n":1}}`,
		"--key=id", "--column=rates=map", "--column=extra=json")
	consumer := h.open()
	record := item(consumer.State(), 9007199254740993)
	var exported map[string]json.RawMessage
	equal(t, json.Unmarshal([]byte(h.run("export")), &exported), nil)
	equal(t, len(exported), 5)
	for name, text := range exported {
		equal(t, asJSON(t, record.Field(name)), string(text))
	}
	tags := hollowcast.NewList(record.Field("tags"), hollowcast.Value.Text)
	rates := hollowcast.NewMap(record.Field("rates"), hollowcast.Value.Text, func(v hollowcast.Value) float64 {
		return v.Record().Field("value").Float()
	})
	equal(t, asJSON(t, []any{tags, rates, hollowcast.List[int]{}, hollowcast.Value{}}), `[["a","b"],{"EUR":1.5},null,null]`)
	equal(t, fmt.Sprintf("%v %+v %v", tags, rates, hollowcast.Map[int, int]{}), "[a b] map[EUR:1.5] map[]")
	equal(t, tags.Equal(tags) && rates.Equal(rates) && !tags.Equal(hollowcast.List[string]{}), true)

	contains(t, asJSON(t, consumer.Status()), `"Newest":1,"Target":1,"Hold":"","Err":null,"MappedBytes":`)
	refusing := h.open(hollowcast.OnFailure(func(error) {}), hollowcast.Accept(func(old, _ *hollowcast.State) error {
		return map[bool]error{true: errors.New("no, thanks")}[old != nil]
	}))
	h.publish(`{"id":1}`)
	_ = refusing.Refresh(t.Context())
	contains(t, asJSON(t, refusing.Status()), `no, thanks`)
}

func TestDecodeFillsTimesAndDurations(t *testing.T) {
	h := newHistory(t)
	h.publish(`{"id":1,"wait":1500,"raw":2,"plain":3,"opens":"09:30:00","day":"2026-03-04","local":"2026-03-04T05:06:07",`+
		`"end":"infinity","x":"-Infinity","days":[["-0044-03-15",null]],"steps":[{"key":7,"value":60}],`+
		`"byName":{"a":{"took":5,"note":"n"}},"window":{"took":6}}`,
		h.schema(`wait @1 :Int64 $H.logical("duration(ms)"); raw @2 :Int64 $H.logical("duration(s)"); plain @3 :Int64;
		opens @4 :Text $H.logical("time(s)"); day @5 :Text $H.logical("date"); local @6 :Text $H.logical("timestamp(s)");
		end @7 :Text $H.logical("timestamp(s,utc)"); x @8 :Float64; days @9 :List(List(Text)) $H.logical("date");
		steps @10 :List(Step) $H.logical("map(entries)"); byName @11 :List(Named) $H.logical("map");
		window :group { took @12 :Int64 $H.logical("duration(us)"); } never @13 :Text $H.logical("date");
		struct Step { key @0 :Int32; value @1 :Int64 $H.logical("duration(s)"); }
		struct Named { key @0 :Text; value @1 :Timed; }
		struct Timed { took @0 :Int64 $H.logical("duration(us)"); note @1 :Text; }`))
	type timed struct {
		Took time.Duration
		Note *string
	}
	type Embedded struct{ Day time.Time }
	type decoded struct {
		*Embedded
		Timeout      *time.Duration `json:"wait,omitempty"`
		Wait         time.Duration  `json:"-"`
		Raw          int64
		Plain, Opens time.Duration
		Local, End   time.Time
		Never        *time.Time
		X            float32
		Days         [1][]*time.Time
		Steps        map[int]time.Duration
		ByName       map[string]timed
		Window       *timed
	}
	timeout, ides := 1500*time.Millisecond, time.Date(-44, 3, 15, 0, 0, 0, 0, time.UTC)
	note := "n"
	expected := decoded{
		Embedded: &Embedded{time.Date(2026, 3, 4, 0, 0, 0, 0, time.UTC)}, Timeout: &timeout, Raw: 2, Plain: 3,
		Opens: 570 * time.Minute, Local: time.Date(2026, 3, 4, 5, 6, 7, 0, time.UTC),
		End: time.Date(999999, 1, 1, 0, 0, 0, 0, time.UTC), X: float32(math.Inf(-1)), Days: [1][]*time.Time{{&ides, nil}},
		Steps: map[int]time.Duration{7: time.Minute}, ByName: map[string]timed{"a": {5000, &note}}, Window: &timed{Took: 6000},
	}
	record := item(h.open().State(), 1)
	var found decoded
	equal(t, record.Decode(&found), nil)
	if !reflect.DeepEqual(found, expected) {
		t.Fatalf("found %+v, expected %+v", found, expected)
	}
	var loose map[string]any
	equal(t, record.Decode(&loose), nil)
	equal(t, fmt.Sprint(loose["wait"], loose["window"], loose["byName"]), "1500 map[took:6] map[a:map[note:n took:5]]")
	for _, target := range []any{nil, found, (*decoded)(nil), &struct{ Wait time.Time }{}, &struct{ Day time.Duration }{}} {
		equal(t, record.Decode(target) != nil, true)
	}
}
