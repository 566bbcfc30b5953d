package hollowcast_test

import (
	"fmt"
	"math/rand"
	"testing"

	"hollowcast"
	"hollowcast/hollowcasttest"
	"hollowcast/producer"
)

// FindFor visits all runs, so it shows what a filtered search must find.
func TestSkippingTheRunsOfChangesLosesNoInterval(t *testing.T) {
	type band struct {
		ID        int `hollowcast:"key"`
		Zone      int
		Low, High *int
		Prefix    string
	}
	random := rand.New(rand.NewSource(3))
	bands := func(from, count int) (all []band) {
		for id := from; id < from+count; id++ {
			low := random.Intn(10_000) - 5000
			high := low + random.Intn(1<<random.Intn(8))
			all = append(all, band{id, id % 2, &low, &high, fmt.Sprint(low >> random.Intn(6))})
		}
		return all
	}
	dataset := hollowcasttest.New(t).Produce(producer.All(bands(0, 2000)))
	consumer := dataset.Open(hollowcast.IntervalIndex("closed", "Band", "Low", "High"),
		hollowcast.IntervalIndex("zoned", "Band", "Zone", "Low", "High:exclusive"), hollowcast.IntervalIndex("prefix", "Band", "Prefix"))
	early, late := -4900, 4900
	for _, changes := range [][]band{bands(1998, 4), bands(1980, 40), {{0, 0, nil, &early, "9"}, {1, 1, &late, nil, "-3"}}} {
		dataset.Produce(producer.Upsert(changes))
		for name, values := range map[string]func(int) []any{
			"closed": func(n int) []any { return []any{n} },
			"zoned":  func(n int) []any { return []any{n & 1, float64(n) + 0.5} },
			"prefix": func(n int) []any { return []any{fmt.Sprint(n)} },
		} {
			index := consumer.State().IntervalIndex(name)
			until(t, "a filter", func() bool {
				for n := range 100 {
					index.GetFor(values(n)...)
				}
				return hollowcast.HasFilter(index)
			})
			for n := -5300; n < 5300; n++ {
				var expected hollowcast.Record
				for expected = range index.FindFor(values(n)...) {
					break
				}
				found, _ := index.GetFor(values(n)...)
				equal(t, found, expected)
			}
		}
	}
}
