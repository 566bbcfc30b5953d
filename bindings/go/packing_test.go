package hollowcast_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"hollowcast"
	"hollowcast/producer"
)

// onDisk returns a state directory, because TMPDIR may be on tmpfs.
func onDisk(t *testing.T) hollowcast.Option {
	folder, err := os.MkdirTemp("/var/tmp", "hollowcast")
	equal(t, err, nil)
	t.Cleanup(func() { _ = os.RemoveAll(folder) })
	return hollowcast.StateDirectory(filepath.Join(folder, "state"))
}

func awaitPacking(t *testing.T, consumer *hollowcast.Consumer) {
	for deadline := time.Now().Add(time.Minute); consumer.Packing() != "packed"; time.Sleep(10 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("the status is %q", consumer.Packing())
		}
	}
}

// resident returns what the page tables of this process have of a file.
func resident(t *testing.T, name string) string {
	maps, err := os.ReadFile("/proc/self/smaps")
	equal(t, err, nil)
	return string(regexp.MustCompile(`(?s)` + name + `.*?Rss: +(\d+ kB)`).FindSubmatch(maps)[1])
}

func TestPlainRowsLeaveMemoryThoughTheProgramKeepsThem(t *testing.T) {
	var records strings.Builder
	for id := range 3000 {
		fmt.Fprintf(&records, `{"id":%d,"name":"teapot number %[1]d","tags":["tea"]}`+"\n", id)
	}
	h, directory := newHistory(t).publish(records.String(), "--key=id", "--packed=false"), onDisk(t)
	var first *hollowcast.State
	var changes atomic.Int32
	consumer := h.open(directory, hollowcast.Packed(true), hollowcast.OnChange(func(old, next *hollowcast.State) {
		if changes.Add(1); old == nil {
			first = next
		}
	}))
	awaitPacking(t, consumer)
	plain, packed := first.Table("Item"), consumer.State().Table("Item")
	equal(t, changes.Load(), 1)
	equal(t, len(hollowcast.PlainShards(plain)), 1)
	equal(t, len(hollowcast.PlainShards(packed)), 0)
	if runtime.GOOS == "linux" {
		equal(t, resident(t, hollowcast.PlainShards(plain)[0]), "0 kB")
	}
	equal(t, item(first, 7).Field("name").Text(), "teapot number 7")
	equal(t, len(slices.Collect(packed.ChangesSince(plain))), 0)

	before := consumer.State()
	h.run("publish", "--upsert=Item="+h.file("in.jsonl", `{"id":7,"name":"kettle","tags":[]}`))
	equal(t, hollowcast.Unshared(packed, refreshed(t, consumer).Table("Item")), 2)
	equal(t, item(consumer.State(), 7).Field("name").Text(), "kettle")
	equal(t, item(consumer.State(), 8) == item(before, 8), true)
	if runtime.GOOS == "linux" {
		equal(t, resident(t, hollowcast.PlainShards(plain)[0]), "0 kB")
	}
	runtime.KeepAlive(first)

	again := h.open(directory, hollowcast.Packed(true))
	equal(t, len(hollowcast.PlainShards(again.State().Table("Item"))), 0)
}

func TestAnOldPackedBaseLeavesMemoryThoughTheProgramKeepsIt(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux unloads pages")
	}
	records := func(turn int) string {
		var all strings.Builder
		for id := range 20000 {
			fmt.Fprintf(&all, `{"id":%d,"name":"the teapot with the number %[1]d, as it looks in turn %d"}`+"\n", id, turn)
		}
		return all.String()
	}
	h := newHistory(t).publish(records(1), "--key=id")
	consumer := h.open(onDisk(t), hollowcast.Packed(true))
	awaitPacking(t, consumer)
	first := consumer.State()
	base, name := hollowcast.FirstShard(first.Table("Item")), item(first, 7).Field("name").Text()
	equal(t, resident(t, base) != "0 kB", true)

	h.publish(records(2))
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(10 * time.Millisecond) {
		if hollowcast.FirstShard(refreshed(t, consumer).Table("Item")) != base && resident(t, base) == "0 kB" {
			break
		} else if time.Now().After(deadline) {
			t.Fatalf("the old base has %s", resident(t, base))
		}
	}
	equal(t, item(first, 7).Field("name").Text(), name)
}

func TestTheOptionPrevailsOverTheVariable(t *testing.T) {
	h := newHistory(t).publish(`{"id":1,"name":"teapot"}`, "--key=id", "--packed=false")
	equal(t, h.open().Packing(), "")
	t.Setenv("HOLLOWCAST_PACKED", "Yes")
	awaitPacking(t, h.open(onDisk(t)))
	equal(t, h.open(hollowcast.Packed(false)).Packing(), "")
	t.Setenv("HOLLOWCAST_PACKED", "Item")
	_, err := hollowcast.Open(t.Context(), h.url)
	equal(t, errors.Is(err, hollowcast.ErrInvalid), true)
	contains(t, err.Error(), `HOLLOWCAST_PACKED is "Item"`)
}

func TestPackedSnapshotsGivePackedRowsUnlessTheProgramChooses(t *testing.T) {
	type teapot struct {
		ID   int64  `json:"id" hollowcast:"key"`
		Name string `json:"name"`
	}
	h := newHistory(t)
	directory := producer.StateDirectory(filepath.Join(h.folder, "producer"))
	_, err := producer.Publish(t.Context(), h.url, producer.All([]teapot{{7, "Delft"}}), directory)
	equal(t, err, nil)
	consumer := h.open(onDisk(t))
	equal(t, consumer.Packing(), "packed")
	record, _ := consumer.State().Table("Teapot").Get(7)
	equal(t, record.Field("name").Text(), "Delft")
	equal(t, h.open(onDisk(t), hollowcast.Packed(false)).Packing(), "")

	plain := newHistory(t)
	_, err = producer.Publish(t.Context(), plain.url, producer.All([]teapot{{7, "Delft"}}), directory,
		producer.PackedSnapshots(false))
	equal(t, err, nil)
	equal(t, plain.open(onDisk(t)).Packing(), "")
}
