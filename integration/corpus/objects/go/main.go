// Command objects publishes seeded objects, or checks those that any language has published.
package main

import (
	"context"
	"fmt"
	"log"
	"math/big"
	"net/netip"
	"os"
	"reflect"
	"strconv"
	"time"

	"hollowcast"
	"hollowcast/producer"
)

type point struct {
	X     int32  `json:"x"`
	Label string `json:"label"`
}

type sample struct {
	ID      int64              `json:"id" hollowcast:"key"`
	Flag    bool               `json:"flag"`
	Tiny    int8               `json:"tiny"`
	Small   int16              `json:"small"`
	Medium  int32              `json:"medium"`
	Large   int64              `json:"large"`
	Ratio   float32            `json:"ratio"`
	Score   float64            `json:"score"`
	Name    string             `json:"name"`
	Blob    []byte             `json:"blob"`
	Count   *int32             `json:"count"`
	Note    *string            `json:"note"`
	Checked *bool              `json:"checked"`
	Tags    []string           `json:"tags"`
	Numbers []int64            `json:"numbers"`
	Grid    [][]int32          `json:"grid"`
	Origin  point              `json:"origin"`
	Target  *point             `json:"target"`
	Path    []point            `json:"path"`
	Stock   map[string]int32   `json:"stock"`
	Names   map[int32]string   `json:"names"`
	Color   string             `json:"color"`
	Created time.Time          `json:"created"`
	Day     time.Time          `json:"day" hollowcast:"date"`
	Timeout time.Duration      `json:"timeout"`
	Price   hollowcast.Decimal `json:"price"`
	UUID    hollowcast.UUID    `json:"uuid"`
	Address netip.Addr         `json:"address"`
}

// state belongs to the random generator, which draws the same numbers in all languages.
var state int64

func next(limit int64) int64 {
	state = state * 48271 % 2147483647
	return state % limit
}

func flag() bool      { return next(2) == 1 }
func octet() byte     { return byte(next(256)) }
func percent() int32  { return int32(next(100)) }
func wide() int64     { return (next(2e9) - 1e9) * 4000000007 }
func word() string    { return []string{"", "tea", "Zürich", "東京", "a \"b\"\n", "🙂"}[next(6)] }
func newPoint() point { return point{int32(next(1000)), word()} }

func maybe[T any](draw func() T) *T {
	if next(3) == 0 {
		return nil
	}
	value := draw()
	return &value
}

func repeat[T any](count int64, draw func() T) []T {
	values := make([]T, count)
	for at := range values {
		values[at] = draw()
	}
	return values
}

func list[T any](draw func() T) []T { return repeat(next(4), draw) }

func entries[K comparable, V any](keys []K, draw func() V) map[K]V {
	all := map[K]V{}
	for at, value := range list(draw) {
		all[keys[at]] = value
	}
	return all
}

func newSample(id int64) sample {
	return sample{
		ID:      id,
		Flag:    flag(),
		Tiny:    int8(next(256) - 128),
		Small:   int16(next(65536) - 32768),
		Medium:  int32(next(2e9) - 1e9),
		Large:   wide(),
		Ratio:   float32(next(1000)) / 10,
		Score:   float64(next(1e6)) / 1000,
		Name:    word(),
		Blob:    list(octet),
		Count:   maybe(func() int32 { return int32(next(3)) }),
		Note:    maybe(word),
		Checked: maybe(flag),
		Tags:    list(word),
		Numbers: list(wide),
		Grid:    list(func() []int32 { return list(percent) }),
		Origin:  newPoint(),
		Target:  maybe(newPoint),
		Path:    list(newPoint),
		Stock:   entries([]string{"k0", "k1", "k2"}, percent),
		Names:   entries([]int32{0, 7, 14}, word),
		Color:   []string{"RED", "GREEN", "BLUE"}[next(3)],
		Created: time.Unix(next(2e9), 1000*next(1e6)),
		Day:     time.Unix(86400*next(30000), 0).UTC(),
		Timeout: time.Duration(next(1e8)) * time.Millisecond,
		Price:   hollowcast.Decimal(big.NewRat(next(2e6)-1e6, 100).FloatString(2)),
		UUID:    hollowcast.UUID(repeat(16, octet)),
		Address: netip.AddrFrom4([4]byte{10, octet(), octet(), octet()}),
	}
}

// normalised lets times compare as instants, and decimals by value.
func (s sample) normalised() reflect.Value {
	s.Created, s.Price = s.Created.UTC(), hollowcast.Decimal(fmt.Sprint(s.Price.Rat()))
	return reflect.ValueOf(s)
}

func check(url string, samples []sample) error {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	consumer, err := hollowcast.Open(ctx, url)
	if err != nil {
		return err
	}
	defer func() { _ = consumer.Close() }()
	table := consumer.State().Table("Sample")
	if table.Len() != len(samples) {
		return fmt.Errorf("found %d records, expected %d", table.Len(), len(samples))
	}
	for _, given := range samples {
		var read sample
		if record, ok := table.Get(given.ID); !ok {
			return fmt.Errorf("record %d is missing", given.ID)
		} else if err := record.Decode(&read); err != nil {
			return fmt.Errorf("record %d: %w", given.ID, err)
		}
		found, expected := read.normalised(), given.normalised()
		for at := range found.NumField() {
			if !reflect.DeepEqual(found.Field(at).Interface(), expected.Field(at).Interface()) {
				return fmt.Errorf("record %d, %s: found %#v, expected %#v", given.ID, found.Type().Field(at).Name, found.Field(at), expected.Field(at))
			}
		}
	}
	return nil
}

func main() {
	if len(os.Args) != 4 || os.Args[1] != "publish" && os.Args[1] != "check" {
		log.Fatal("usage: go publish|check DIR SEED")
	}
	var err error
	if state, err = strconv.ParseInt(os.Args[3], 10, 64); err != nil {
		log.Fatal(err)
	}
	var samples []sample
	for id := range int64(100) {
		samples = append(samples, newSample(id))
	}
	if os.Args[1] == "publish" {
		_, err = producer.Publish(context.Background(), os.Args[2], producer.All(samples))
	} else {
		err = check(os.Args[2], samples)
	}
	if err != nil {
		log.Fatal(err)
	}
}
