package hollowcast_test

import (
	"encoding/json"
	"fmt"
	"math/rand"
	"syscall"
	"testing"
	"time"

	"hollowcast"
	"hollowcast/hollowcasttest"
	"hollowcast/producer"
)

type place struct {
	ID                          int `hollowcast:"key"`
	Name, Country, Region, Zone string
	Latitude, Longitude         float64
	Population, Elevation       int
	Aliases                     []string
}

const placeCount = 20_000

func places() (all []place) {
	random := rand.New(rand.NewSource(1))
	name := func() (text string) {
		for range 3 + random.Intn(3) {
			text += []string{"an", "ber", "ca", "dor", "el", "fu", "gra", "ham", "is", "ko", "lin", "mo", "ny", "ton"}[random.Intn(14)]
		}
		return text
	}
	for id := range placeCount {
		country := random.Intn(200)
		all = append(all, place{
			id, name(), fmt.Sprint("C", country), fmt.Sprint(random.Intn(90)), fmt.Sprint("Europe/Zone", country/4),
			float64(random.Intn(18e6)-9e6) / 1e5, float64(random.Intn(36e6)-18e6) / 1e5, random.Intn(1e5), random.Intn(3000),
			[]string{name(), name(), name(), name()}[:random.Intn(5)],
		})
	}
	return all
}

// measure also reports CPU time, which a busy machine distorts less.
func measure(b *testing.B, name string, step func(id int)) {
	used := func() float64 {
		var usage syscall.Rusage
		_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage)
		return float64(usage.Utime.Nano() + usage.Stime.Nano())
	}
	b.Run(name, func(b *testing.B) {
		b.ReportAllocs()
		begun := used()
		for round := range b.N {
			step(round * 7919 % placeCount)
		}
		b.ReportMetric((used()-begun)/float64(b.N), "cpu-ns/op")
	})
}

// fieldReader returns a function that reads all fields of a place.
func fieldReader() func(hollowcast.Record) {
	field, buffer := hollowcast.NewField, make([]byte, 0, 100)
	numbers := []*hollowcast.Field{field("ID"), field("Latitude"), field("Longitude"), field("Population"), field("Elevation")}
	texts, aliases := []*hollowcast.Field{field("Name"), field("Country"), field("Region"), field("Zone")}, field("Aliases")
	return func(record hollowcast.Record) {
		for _, number := range numbers {
			number.Of(record).Float()
		}
		for _, text := range texts {
			text.Of(record).AppendTo(buffer)
		}
		for alias := range aliases.Of(record).All() {
			alias.AppendTo(buffer)
		}
	}
}

// Run it with: go test -run - -bench .
func BenchmarkPlaces(b *testing.B) {
	all, texts := places(), make([][]byte, placeCount)
	for id := range all {
		texts[id], _ = json.Marshal(all[id])
	}
	dataset := hollowcasttest.New(b).Produce(producer.All(all))
	plain := dataset.Open(hollowcast.Packed(false), hollowcast.SortedIndex("names", "Place", "Name"),
		hollowcast.IntervalIndex("ids", "Place", "ID", "ID"))
	packed := dataset.Open(hollowcast.Packed(true), hollowcast.Agent("", "--state-dir", b.TempDir()))
	for begun := time.Now(); packed.Packing() != "packed"; time.Sleep(10 * time.Millisecond) {
		if time.Since(begun) > 5*time.Minute {
			b.Fatal("the rows are not packed")
		}
	}
	measure(b, "json.Unmarshal", func(id int) { _ = json.Unmarshal(texts[id], new(place)) })
	for at, consumer := range []*hollowcast.Consumer{plain, packed} {
		name, table, read := []string{"plain", "packed"}[at], consumer.State().Table("Place"), fieldReader()
		get := func(id int) hollowcast.Record { record, _ := table.Get(id); return record }
		var buffer hollowcast.RowBuffer
		measure(b, name+"/Get", func(id int) { get(id) })
		measure(b, name+"/Decode", func(id int) { _ = get(id).Decode(new(place)) })
		measure(b, name+"/fields", func(id int) { read(get(id)) })
		measure(b, name+"/Unpack", func(id int) { read(get(id).Unpack(&buffer)) })
	}
	fresh := plain.State()
	for version := range 31 {
		changed := all[8*version:][:8]
		for at := range changed {
			changed[at].Population++
		}
		dataset.Produce(producer.Upsert(changed), producer.Arguments("--snapshot-every=128"))
	}
	for at, state := range []*hollowcast.State{fresh, plain.State()} {
		name, sorted, intervals := []string{"fresh", "31-deltas"}[at], state.Index("names"), state.IntervalIndex("ids")
		measure(b, name+"/sorted", func(id int) { sorted.Get(all[id].Name) })
		measure(b, name+"/interval", func(id int) { intervals.Get(id) })
	}
}
