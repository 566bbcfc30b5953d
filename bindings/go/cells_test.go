package hollowcast_test

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"hollowcast"
)

const cellCount = 2000

// cellValues returns the indexed values of an item. Only the items 5 and 6 share one.
func cellValues(id int) map[string]any {
	values := map[string]any{"name": fmt.Sprint("teapot number ", id), "small": 31*id - 3000, "big": math.MaxUint64 - uint64(id)<<53}
	if odd := []any{nil, "", "\x01", "\x01\x01", "größer", "same", "same"}; id < len(odd) {
		values["name"] = odd[id]
	}
	if id == 7 {
		values["small"] = nil
	}
	return values
}

// openCells returns a state in which each odd item from 11 on is dead, and the item 10 has become the item -10.
func openCells(t *testing.T, isPacked bool) *hollowcast.State {
	line := func(id, key int) string {
		values := cellValues(id)
		values["id"] = key
		text, _ := json.Marshal(values)
		return string(text) + "\n"
	}
	var records, removed strings.Builder
	for id := range cellCount {
		records.WriteString(line(id, id))
		if id > 10 && id%2 == 1 || id == 10 {
			fmt.Fprintln(&removed, id)
		}
	}
	h := newHistory(t).publish(records.String(), "--key=id", "--column=big=uint64")
	consumer := h.open(onDisk(t), hollowcast.Packed(isPacked), hollowcast.HashIndex("name", "Item", "name"),
		hollowcast.UniqueIndex("small", "Item", "small"), hollowcast.HashIndex("big", "Item", "big"))
	if isPacked {
		awaitPacking(t, consumer)
		equal(t, len(hollowcast.PlainShards(consumer.State().Table("Item"))), 0)
	}
	h.run("publish", "--upsert=Item="+h.file("in.jsonl", line(10, -10)), "--delete=Item="+h.file("gone.txt", removed.String()),
		"--allow-shrink")
	return refreshed(t, consumer)
}

func idsWith(index *hollowcast.Index, value any) string {
	var ids []int64
	for record := range index.Find(value) {
		ids = append(ids, record.Field("id").Int())
	}
	slices.Sort(ids)
	return fmt.Sprint(ids)
}

func expectedIDs(name string, id int) string {
	switch {
	case name == "name" && (id == 5 || id == 6):
		return "[5 6]"
	case id == 10:
		return "[-10]"
	case id >= cellCount || id > 10 && id%2 == 1:
		return "[]"
	default:
		return fmt.Sprint([]int{id})
	}
}

func TestIndexesWithoutKeysFindTheLiveRecords(t *testing.T) {
	for _, isPacked := range []bool{false, true} {
		state := openCells(t, isPacked)
		for id := range cellCount + 40 {
			for name, value := range cellValues(id) {
				equal(t, hollowcast.CellRuns(state.Index(name)) > 0, true)
				equal(t, idsWith(state.Index(name), value), expectedIDs(name, id))
			}
		}
		names := state.Index("name")
		equal(t, hollowcast.Allocations(func() { names.Get("teapot number 12") }), 0)
	}
}

func TestDamagedCellsFindNoWrongRecord(t *testing.T) {
	index := openCells(t, false).Index("name")
	for _, damage := range [][2]uint32{{1, 0}, {math.MaxUint32, 0}, {1 << 11, 0}, {0, 2}, {0, 1 << 31}, {0, math.MaxUint32 - 99}} {
		damaged := hollowcast.DamagedIndex(index, damage[0], damage[1])
		for id := 7; id < cellCount; id++ {
			if found := idsWith(damaged, cellValues(id)["name"]); found != "[]" {
				equal(t, found, expectedIDs("name", id))
			}
		}
	}
}
