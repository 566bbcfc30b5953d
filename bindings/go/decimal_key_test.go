package hollowcast_test

import (
	"fmt"
	"iter"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"hollowcast"
)

func TestSearchesForDecimalsAgreeWithFind(t *testing.T) {
	prices := strings.Fields("-Infinity -1e999 -100 -19.95 -19.90 -19 -1e-40 0.00 1e-1000 0.05 0.5 19 19.90 19.95 100 1e999 Infinity NaN")
	folder, rows := t.TempDir(), "id,price\n99,\n"
	for id, price := range prices {
		rows += fmt.Sprintf("%d,%s\n", id, price)
	}
	url, file := filepath.Join(folder, "data"), filepath.Join(folder, "items.csv")
	t.Setenv("HOLLOWCAST_STATE_DIR", filepath.Join(folder, "state"))
	equal(t, os.WriteFile(file, []byte(rows), 0o600), nil)
	run(t, "publish", url, "Item="+file, "--key=id", "--column=price=decimal")
	consumer, err := hollowcast.Open(t.Context(), url, hollowcast.SortedIndex("one", "Item", "price"),
		hollowcast.SortedIndex("first", "Item", "price", "id"), hollowcast.HashIndex("hash", "Item", "price"),
		hollowcast.IntervalIndex("points", "Item", "price", "price"))
	equal(t, err, nil)
	defer func() { equal(t, consumer.Close(), nil) }()
	state := consumer.State()
	one, first := state.Index("one"), state.Index("first")
	finds := func(records iter.Seq[hollowcast.Record], id int) {
		t.Helper()
		equal(t, idLines(records), fmt.Sprintf("{\"id\":%d}\n", id))
	}

	for _, index := range []*hollowcast.Index{one, first, state.Index("hash")} {
		finds(index.Find(nil), 99)
		for id, price := range prices {
			record, _ := state.Table("Item").Get(id)
			finds(index.Find(hollowcast.Decimal(price)), id)
			finds(index.Find(record.Field("price")), id)
		}
		for _, same := range []any{100, uint8(100), 100.0, "1E+2", "+0100.000", ".1e3"} {
			finds(index.Find(same), 14)
		}
		finds(index.Find("-0"), 7)
		finds(index.Find(float32(19.9)), 12)
		finds(index.Find(math.Inf(-1)), 0)
	}
	for id, price := range prices {
		equal(t, idLines(state.IntervalIndex("points").Find(hollowcast.Decimal(price))), fmt.Sprintf("{\"id\":%d}\n{\"id\":99}\n", id))
	}
	finds(state.IntervalIndex("points").Find(19.901), 99)
	for _, bounds := range []string{"-19.9 19.950", "-19.91 0", "0 19.001", "-1e500 1e500", "1e-41 NaN"} {
		from, to, _ := strings.Cut(bounds, " ")
		expected := run(t, "find", url, "--sort=price", "--select=id", "price>="+from, "price<"+to)
		equal(t, idLines(one.Range([]any{from}, []any{to})), expected)
		equal(t, idLines(first.Range([]any{from}, []any{to})), expected)
	}
	finds(first.Range([]any{19, 12}, []any{19.9, 13}), 12)
	finds(one.StartingWith(19), 11)
	finds(first.StartingWith(19), 11)
	for _, misfit := range []any{"cheap", "", "-", "1.2.3", "1e", "1e1000"} {
		equal(t, idLines(one.Find(misfit)), "")
	}
	contains(t, panicOf(func() { one.Get(true) }), "but got a bool")
	equal(t, hollowcast.Allocations(func() { one.Get(hollowcast.Decimal("-19.90")) }), 0)
}

func idLines(records iter.Seq[hollowcast.Record]) (lines string) {
	for record := range records {
		lines += fmt.Sprintf("{\"id\":%d}\n", record.Field("id").Int())
	}
	return lines
}
