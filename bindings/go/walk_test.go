package hollowcast_test

import (
	"errors"
	"fmt"
	"iter"
	"path/filepath"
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
