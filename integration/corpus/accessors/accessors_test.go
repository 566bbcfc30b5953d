// Reads the datasets of run.sh with generated code. The expected values are its input.
package trial

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"net/netip"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"hollowcast"
	"trial/code/shop"
	"trial/code/wild"
)

func equal[T any](t *testing.T, found, expected T) {
	t.Helper()
	if !reflect.DeepEqual(found, expected) {
		t.Errorf("found %v, expected %v", found, expected)
	}
}

// allocations counts the allocations of a function. The runtime also counts other goroutines, such as the one that reads the
// agent's messages. They can only add to a run, so the least of many runs is the function's own number.
func allocations(run func()) float64 {
	least := math.Inf(1)
	for tries := 0; least > 0 && tries < 1000; tries++ {
		least = min(least, testing.AllocsPerRun(1, run))
	}
	return least
}

func limited(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	t.Cleanup(cancel)
	return ctx
}

func open(t *testing.T, url string, options ...hollowcast.Option) *hollowcast.Consumer {
	consumer, err := hollowcast.Open(limited(t), url, append(options, hollowcast.OnFailure(func(error) {}))...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = consumer.Close() })
	return consumer
}

func openShop(t *testing.T) *hollowcast.Consumer {
	return open(t, "shop", shop.Require(), hollowcast.Pinned(2))
}

func found[T any](record T, ok bool) T {
	if !ok {
		panic(fmt.Sprintf("no %T was found", record))
	}
	return record
}

func date(year int, month time.Month, day int) time.Time {
	return time.Date(year, month, day, 0, 0, 0, 0, time.UTC)
}

var (
	moment = time.Date(2026, 3, 4, 5, 6, 7, 500_000_000, time.UTC)
	id     = hollowcast.UUID{0x12, 0x3e, 0x45, 0x67, 0xe8, 0x9b, 0x12, 0xd3, 0xa4, 0x56, 0x42, 0x66, 0x14, 0x17, 0x40, 0x00}
)

func TestValues(t *testing.T) {
	item := found(shop.NewItemTable(openShop(t).State()).Get(1))
	equal(t, item.Title(), "Köln")
	equal(t, item.Tiny(), -128)
	equal(t, item.Huge(), math.MaxUint64)
	equal(t, item.Ratio(), 0.5)
	equal(t, item.Flag(), true)
	equal(t, item.Blob(), []byte{0, 255})
	equal(t, item.Kind(), shop.KindShortFilm)
	equal(t, []any{item.Year(), item.HasYear()}, []any{int32(1972), true})
	equal(t, []any{item.SizeWidth(), item.SizeDepth()}, []any{uint16(65535), uint8(255)})
	equal(t, []any{item.HasShapeDot(), item.HasShapeLine(), item.ShapeBoxSide()}, []any{false, false, uint32(4e9)})
	equal(t, item.Node().Next().Name(), "b")
	equal(t, item.Node().Next().HasNext(), false)

	equal(t, item.At(), moment)
	equal(t, item.Local(), moment.Truncate(time.Second))
	equal(t, item.Opens(), 9*time.Hour+30*time.Minute+250*time.Millisecond)
	equal(t, item.Took(), 1500*time.Millisecond)
	equal(t, []any{item.Price(), item.PriceFloat()}, []any{hollowcast.Decimal("19.90"), 19.9})
	equal(t, item.Total().Rat().String(), "24691357802469135781/2")
	equal(t, item.UUID(), id)
	equal(t, item.UUID().String(), "123e4567-e89b-12d3-a456-426614174000")
	equal(t, item.Extra(), json.RawMessage(`{"a":[1]}`))
	equal(t, item.Packed(), []byte{1, 2, 3})
	equal(t, item.Plain(), "no base64")
	equal(t, []any{item.Narrow(), item.Single()}, []any{int16(-300), float32(0.1)})
}

func TestNullsAndDefaults(t *testing.T) {
	state := openShop(t).State()
	item := found(shop.NewItemTable(state).Get(2))
	equal(t, []any{item.Tiny(), item.Motto(), item.HasShapeDot()}, []any{int8(-5), "none", true})
	equal(t, []bool{item.HasYear(), item.HasTitle(), item.HasShapeBoxSide(), item.HasNode()}, make([]bool, 4))
	equal(t, []any{item.At(), item.Price(), item.Total(), item.UUID()},
		[]any{time.Time{}, hollowcast.Decimal("0.00"), hollowcast.Decimal(""), hollowcast.UUID{}})
	_, hasStock := item.Stock().Get("bonn")
	_, hasState := item.FollowState(state)
	equal(t, []any{item.Grid().Len(), item.Numbers().Contains(0), hasStock, hasState}, []any{0, false, false, false})
}

func TestCollectionsAndReferences(t *testing.T) {
	state := openShop(t).State()
	item := found(shop.NewItemTable(state).Get(1))
	equal(t, [][]int16{item.Grid().At(0).Slice(), item.Grid().At(1).Slice()}, [][]int16{{1, -2}, {}})
	equal(t, item.Kinds().Slice(), []shop.Kind{shop.KindFilm, shop.KindClass})
	equal(t, []bool{item.Kinds().Contains(shop.KindClass), item.Kinds().Contains("other")}, []bool{true, false})
	for number := int32(-4); number < 9; number++ {
		equal(t, item.Numbers().Contains(number), number == -3 || number == 0 || number == 7)
	}
	days := []time.Time{date(-44, 3, 15), date(2026, 3, 4), date(12000, 2, 29), date(999999, 1, 1)}
	equal(t, slices.SortedFunc(item.Days().All(), time.Time.Compare), days)
	for _, day := range days {
		equal(t, item.Days().Contains(day), true)
	}
	equal(t, found(item.Nodes().Get("m")).Next().Name(), "n")
	equal(t, maps.Collect(item.Stock().All()), map[string]int64{"bonn": 1, "köln": 2, "ulm": 3})
	equal(t, found(item.Stock().Get("ulm")), 3)
	equal(t, found(item.FollowState(state)).Code(), "NRW")
	equal(t, slices.Collect(item.FollowSales(state))[0].Amount(), 129)
}

func TestKeys(t *testing.T) {
	state := openShop(t).State()
	equal(t, found(shop.NewSaleTable(state).Get("Bonn", 63)).Amount(), 129)
	equal(t, slices.Collect(shop.NewTablesTable(state).All())[0].Word(), "hello")
	for took, isThere := range map[time.Duration]bool{time.Minute: true, time.Minute + 1: false, 60: false} {
		_, ok := shop.NewStringTable(state).Get(shop.KindClass, true, id, moment, "19.9", 9*time.Hour+30*time.Minute,
			took, "-12", []byte{1, 2, 3}, math.MaxUint64, []byte{0, 255})
		equal(t, ok, isThere)
	}
}

func TestKeysOfAnotherPart(t *testing.T) {
	var answered []int64
	for index := range 2 {
		consumer := open(t, "shop", shop.Require(), hollowcast.Pinned(2), hollowcast.Part(index, 2, "Item"))
		items := shop.NewItemTable(consumer.State())
		for key := range int64(4) {
			owner, _ := items.PartOf(2, key)
			item, ok, err := items.Lookup(key)
			equal(t, err == nil, owner == index)
			if ok {
				answered = append(answered, item.ID())
			}
			func() {
				defer func() { equal(t, fmt.Sprint(recover()), fmt.Sprint(err)) }()
				items.Get(key)
			}()
		}
	}
	equal(t, slices.Sorted(slices.Values(answered)), []int64{1, 2})
}

// A packed row must be unpacked for its lists and maps, so this holds only for plain rows.
func TestNumbersAllocateNothing(t *testing.T) {
	plain := open(t, "shop", shop.Require(), hollowcast.Pinned(2), hollowcast.Packed(false))
	state, key, day, sum := plain.State(), int64(1), uint16(63), 0.0
	equal(t, allocations(func() {
		shop.NewItemTable(state).Get(key + 1000)
		item, _ := shop.NewItemTable(state).Get(key)
		sale, _ := shop.NewSaleTable(state).Get("Bonn", day)
		count, _ := item.Stock().Get("ulm")
		sum = float64(item.Year()+sale.Amount()) + float64(item.Grid().At(0).At(1)) + float64(count) + item.PriceFloat()
	}), 0)
	equal(t, math.Round(sum), 2122)
}

func TestNamesFromFiles(t *testing.T) {
	w := found(wild.NewWildTable(open(t, "wild", wild.Require()).State()).Get("x"))
	equal(t, []int64{w.N2024(), w.Empty(), w.AB(), w.A().B(), w.Proto(), w.Func(), w.MarshalJSON_(), w.Pool()},
		[]int64{3, 6, 8, 9, 10, 12, 17, 19})
	equal(t, []any{w.ID(), w.String_(), w.Error_(), w.XU000aBCDU2028Evil()}, []any{"x", "13", "14", int64(23)})
}

func TestOtherVersions(t *testing.T) {
	consumer := openShop(t)
	first := func() shop.Item { return found(shop.NewItemTable(consumer.State()).Get(1)) }
	equal(t, first().Later(), "soon")
	equal(t, consumer.Pin(limited(t), 1), nil)
	equal(t, []any{first().HasLater(), first().Title()}, []any{false, "Köln"})
	equal(t, consumer.Pin(limited(t), 4), nil)
	equal(t, []any{first().Kind(), first().Later(), first().Notes().At(0).At(0)}, []any{shop.Kind("series"), "soon", "2026-01-02"})

	refusals, _ := os.ReadFile("refusals")
	for line := range strings.SplitSeq(strings.TrimSpace(string(refusals)), "\n") {
		var version uint64
		var name string
		_, _ = fmt.Sscan(line, &version, &name)
		if err := consumer.Pin(limited(t), version); err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("version %d must be refused for %s: %v", version, name, err)
		}
		equal(t, consumer.State().Version(), 4)
	}
	_, err := hollowcast.Open(limited(t), "shop", shop.Require(), hollowcast.Pinned(7))
	equal(t, strings.Contains(fmt.Sprint(err), "Item.blob"), true)
}

func TestRecordsAreValues(t *testing.T) {
	item, again := found(shop.NewItemTable(openShop(t).State()).Get(1)), found(shop.NewItemTable(openShop(t).State()).Get(1))
	equal(t, []bool{item == again, item.Equal(again), item.Node().Equal(again.Node().Next())}, []bool{false, true, false})
	equal(t, []bool{item.Kinds().Equal(again.Kinds()), item.Stock().Equal(again.Stock())}, []bool{true, true})
	equal(t, item.Grid().At(0).Equal(again.Grid().At(1)), false)
	equal(t, fmt.Sprintf("%v %+v %v %v", item.Node().Next(), item.Grid(), item.Kinds(), item.Nodes()),
		`{"name":"b"} [[1 -2] []] [film class] map[m:{"name":"m","next":{"name":"n"}} z:{"name":"z"}]`)
	text, err := json.Marshal([]any{item.Node().Next(), item.Grid(), item.Kinds(), item.Stock(), item.Price()})
	equal(t, err, nil)
	equal(t, string(text), `[{"name":"b"},[[1,-2],[]],["film","class"],{"bonn":1,"köln":2,"ulm":3},"19.90"]`)
}

func TestIndexesAndChanges(t *testing.T) {
	var changes []string
	consumer := open(t, "shop", shop.Require(), hollowcast.Pinned(2), hollowcast.SortedIndex("by_tiny", "Item", "tiny"),
		hollowcast.OnChange(func(old, next *hollowcast.State) {
			for change := range shop.NewItemTable(next).ChangesSince(shop.NewItemTable(old)) {
				changes = append(changes, fmt.Sprintln(change.Kind, change.Key, change.Old.Later(), change.New.Later()))
			}
		}))
	equal(t, consumer.Pin(limited(t), 1), nil)
	equal(t, slices.Sorted(slices.Values(changes)), []string{"added [1]  soon\n", "added [2]  \n", "changed [1] soon \n"})

	index := shop.NewItemTable(consumer.State()).Index("by_tiny")
	equal(t, found(index.Get(-128)).Title(), "Köln")
	var tiny []int8
	for item := range index.Backward().Range(nil, []any{0}) {
		tiny = append(tiny, item.Tiny())
	}
	equal(t, tiny, []int8{-5, -128})
	defer func() {
		equal(t, fmt.Sprint(recover()), `hollowcast: the index "by_tiny" is not declared for the type Sale`)
	}()
	shop.NewSaleTable(consumer.State()).Index("by_tiny")
}

func TestEntriesAsMapsInTheSamePackage(t *testing.T) {
	films := shop.NewFilmItemTable(open(t, "films", shop.FilmRequire()).State())
	film := found(films.Get(1))
	equal(t, found(film.Titles().Get("de")).Value(), "Eins")
	equal(t, film.TitlesAsMap(), map[string]string{"de": "Eins", "en": "One"})
	equal(t, film.ByYearAsMap(), map[int32]map[string]string{1972: {"fr": "Un"}, -1: {}})
	equal(t, found(films.Get(2)).TitlesAsMap(), map[string]string{})
	equal(t, []bool{film.Equal(), film.Equal_(film)}, []bool{false, true})
}

func TestAddresses(t *testing.T) {
	hosts := shop.NewFilmHostTable(open(t, "films", shop.FilmRequire(), hollowcast.IntervalIndex("net", "Host", "net")).State())
	host := found(hosts.Get(netip.MustParseAddr("2001:db8::1")))
	equal(t, host.Net(), netip.MustParsePrefix("2001:db8::/32"))
	equal(t, host.Peers().Contains(netip.MustParseAddr("10.0.0.9")), true)
	equal(t, found(hosts.Get(netip.MustParseAddr("::ffff:10.0.0.9"))).Net(), netip.Prefix{})
	equal(t, found(hosts.IntervalIndex("net").Get("2001:db8:5::")).IP(), netip.MustParseAddr("2001:db8::1"))
}
