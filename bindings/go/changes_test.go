package hollowcast_test

import (
	"fmt"
	"iter"
	"slices"
	"strings"
	"testing"

	"hollowcast"
)

// changes lists the changes of the type Item, sorted.
func changes(old, next *hollowcast.State) string {
	var found []string
	for change := range next.Table("Item").ChangesSince(old.Table("Item")) {
		found = append(found, fmt.Sprint(change.Kind, change.Key, change.Old, change.New))
	}
	return strings.Join(slices.Sorted(slices.Values(found)), "; ")
}

func numbered(count int) string {
	var text strings.Builder
	for id := range count {
		fmt.Fprintf(&text, "{\"id\":%d,\"n\":%d}\n", id, id%5)
	}
	return text.String()
}

func TestChangesLookOnlyAtWhatDiffers(t *testing.T) {
	h := newHistory(t).publish(numbered(3000), "--key=id")
	consumer := h.open()
	upsert := func(records string, arguments ...string) *hollowcast.State {
		h.run("publish", append(arguments, "--upsert=Item="+h.file("in.jsonl", records))...)
		return refreshed(t, consumer)
	}
	first := consumer.State()
	second := upsert(`{"id":2999,"n":9}`+"\n"+`{"id":-1,"n":1}`, "--delete=Item="+h.file("gone.csv", "7\n"))
	equal(t, changes(first, second),
		`added[-1] null {"id":-1,"n":1}; changed[2999] {"id":2999,"n":4} {"id":2999,"n":9}; removed[7] {"id":7,"n":2} null`)
	equal(t, hollowcast.Unshared(first.Table("Item"), second.Table("Item")), 4)

	// The same delta twice, and a new field.
	third, _, fifth := upsert(`{"id":1,"n":8}`), upsert(`{"id":1,"n":9}`), upsert(`{"id":1,"n":8}`)
	equal(t, changes(third, fifth)+changes(fifth, third)+changes(fifth, fifth), "")
	sixth := upsert(`{"id":2,"n":2,"note":"new"}`, "--new-column")
	equal(t, changes(sixth, fifth), `changed[2] {"id":2,"n":2,"note":"new"} {"id":2,"n":2}`)
	equal(t, hollowcast.Unshared(fifth.Table("Item"), sixth.Table("Item")), 2)
	equal(t, strings.Count(changes(nil, sixth), "added"), 3000)
	for range sixth.Table("Item").ChangesSince(first.Table("Item")) {
		break
	}
}

func TestChangesAfterBreaks(t *testing.T) {
	h := newHistory(t)
	consumer := h.publish(`{"id":1,"a":5}`, h.schema("a @1 :Int64;")).open()
	for _, step := range [][3]string{
		{"b @1 :Int64;", `{"id":1,"b":5}`, `changed[1] {"a":5,"id":1} {"b":5,"id":1}`},
		{"c @1 :Text; b @2 :UInt8;", `{"id":1,"b":5}`, ""},
		{"b @1 :Float64;", `{"id":1,"b":5}`, `changed[1] {"b":5,"id":1} {"b":5,"id":1}`},
	} {
		old := consumer.State()
		h.publish(step[1], h.schema(step[0]), "--accept-break")
		equal(t, changes(old, refreshed(t, consumer)), step[2])
	}
}

func TestChangesOfATypeWithoutAKey(t *testing.T) {
	h := newHistory(t).publish("{\"a\":1}\n{\"a\":2}", "--no-key")
	consumer := h.open()
	old := consumer.State()
	const records, expected = "{\"a\":1}\n{\"a\":2,\"b\":[\"x\"]}", `added[] null {"a":2,"b":["x"]}; removed[] {"a":2} null`
	h.publish(records)
	equal(t, changes(old, refreshed(t, consumer)), expected)
	equal(t, changes(old, newHistory(t).publish(records, "--no-key").open().State()), expected)
}

// Each dataset has its own seed, so the keys lie in other parts.
func TestChangesBetweenPartsWithOtherSeeds(t *testing.T) {
	var tables [2]*hollowcast.Table
	for at := range tables {
		h := newHistory(t).publish(numbered(100), "--key=id", "--parts=2")
		tables[at] = h.open(hollowcast.Part(0, 2, "Item")).State().Table("Item")
	}
	found := map[int64]hollowcast.ChangeKind{}
	for change := range tables[1].ChangesSince(tables[0]) {
		found[change.Key[0].(int64)] = change.Kind
	}
	for id := range int64(100) {
		before, _ := tables[0].PartOf(2, id)
		after, _ := tables[1].PartOf(2, id)
		equal(t, found[id], map[int]hollowcast.ChangeKind{1: hollowcast.Added, -1: hollowcast.Removed}[before-after])
	}
}

func TestBackwardIsExactlyTheReverseOrder(t *testing.T) {
	h := newHistory(t).publish(numbered(40)+`{"id":50}`, "--key=id")
	consumer := h.open(hollowcast.SortedIndex("by_n", "Item", "n"))
	h.run("publish", "--upsert=Item="+h.file("in.jsonl", "{\"id\":1,\"n\":3}\n{\"id\":60,\"n\":3}\n{\"id\":61,\"n\":9}"))
	index := hollowcast.IndexOf[hollowcast.Record](refreshed(t, consumer).Table("Item"), "by_n")
	type typedIndex = hollowcast.TypedIndex[hollowcast.Record]
	type records = iter.Seq[hollowcast.Record]
	for count, search := range map[int]func(typedIndex) records{
		43: typedIndex.All,
		42: func(x typedIndex) records { return x.Range(nil, nil) },
		25: func(x typedIndex) records { return x.Range([]any{1}, []any{4}) },
		10: func(x typedIndex) records { return x.Find(3) },
		1:  func(x typedIndex) records { return x.StartingWith(nil) },
		0:  func(x typedIndex) records { return x.Range([]any{4}, []any{1}) },
	} {
		forward := slices.Collect(search(index))
		equal(t, len(forward), count)
		equal(t, slices.Equal(slices.Collect(search(index.Backward().Backward())), forward), true)
		slices.Reverse(forward)
		equal(t, slices.Equal(slices.Collect(search(index.Backward())), forward), true)
	}
	highest, _ := index.Backward().Get()
	equal(t, highest.Field("id").Int(), 61)
}

func TestEqualFingerprintsNeedNoComparison(t *testing.T) {
	h := newHistory(t).publish(numbered(300), "--key=id")
	old := h.open().State()
	other := newHistory(t).publish(numbered(300), "--key=id").open().State()
	equal(t, hollowcast.Unshared(old.Table("Item"), other.Table("Item")), 0)
	// The same bytes have another meaning under another name, except in every fifth record, which has the default.
	renamed := newHistory(t).publish(strings.ReplaceAll(numbered(300), `"n"`, `"m"`), "--key=id").open().State()
	equal(t, strings.Count(changes(old, renamed), "changed"), 240)
}
