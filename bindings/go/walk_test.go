package hollowcast_test

import (
	"errors"
	"fmt"
	"iter"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"hollowcast"
	"hollowcast/producer"
)

// The key of a damaged row reads as null, so a path used to leave out the records that refer to it.
func TestAPathThroughADamagedRowIsAnError(t *testing.T) {
	type river struct {
		Name string `json:"name" hollowcast:"key"`
		Sea  int64  `json:"sea"`
	}
	type city struct {
		ID    int64  `json:"id" hollowcast:"key"`
		River string `json:"river" hollowcast:"references=River"`
	}
	var rivers []river
	var cities []city
	for id := range int64(300) {
		rivers = append(rivers, river{fmt.Sprint("river number ", id), id % 10})
		cities = append(cities, city{id, fmt.Sprint("river number ", id/3)})
	}
	h := newHistory(t)
	_, err := producer.Publish(t.Context(), h.url, producer.All(rivers), producer.All(cities),
		producer.StateDirectory(filepath.Join(h.folder, "producer")))
	equal(t, err, nil)
	state := h.open(onDisk(t), hollowcast.SortedIndex("sea", "City", "river.sea"),
		hollowcast.SortedIndex("id", "City", "id")).State()
	table := hollowcast.TableOf[city](state, "City")
	search := table.Search().Equal("sea", 7)
	count, err := search.Count()
	equal(t, fmt.Sprint(count, err), "30 <nil>")

	hollowcast.CutPackedRows(state.Table("River"))
	if _, err := search.Count(); !errors.Is(err, hollowcast.ErrCorrupt) {
		t.Errorf("the count has the error %v", err)
	}
	for name, found := range map[string]iter.Seq2[city, error]{
		"one term":          search.All(),
		"two terms":         search.StartingWith("id").All(),
		"order of the path": search.OrderBy("sea").All(),
		"another order":     search.OrderBy("id").All(),
		"find":              table.Find("sea", 7),
		"range":             table.Range("sea", []any{7}, nil),
	} {
		var last error
		for _, last = range found {
		}
		if !errors.Is(last, hollowcast.ErrCorrupt) {
			t.Errorf("%s ends with the error %v", name, last)
		}
	}
}

// A damaged text reads as null, and a damaged number as the key of another record.
func TestDeepChangesThroughADamagedRowAreAnError(t *testing.T) {
	type sea struct {
		ID   int64  `json:"id" hollowcast:"key"`
		Name string `json:"name"`
	}
	type river struct {
		Name string `json:"name" hollowcast:"key"`
		Sea  int64  `json:"sea" hollowcast:"references=Sea"`
	}
	type city struct {
		ID    int64  `json:"id" hollowcast:"key"`
		River string `json:"river" hollowcast:"references=River"`
	}
	type house struct {
		ID   int64 `json:"id" hollowcast:"key"`
		City int64 `json:"city" hollowcast:"references=City"`
	}
	var seas []sea
	var rivers []river
	var cities []city
	var houses []house
	for id := range int64(300) {
		seas = append(seas, sea{id, "old"})
		rivers = append(rivers, river{fmt.Sprint("river number ", id), id % 10})
		cities = append(cities, city{id, fmt.Sprint("river number ", id)})
		houses = append(houses, house{id, id})
	}
	h := newHistory(t)
	folder := producer.StateDirectory(filepath.Join(h.folder, "producer"))
	_, err := producer.Publish(t.Context(), h.url, producer.All(seas), producer.All(rivers), producer.All(cities),
		producer.All(houses), folder)
	equal(t, err, nil)
	consumers := map[string]*hollowcast.Consumer{}
	for _, damaged := range []string{"Sea", "River", "City"} {
		consumers[damaged] = h.open(onDisk(t), hollowcast.TrackReferences("House"))
	}
	states := map[string]*hollowcast.State{}
	for damaged, consumer := range consumers {
		states[damaged] = consumer.State()
	}
	_, err = producer.Publish(t.Context(), h.url, producer.Upsert([]sea{{7, "new"}}), folder)
	equal(t, err, nil)
	for damaged, consumer := range consumers {
		old, next := states[damaged], refreshed(t, consumer)
		equal(t, len(deepChanges(t, old, next, "House")), 30)
		hollowcast.CutPackedRows(old.Table(damaged))
		for _, pair := range [][2]*hollowcast.State{{old, next}, {next, old}} {
			if _, err := pair[1].DeepChangesSince(pair[0], "House"); !errors.Is(err, hollowcast.ErrCorrupt) {
				t.Errorf("with damage in %s, the error is %v", damaged, err)
			}
		}
	}
}

func TestChangesOfADamagedKeyPanic(t *testing.T) {
	type sea struct {
		ID   int64 `hollowcast:"key"`
		Name string
	}
	type river struct {
		Name string `hollowcast:"key"`
		Sea  int64
	}
	var seas []sea
	var rivers []river
	for id := range int64(300) {
		seas, rivers = append(seas, sea{id, "old"}), append(rivers, river{fmt.Sprint("river number ", id), id})
	}
	h := newHistory(t)
	folder := producer.StateDirectory(filepath.Join(h.folder, "producer"))
	_, err := producer.Publish(t.Context(), h.url, producer.All(seas), producer.All(rivers), folder)
	equal(t, err, nil)
	for damaged, change := range map[string]producer.Option{
		"Sea": producer.Delete[sea](seas[7:8]), "River": producer.Delete[river](rivers[7:8]),
	} {
		consumer := h.open(onDisk(t))
		old := consumer.State().Table(damaged)
		_, err = producer.Publish(t.Context(), h.url, change, folder)
		equal(t, err, nil)
		next := refreshed(t, consumer).Table(damaged)
		hollowcast.CutPackedRows(old)
		for _, pair := range [][2]*hollowcast.Table{{old, next}, {next, old}} {
			func() {
				defer func() {
					if err, _ := recover().(error); !errors.Is(err, hollowcast.ErrCorrupt) {
						t.Errorf("with damage in %s, the panic is %v", damaged, err)
					}
				}()
				for change := range pair[1].ChangesSince(pair[0]) {
					t.Errorf("%s lists the key %v", damaged, change.Key)
				}
			}()
		}
	}
}

func TestAPathReadsPackedKeysOfEachForm(t *testing.T) {
	type key struct{ Name, Version string }
	type release struct {
		Year          int64
		Tags          []string
		Name, Version string `hollowcast:"key"`
	}
	type file struct {
		ID      int64 `hollowcast:"key"`
		Release key   `hollowcast:"references=Release"`
	}
	var releases []release
	var files []file
	versions := []string{"", "1.0-1", "größer", strings.Repeat("long ", 60)}
	for id := range 400 {
		name := fmt.Sprint(strings.Repeat("name ", id%50), id)
		releases = append(releases, release{int64(id % 7), versions[:id%3], name, versions[id%4]})
		files = append(files, file{int64(id), key{name, versions[id%4]}})
	}
	h := newHistory(t)
	_, err := producer.Publish(t.Context(), h.url, producer.All(releases), producer.All(files),
		producer.StateDirectory(filepath.Join(h.folder, "producer")))
	equal(t, err, nil)
	state := h.open(onDisk(t), hollowcast.HashIndex("year", "File", "Release.Year")).State()
	equal(t, len(hollowcast.PlainShards(state.Table("Release"))), 0)
	for year := range int64(7) {
		var expected, found []int64
		for id := year; id < 400; id += 7 {
			expected = append(expected, id)
		}
		for record := range state.Index("year").Find(year) {
			found = append(found, record.Field("ID").Int())
		}
		equal(t, fmt.Sprint(slices.Sorted(slices.Values(found))), fmt.Sprint(expected))
	}
}
