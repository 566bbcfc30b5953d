package producer_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"math/rand"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/quick"
	"time"

	"hollowcast"
	"hollowcast/hollowcasttest"
	"hollowcast/producer"
)

type brand struct {
	Name string `json:"name" hollowcast:"key"`
}

type item struct {
	SKU   string  `json:"sku" hollowcast:"key"`
	Brand *string `json:"brand" hollowcast:"references=Brand"`
	Price float64 `json:"price"`
}

var teapot, kettle = item{SKU: "T-1", Price: 19.5}, item{SKU: "T-2", Price: 35}

func equal(t *testing.T, found, expected any) {
	t.Helper()
	if !reflect.DeepEqual(found, expected) {
		t.Fatalf("found\n%+v, expected\n%+v", found, expected)
	}
}

func fails(t *testing.T, err, kind error, part string) {
	t.Helper()
	if !errors.Is(err, kind) || !strings.Contains(fmt.Sprint(err), part) {
		t.Fatalf("found %v, expected %v with %q", err, kind, part)
	}
}

func publish(t *testing.T, url string, options ...producer.Option) (producer.Result, error) {
	return producer.Publish(t.Context(), url, append(options, producer.StateDirectory(url+".state"))...)
}

func decoded[T any](t *testing.T, state *hollowcast.State, typeName string, key ...any) (found T) {
	t.Helper()
	record, ok := state.Table(typeName).Get(key...)
	equal(t, ok, true)
	equal(t, record.Decode(&found), nil)
	return found
}

func run(t *testing.T, verb, url string, rest ...string) string {
	t.Helper()
	arguments := append([]string{verb, url, "--state-dir", url + ".state"}, rest...)
	output, err := exec.CommandContext(t.Context(), os.Getenv("HOLLOWCAST_PROGRAM"), arguments...).Output()
	equal(t, err, nil)
	return string(output)
}

type Audit struct {
	Revision uint16
	Text     string // It is hidden by the field of Plain.
}

type Data struct {
	Flags [3]bool
	Inner struct{ Weight *float32 }
	None  struct{}
}

// Plain has the fields that testing/quick can fill.
type Plain struct {
	*Audit
	Text    string
	Int     int `json:"an.int,omitempty"`
	Int8    int8
	Uint    uint64 `json:"größe"`
	Quoted  int32  `json:"$quoted,string"`
	Float   float64
	Bytes   []byte
	Maybe   *int64
	Wait    time.Duration
	Code    hollowcast.UUID
	Data    []Data
	Other   *Data
	Rates   map[string]float32
	ByID    map[int16]map[string][]uint32
	Waits   map[string]*time.Duration
	Squares [][]int16
}

type node struct {
	Name     string
	Children []node
}

type everything struct {
	_  struct{} `hollowcast:"name=Thing"`
	ID int64    `hollowcast:"key"`
	Plain
	At      time.Time
	Day     time.Time          `hollowcast:"date"`
	Local   time.Time          `hollowcast:"timestamp(s)"`
	Pause   time.Duration      `hollowcast:"duration(ms)"`
	Opens   time.Duration      `hollowcast:"time(ms)"`
	Price   hollowcast.Decimal `hollowcast:"decimal(20,2)"`
	Address netip.Addr
	Raw     json.RawMessage
	Any     any
	Tree    *node
	Skipped func() `json:"-"`
}

func TestSeededObjectsReturnEqual(t *testing.T) {
	random := rand.New(rand.NewSource(55))
	var things []everything
	for id := range int64(100) {
		plain, ok := quick.Value(reflect.TypeFor[Plain](), random)
		equal(t, ok, true)
		at := time.Unix(random.Int63n(2e11)-6e10, random.Int63n(1e9)).UTC()
		thing := everything{
			ID: id, Plain: plain.Interface().(Plain), At: at, Day: at.Truncate(24 * time.Hour), Local: at.Truncate(time.Second),
			Pause: time.Duration(random.Int31()) * time.Millisecond, Opens: time.Duration(random.Intn(864e5)) * time.Millisecond,
			Price: hollowcast.Decimal(fmt.Sprint(random.Int63n(1e18), ".50")), Address: netip.AddrFrom4([4]byte{10, 0, 0, byte(id)}),
			Raw: json.RawMessage(`{"n":18446744073709551616}`), Any: []any{"\\ufffd\ufffd", 1.5, map[string]any{"a": nil}},
			Tree: &node{"root", []node{{"leaf", nil}, {"", []node{}}}},
		}
		if thing.Audit != nil {
			thing.Audit.Text = ""
		}
		things = append(things, thing)
	}
	things = append(things, everything{ID: math.MinInt64},
		everything{ID: math.MaxInt64, Plain: Plain{
			Text: "\"\\\x00\n\u2028", Int: math.MinInt64, Uint: math.MaxUint64, Float: math.SmallestNonzeroFloat64,
			Bytes: []byte{}, Maybe: new(int64), Wait: math.MinInt64, Rates: map[string]float32{"": 1 << 30}, Other: &Data{},
		}})
	dataset := hollowcasttest.New(t).Produce(producer.All(things))
	state := dataset.Open().State()
	for _, thing := range things {
		equal(t, decoded[everything](t, state, "Thing", thing.ID), thing)
	}
	slices.Reverse(things)
	again, err := publish(t, dataset.URL, producer.AllSeq(slices.Values(things)))
	equal(t, []any{again, err}, []any{producer.Result{Version: 1}, nil})
}

func TestFloatsThatJSONLacksReturn(t *testing.T) {
	type floats struct {
		ID     int `hollowcast:"key"`
		Wide   []float64
		Narrow []float32
	}
	given := floats{Wide: []float64{math.NaN(), math.Inf(1), math.Inf(-1), math.Copysign(0, -1), 1e20, math.MaxFloat64}}
	given.Narrow = []float32{float32(math.NaN()), float32(math.Inf(-1)), 0.1, 123456790, math.MaxFloat32}
	state := hollowcasttest.New(t).Produce(producer.All([]*floats{&given})).Open().State()
	equal(t, fmt.Sprint(decoded[floats](t, state, "Floats", 0)), fmt.Sprint(given))
}

func TestChangesOfSeveralTypesAreOneVersion(t *testing.T) {
	type sale struct {
		Count int
		Shop  string    `hollowcast:"key"`
		Day   time.Time `hollowcast:"key,date"`
	}
	type key struct {
		Day  time.Time
		Shop string
	}
	day := time.Date(2026, 3, 4, 0, 0, 0, 0, time.UTC)
	sales := []sale{{1, "a,\"b\"\n", day}, {2, "", day}, {3, "c", day}}
	dataset := hollowcasttest.New(t).Produce(producer.All(sales), producer.All([]item{teapot, {SKU: " \r\n"}}))
	consumer := dataset.Open()
	dataset.Produce(producer.Delete[sale](sales[:1]), producer.Delete[sale]([]key{{day, ""}, {day, "absent"}}),
		producer.Upsert([]item{kettle}), producer.Delete[item]([]string{" \r\n"}), producer.Upsert([]brand{}),
		producer.Tag("source", "a=b"), producer.Message("-a test"))
	state := consumer.State()
	equal(t, fmt.Sprint(state.Version(), state.Table("Sale").Len(), state.Table("Item").Len(), state.Table("Brand").Len()), "2 1 2 0")
	equal(t, decoded[sale](t, state, "Sale", "c", day), sales[2])
	equal(t, decoded[item](t, state, "Item", "T-2"), kettle)
	versions := run(t, "versions", dataset.URL, "--json")
	equal(t, strings.Contains(versions, `"source":"a=b"`) && strings.Contains(versions, "-a test"), true)
	_, err := publish(t, dataset.URL, producer.Delete[sale]([]string{"c"}))
	fails(t, err, hollowcast.ErrInvalid, "several fields")
}

func TestStructsChangeAndContinueTheirDataset(t *testing.T) {
	dataset := hollowcasttest.New(t).Publish("Item", "sku", map[string]any{"sku": "T-0", "price": 0.5, "size": map[string]int{"cm": 1}})
	type later struct {
		_      struct{} `hollowcast:"name=Item"`
		Colour []string `hollowcast:"set"`
		Size   struct {
			CM int `json:"cm"`
		} `json:"size"`
		item
	}
	dataset.Produce(producer.Upsert([]later{{Colour: []string{"red", "blue"}, item: teapot}}))
	equal(t, decoded[later](t, dataset.Open().State(), "Item", "T-1").Colour, []string{"blue", "red"})
	type broken struct {
		_   struct{} `hollowcast:"name=Item"`
		SKU int      `json:"sku" hollowcast:"key"`
	}
	_, err := publish(t, dataset.URL, producer.All([]broken{{SKU: 1}}))
	fails(t, err, hollowcast.ErrInvalid, "type changed from Text to Int64")
	result, err := publish(t, dataset.URL, producer.All([]broken{{SKU: 1}}), producer.AcceptBreak())
	equal(t, []any{result.Version, result.Changed, err}, []any{uint64(3), true, nil})
}

func TestARefusalHasItsFindings(t *testing.T) {
	url, unknown := hollowcasttest.New(t).Produce(producer.All([]item{teapot}), producer.All([]brand{{"Acme"}})).URL, "Other"
	for _, mode := range []producer.Option{producer.Arguments(), producer.DryRun()} {
		_, err := publish(t, url, mode, producer.All([]item{{"T-3", &unknown, 0}}), producer.MinCount("Item", 2), producer.NoDangling())
		var refused *producer.RefusedError
		equal(t, errors.As(err, &refused), true)
		equal(t, []string{refused.Findings[0].Check, refused.Findings[1].Check}, []string{"minimum count", "dangling references"})
		fails(t, err, hollowcast.ErrInvalid, "expected at least 2")
		for part, options := range map[string][]producer.Option{
			"empty: ": {producer.All([]item{})},
			"T-1":     {producer.All([]item{teapot, kettle}), producer.Require("Item:price>20")},
			"unique":  {producer.All([]item{teapot, {SKU: "T-3", Price: 19.5}}), producer.Unique("Item:price")},
			"removed": {producer.All([]item{kettle}), producer.MaxRemoved("Item=0")},
			"change":  {producer.Delete[item]([]item{teapot}), producer.MaxShrink("Item=0")},
		} {
			_, err = publish(t, url, append(options, mode)...)
			equal(t, errors.As(err, &refused), true)
			fails(t, err, hollowcast.ErrInvalid, part)
		}
	}
	held, err := publish(t, url, producer.Upsert([]item{kettle}), producer.HoldBack("review"))
	equal(t, []any{held.Version, held.Notes != "", err}, []any{uint64(2), true, nil})
}

func TestAVersionAfterARollbackIsPublishedWithAWarning(t *testing.T) {
	url := t.TempDir() + "/items"
	for _, records := range [][]item{{teapot}, {teapot, kettle}} {
		_, err := publish(t, url, producer.All(records))
		equal(t, err, nil)
	}
	run(t, "rollback", url, "1")
	held, err := publish(t, url, producer.All([]item{teapot, kettle}))
	equal(t, []any{held.Version, strings.Contains(held.Notes, "warning: version 4 is published"), err}, []any{uint64(4), true, nil})
}

func TestMistakesAreNamed(t *testing.T) {
	type with[T any] struct {
		ID    int `hollowcast:"key"`
		Value T
	}
	type ring struct {
		ID   int `hollowcast:"key"`
		Next *ring
	}
	type endless []endless
	type mistyped struct {
		ID int `hollowcast:"key,refrences=Item"`
	}
	type coarse struct {
		Wait time.Duration `hollowcast:"key,duration(s)"`
	}
	loop := &ring{}
	loop.Next = loop
	for part, option := range map[string]producer.Option{
		"record 2 of Item: sku: a string is not valid UTF-8": producer.All([]item{teapot, {SKU: "\xff"}}),
		"Value: a string is not valid UTF-8":                 producer.All([]with[any]{{Value: []string{"\xff"}}}),
		"not valid UTF-8":                                    producer.All([]with[map[string]int]{{Value: map[string]int{"\xff": 1}}}),
		"two records with the key":                           producer.All([]item{teapot, teapot}),
		"Item:1":                                             producer.Delete[item]([]int{1}),
		"it is nil":                                          producer.All([]*item{nil}),
		"needs a key":                                        producer.All([]node{}),
		"must be structs":                                    producer.All([]any{teapot}),
		"With.Value has the type chan":                       producer.All([]with[chan int]{}),
		"more than 60 levels":                                producer.All([]*ring{loop}),
		"put a struct in between":                            producer.All([]with[endless]{}),
		"refrences":                                          producer.All([]mistyped{}),
		"1.5s does not fit":                                  producer.All([]coarse{{1500 * time.Millisecond}}),
		"either all records":                                 producer.DryRun(),
	} {
		_, err := publish(t, filepath.Join(t.TempDir(), "dataset"), option)
		fails(t, err, hollowcast.ErrInvalid, part)
	}
}

func TestNoFieldIsLostInSilence(t *testing.T) {
	type dated struct {
		brand
		time.Time
	}
	type moment time.Time
	type opaque struct {
		brand
		At []moment
	}
	type other struct{ Revision int }
	type twice struct {
		brand
		Audit
		other
	}
	type skipped struct {
		brand
		Tenant int `json:"-" hollowcast:"key"`
	}
	type hidden struct {
		brand
		ID   int    `hollowcast:"key"`
		Name string `json:"name"`
	}
	type private struct {
		brand
		dated `json:"dated"`
	}
	for part, option := range map[string]producer.Option{
		"Dated.Time is embedded":           producer.All([]dated{{}}),
		"Opaque.At[] has the type":         producer.All([]opaque{{}}),
		"Twice.Revision is the name of":    producer.All([]twice{{}}),
		"Skipped.Tenant is a part of the":  producer.All([]skipped{{}}),
		"Hidden.name is a part of the key": producer.All([]hidden{{}}),
		"Private.dated is embedded":        producer.All([]private{{}}),
	} {
		t.Run(part, func(t *testing.T) {
			_, err := publish(t, filepath.Join(t.TempDir(), "dataset"), option)
			fails(t, err, hollowcast.ErrInvalid, part)
		})
	}
}

func TestNothingIsHalfDone(t *testing.T) {
	url, temporary := filepath.Join(t.TempDir(), "dataset"), t.TempDir()
	t.Setenv("TMPDIR", temporary)
	_, err := publish(t, url, producer.All([]brand{{"Acme"}}), producer.AllFrom(func(yield func(item, error) bool) {
		_ = yield(teapot, nil) && yield(item{}, io.ErrUnexpectedEOF)
	}))
	equal(t, err, io.ErrUnexpectedEOF)
	ctx, cancel := context.WithCancel(t.Context())
	_, err = producer.Publish(ctx, url, producer.UpsertSeq(func(yield func(item) bool) {
		for yield(teapot) {
			cancel()
		}
	}))
	equal(t, err, context.Canceled)
	func() {
		defer func() { equal(t, recover(), "broken") }()
		_, _ = publish(t, url, producer.AllSeq(func(yield func(item) bool) { yield(teapot); panic("broken") }))
	}()
	left, _ := os.ReadDir(temporary)
	_, err = os.Stat(url)
	equal(t, []any{len(left), os.IsNotExist(err)}, []any{0, true})
}

func TestTheTemporaryFolderIsNotNeeded(t *testing.T) {
	url := filepath.Join(t.TempDir(), "dataset")
	t.Setenv("TMPDIR", os.DevNull)
	items := make([]item, 50_000)
	for at := range items {
		items[at].SKU = fmt.Sprint(at)
	}
	for version, option := range []producer.Option{producer.All(items), producer.All(items[1:]), producer.Delete[item](items[:9])} {
		result, err := publish(t, url, option)
		equal(t, []any{result.Version, err}, []any{uint64(version + 1), nil})
	}
}

func TestFailuresOfTheProgramHaveKinds(t *testing.T) {
	url, program := filepath.Join(t.TempDir(), "dataset"), filepath.Join(t.TempDir(), "program")
	_, err := publish(t, url, producer.All([]item{teapot}), producer.Program(program))
	fails(t, err, os.ErrNotExist, "HOLLOWCAST_PROGRAM")
	for status, kind := range map[int]error{5: hollowcast.ErrConflict, 6: hollowcast.ErrUnavailable, 7: hollowcast.ErrCorrupt} {
		equal(t, os.WriteFile(program, fmt.Appendf(nil, "#!/bin/sh\necho 'error: why' >&2; exit %d\n", status), 0o700), nil)
		_, err = publish(t, url, producer.All([]item{teapot}), producer.Program(program))
		fails(t, err, kind, ": why")
	}
	equal(t, os.WriteFile(program, []byte("#!/bin/sh\nexec sleep 600\n"), 0o700), nil)
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	_, err = producer.Publish(ctx, url, producer.All([]item{teapot}), producer.Program(program))
	equal(t, err, context.DeadlineExceeded)
}

var expected = hollowcast.Expect(`
table Item Item id
table Log Log
enum Kind plain fancy
struct Item
field id Int32 required
field room Text optional
field stock UInt8 required
field kind Enum(Kind) required
field size.cm Float32 optional
field per%2Eday Int64 optional duration(s)
struct Log
field text Text optional`)

func TestLikeGivesTheWholeSchema(t *testing.T) {
	type item struct {
		ID     int           `json:"id"`
		Kind   string        `json:"kind"`
		PerDay time.Duration `json:"per.day"`
	}
	given := item{1, "fancy", time.Minute}
	like := func() *hollowcasttest.Dataset { return hollowcasttest.New(t).Like(expected) }
	for at, dataset := range []*hollowcasttest.Dataset{
		like().Publish("Item", "id", given), like().Produce(producer.All([]item{given})),
		like().Publish("Item", "id", map[string]any{"id": 1, "unknown": true}), like().Publish("Item", "id"),
		like().Publish("Log", ""), like().Produce(producer.All([]brand{})), like().Publish("Brand", "name", brand{"Acme"}),
	} {
		state := dataset.Open(hollowcast.Accept(expected.Check), hollowcast.HashIndex("rooms", "Item", "room")).State()
		if at < 2 {
			equal(t, decoded[item](t, state, "Item", 1), given)
		}
	}
	// A test can still publish what the code does not expect.
	for _, dataset := range []*hollowcasttest.Dataset{
		like().Publish("Item", "kind", given), like().Columns("Item", "id=Text").Publish("Item", "id", given),
	} {
		equal(t, expected.Check(nil, dataset.Open().State()) != nil, true)
	}
}

func TestAColumnIsNotIgnored(t *testing.T) {
	for _, arguments := range [][]string{{"--column", "price=decimal(9,2)"}, {"--column=price=Text"}} {
		_, err := publish(t, filepath.Join(t.TempDir(), "data"), producer.All([]item{teapot}), producer.Arguments(arguments...))
		fails(t, err, hollowcast.ErrInvalid, "--column has no effect")
	}
}

func TestBothKindsOfMapsFromJavaAreContinued(t *testing.T) {
	type title struct {
		Key   string `json:"key"`
		Value string `json:"value"`
	}
	type film struct {
		ID     int32            `json:"id" hollowcast:"key"`
		Titles []title          `json:"titles"`
		Counts map[string]int32 `json:"counts"`
	}
	url := filepath.Join(t.TempDir(), "data")
	equal(t, os.WriteFile(url+".jsonl", []byte(`{"id":1}`), 0o600), nil)
	declared := `table Film Film id
struct Film
field id Int32 required
field titles List(Struct(Title)) optional map(entries) map=key
field counts List(Struct(Count)) optional map
struct Title
field key Text required
field value Text optional
struct Count
field key Text required
field value Int32 optional
`
	equal(t, os.WriteFile(url+".lines", []byte(declared), 0o600), nil)
	run(t, "publish", url, "Film="+url+".jsonl", "--declare="+url+".lines")
	tea := film{1, []title{{"en", "Tea"}, {"de", "Tee"}}, map[string]int32{"a": 1}}
	_, err := publish(t, url, producer.All([]film{tea}), producer.Like(hollowcast.Expect(declared)))
	equal(t, err, nil)
	equal(t, run(t, "export", url), `{"id":1,"titles":[{"key":"de","value":"Tee"},{"key":"en","value":"Tea"}],"counts":{"a":1}}`+"\n")
}
