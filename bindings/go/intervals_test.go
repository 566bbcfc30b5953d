package hollowcast_test

import (
	"fmt"
	"math"
	"net"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"hollowcast"
	"hollowcast/hollowcasttest"
)

type block struct {
	Net         netip.Prefix
	First, Last netip.Addr
	Name        string
}

var addr, prefix = netip.MustParseAddr, netip.MustParsePrefix

var blocks = []any{
	block{prefix("10.0.0.0/8"), addr("10.0.0.0"), addr("10.255.255.255"), "Wide"},
	block{prefix("10.1.0.0/16"), addr("10.1.0.0"), addr("10.1.255.255"), "Narrow"},
	block{prefix("2001:db8::/32"), addr("2001:db8::"), netip.Addr{}, "ΣΊΣΥΦΟΣ"},
}

func openBlocks(t *testing.T, options ...hollowcast.Option) *hollowcast.State {
	return hollowcasttest.New(t).Publish("Block", "Net", blocks...).Open(append(options,
		hollowcast.Require("Block", map[string]string{"Net": "network", "Last": "ip"}),
		hollowcast.IntervalIndex("net", "Block", "Net"), hollowcast.IntervalIndex("ends", "Block", "First", "Last"),
		hollowcast.HashIndex("last", "Block", "Last"))...).State()
}

func name(record hollowcast.Record, _ bool) string { return record.Field("Name").Text() }

func TestAddressesKeepTheirTypes(t *testing.T) {
	state := openBlocks(t)
	for _, given := range blocks {
		expected := given.(block)
		record, _ := state.Table("Block").Get(expected.Net)
		var found block
		equal(t, record.Decode(&found), nil)
		equal(t, found, expected)
		equal(t, record.Field("Net").Prefix(), expected.Net)
		equal(t, record.Field("Last").Addr(), expected.Last)
		equal(t, name(state.Index("last").Get(expected.Last)), expected.Name)
	}
	equal(t, name(state.Table("Block").Get(prefix("::ffff:10.1.0.0/112"))), "Narrow")
	equal(t, name(state.Table("Block").Get(prefix("10.1.0.1/16"))), "")
}

func TestIntervalsTakeEachFormOfAnAddress(t *testing.T) {
	state := openBlocks(t)
	index := hollowcast.IntervalIndexOf[hollowcast.Record](state.Table("Block"), "net")
	for _, value := range []any{
		addr("10.1.0.1"), addr("::ffff:10.1.0.1"), net.IPv4(10, 1, 0, 1), 0x0A010001, " 10.1.0.1/32\n", "167837697",
		"[::FFFF:a01:1]", "281470849581057",
	} {
		equal(t, name(index.Get(value)), "Narrow")
		equal(t, len(slices.Collect(index.Find(value))), 2)
	}
	equal(t, name(index.Get(addr("2001:db8::1%eth0"))), "ΣΊΣΥΦΟΣ")
	for _, value := range []any{nil, netip.Addr{}, addr("11.0.0.0"), addr("::10.1.0.1")} {
		equal(t, name(index.Get(value)), "")
	}
	for _, value := range []any{"", "localhost", "10.1.0.01", "10.1.0.1:80", "10.1.0.0/16", "[10.1.0.1]", "::1%lo", "+1", "01", -1, 1.5} {
		equal(t, name(index.Get(value)), "")
	}
	contains(t, panicOf(func() { index.Get(true) }), "Text ip in field 1")
	contains(t, panicOf(func() { state.Index("net") }), "IntervalIndex")
	contains(t, panicOf(func() { state.IntervalIndex("last") }), "not declared with IntervalIndex")
}

func TestFirstMatchAllocatesNothing(t *testing.T) {
	state := openBlocks(t, hollowcast.IgnoreCase("name"), hollowcast.IntervalIndex("name", "Block", "Name"))
	ends, names := state.IntervalIndex("ends"), state.IntervalIndex("name")
	addresses, text := []netip.Addr{addr("10.1.2.3"), addr("ffff::"), addr("9.0.0.0")}, fmt.Sprint("σίσυφος", 1)
	equal(t, name(names.Get(text)), "ΣΊΣΥΦΟΣ")
	equal(t, hollowcast.Allocations(func() {
		for at, address := range addresses {
			if _, ok := ends.Get(address); ok != (at < 2) {
				t.Fail()
			}
		}
		names.Get(text)
	}), 0)
}

// Texts were compared letter by letter, so 13:00+02:00 was found after noon in UTC.
func TestIndexesReadTimesInOtherSpellings(t *testing.T) {
	row := func(name, day, from, to string) map[string]any {
		return map[string]any{"Name": name, "day": day, "from": from, "to": to, "a": day + "T" + from + "Z", "b": day + "T" + to + "Z"}
	}
	state := hollowcasttest.New(t).
		Columns("Shift", "day=date", "from=time(ms)", "to=time(ms)", "a=timestamp(ms,utc)", "b=timestamp(ms,utc)").
		Publish("Shift", "Name", row("early", "2026-03-07", "00:00:00", "11:59:59.5"), row("late", "2026-03-07", "12:00:00", "18:00:00"),
			row("night", "2026-03-08", "20:00:00", "23:00:00")).
		Open(hollowcast.IntervalIndex("at", "Shift", "a", "b"), hollowcast.SortedIndex("a", "Shift", "a"),
			hollowcast.IntervalIndex("clock", "Shift", "from", "to"), hollowcast.IntervalIndex("day", "Shift", "day", "day")).State()
	for _, each := range [][3]string{
		{"at", "2026-03-07T13:00:00+02:00", "early"}, {"at", "2026-03-06T23:00:00-13:00", "late"}, {"at", "2026-03-07T12:00:00", "late"},
		{"at", "2026-03-07T18:00:00.000Z", "late"}, {"at", "2026-03-07T11:59:59.5000Z", "early"}, {"at", "2026-03-07T11:59:59.5001Z", ""},
		{"at", "infinity", ""}, {"clock", "09:30:00.250", "early"}, {"clock", "24:00:00", ""}, {"day", "2026-03-08", "night"},
		{"at", "2026-03-07 13:00:00Z", "late"}, {"at", "2026-03-07", "early"}, {"day", "2026-03-08T00:00:00Z", "night"},
		{"clock", "9:30", "early"}, {"clock", "18:00:00.000", "late"},
		{"at", "", ""}, {"at", "1772884800", ""}, {"day", "2026-3-8", ""}, {"day", "08.03.2026", ""}, {"clock", "18:00:00Z", ""},
	} {
		equal(t, each[1]+name(state.IntervalIndex(each[0]).Get(each[1])), each[1]+each[2])
	}
	sorted, at, stored := state.Index("a"), state.IntervalIndex("at"), fmt.Sprint("2026-03-07T11:59:59.", 250, "Z")
	equal(t, len(slices.Collect(sorted.Range(nil, []any{"2026-03-07T13:00:00+02:00"}))), 1)
	for beginning, count := range map[string]int{"2026-03": 3, "2026-03-07": 2, "2026-03-07T12:00": 1, "2026-03-07T23:00:00+23:00": 1} {
		equal(t, len(slices.Collect(sorted.StartingWith(beginning))), count)
	}
	equal(t, hollowcast.Allocations(func() { at.Get(stored) }), 0)
}

func TestNaNIsInNoInterval(t *testing.T) {
	bands := hollowcasttest.New(t).Columns("Band", "low=Float64", "high=Float64").
		Publish("Band", "Name", map[string]any{"Name": "top", "low": 1.5, "high": nil}).
		Open(hollowcast.IntervalIndex("bands", "Band", "low", "high")).State().IntervalIndex("bands")
	equal(t, name(bands.Get(math.Inf(1))), "top")
	equal(t, name(bands.Get(math.NaN())), "")
}

func TestBandsFollowEqualFields(t *testing.T) {
	state := hollowcasttest.New(t).Publish("Band", "Name", map[string]any{"Name": "M", "zone": "EU", "low": 2, "high": 10}).
		Open(hollowcast.IntervalIndex("bands", "Band", "zone", "low", "high:exclusive")).State()
	bands := hollowcast.IntervalIndexOf[hollowcast.Record](state.Table("Band"), "bands")
	equal(t, name(bands.GetFor("EU", hollowcast.Decimal("9.5"))), "M")
	equal(t, len(slices.Collect(bands.FindFor("EU", 10))), 0)
	contains(t, panicOf(func() { bands.Get(3) }), "got 1 values")
	contains(t, panicOf(func() { bands.GetFor("EU", true) }), "in field 2")
	zone := strings.ToUpper("eu")
	equal(t, hollowcast.Allocations(func() { bands.GetFor(zone, 2.5) }), 0)
}

func TestIgnoreCaseNeedsAnIndex(t *testing.T) {
	_, err := hollowcast.Open(t.Context(), t.TempDir(), hollowcast.HashIndex("by name", "A", "b"), hollowcast.IgnoreCase("by"))
	contains(t, err, `IgnoreCase names the index "by"`)
}
