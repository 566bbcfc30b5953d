package hollowcast_test

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"hollowcast"
	"hollowcast/hollowcasttest"
)

// publishPrices publishes the same prices with three kinds of keys, for up to 4 parts.
func publishPrices(t *testing.T, url string, prices map[int]int64) {
	folder, rows := t.TempDir(), "id,name,price\n"
	for id, price := range prices {
		rows += fmt.Sprintf("%d,n%d,%d\n", id, id, price)
	}
	file := filepath.Join(folder, "prices.csv")
	equal(t, os.WriteFile(file, []byte(rows), 0o600), nil)
	run(t, "publish", url, "ByID="+file, "ByName="+file, "Whole="+file, "--parts", "4", "--state-dir", folder,
		"--key", "ByID=id", "--key", "ByName=name", "--key", "Whole=id")
}

func panicOf(work func()) (problem any) {
	defer func() { problem = recover() }()
	work()
	return nil
}

func TestEachKeyIsAnsweredByExactlyOnePart(t *testing.T) {
	dataset, prices := hollowcasttest.New(t), map[int]int64{}
	for id := range 300 {
		prices[id] = int64(id)
	}
	publishPrices(t, dataset.URL, prices)
	var consumers []*hollowcast.Consumer
	for index := range 4 {
		part := hollowcast.Part(index, 4, "ByID", "ByName")
		consumers = append(consumers, dataset.Open(part, hollowcast.SortedIndex("by_price", "ByID", "price")))
	}
	partsHave(t, consumers, prices)

	for id := range 10 {
		delete(prices, id)
		prices[10+id], prices[300+id] = -1, -2
	}
	publishPrices(t, dataset.URL, prices)
	partsHave(t, consumers, prices)
}

func partsHave(t *testing.T, consumers []*hollowcast.Consumer, prices map[int]int64) {
	keys := map[string]func(int) any{
		"ByID": func(id int) any { return id }, "ByName": func(id int) any { return fmt.Sprint("n", id) },
	}
	for name, keyOf := range keys {
		scanned, count := map[int]int64{}, 0
		for index, consumer := range consumers {
			equal(t, consumer.Refresh(t.Context()), nil)
			state := consumer.State()
			table := state.Table(name)
			equal(t, fmt.Sprint(table.Part()), fmt.Sprint(index, 4))
			equal(t, state.Table("Whole").Len(), len(prices))
			equal(t, len(slices.Collect(state.Index("by_price").Range(nil, nil))), state.Table("ByID").Len())
			count += table.Len()
			// The agent has chosen these records, so PartOf agrees with it.
			for record := range table.All() {
				id := int(record.Field("id").Int())
				owner, _ := table.PartOf(4, keyOf(id))
				equal(t, owner, index)
				scanned[id] = record.Field("price").Int()
			}
			for id := range 350 {
				answers(t, table, keyOf(id), prices, id)
				_, _, expected := table.Lookup(keyOf(id))
				_, _, err := hollowcast.TableOf[struct{}](state, name).Get(keyOf(id))
				equal(t, fmt.Sprint(err), fmt.Sprint(expected))
			}
			answers(t, state.Table("ByID"), uint64(1<<63), prices, -1)
		}
		equal(t, count, len(prices))
		equal(t, maps.Equal(scanned, prices), true)
	}
}

func answers(t *testing.T, table *hollowcast.Table, key any, prices map[int]int64, id int) {
	index, count := table.Part()
	owner, err := table.PartOf(count, key)
	equal(t, err, nil)
	record, ok, err := table.Lookup(key)
	if owner == index {
		price, exists := prices[id]
		equal(t, fmt.Sprint(record.Field("price").Int(), ok, err), fmt.Sprint(price, exists, nil))
		return
	}
	var foreign *hollowcast.ForeignKeyError
	equal(t, errors.As(err, &foreign) && !errors.Is(err, hollowcast.ErrNotFound), true)
	equal(t, *foreign, hollowcast.ForeignKeyError{Type: table.Name(), Part: owner, Held: index, Count: count})
	contains(t, err, fmt.Sprintf("belongs to partition %d/%d", owner, count))
	contains(t, panicOf(func() { table.Get(key) }), err.Error())
	contains(t, panicOf(func() { _ = maps.Collect(hollowcast.GetMany(table, []any{key})) }), err.Error())
}

func TestMistakesWithParts(t *testing.T) {
	dataset := movies(t)
	table := dataset.Open().State().Table("Movie")
	equal(t, fmt.Sprint(table.Part()), "0 1")
	for _, count := range []int{0, 3, 128} {
		_, err := table.PartOf(count, 1)
		equal(t, errors.Is(err, hollowcast.ErrInvalid), true)
	}
	for _, key := range [][]any{{}, {true}, {1, 2}} {
		_, err := table.PartOf(4, key...)
		equal(t, errors.Is(err, hollowcast.ErrInvalid), true)
		contains(t, err, "key of Movie")
	}
	agent := hollowcast.Agent("", "--state-dir", t.TempDir())
	_, err := hollowcast.Open(t.Context(), dataset.URL, agent, hollowcast.Part(-1, 4, "Movie"))
	equal(t, errors.Is(err, hollowcast.ErrInvalid), true)
}

// The sample holds the sales 1 and 4 of ../../integration/corpus/sample.sh.
func TestTheSampleOfAPart(t *testing.T) {
	consumer, _ := replay(t, "sample-part", "", "", hollowcast.Part(1, 2, "Sale"))
	sales := consumer.State().Table("Sale")
	equal(t, sales.Len(), 2)
	for id, took := range map[int]int64{1: 1500, 4: 3} {
		sale, _, _ := sales.Lookup(id)
		equal(t, sale.Field("took").Int(), took)
	}
	_, _, err := sales.Lookup(3)
	contains(t, err, "belongs to partition 0/2 of Sale")
	misfit, _ := sales.PartOf(64, uint64(1<<63))
	equal(t, misfit, 25) // What the C library of xxHash gives for no bytes and this seed.
	equal(t, hollowcast.Allocations(func() { _, _, _ = sales.Lookup(4) }), 0)
	equal(t, hollowcast.Allocations(func() { _, _ = sales.PartOf(2, 1000) }), 0)

	_, answer := replay(t, "sample-part", "", "")
	contains(t, answer, "refuse it%20has%20only%20one%20partition")
}
