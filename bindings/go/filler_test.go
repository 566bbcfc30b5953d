package hollowcast

import (
	"bytes"
	"encoding/json"
	"errors"
	"reflect"
	"strings"
	"testing"
	"unsafe"
)

type sampleNode struct {
	Weight int
	Below  []sampleNode
}

// sampleItem has all fields of the packed sample.
type sampleItem struct {
	ID            int64
	Price         *float64
	Name, Country string
	Maker         *struct{ City string }
	Tree          sampleNode
	Flags         []bool
	Words         [][]string
	Bytes         []byte
	Either        struct {
		Count *uint32
		Note  *string
	}
}

// sampleSubset skips fields, and has slow steps.
type sampleSubset struct {
	Tree    struct{ Below []map[string]any }
	Words   [3][]string
	Either  map[string]any
	Country json.RawMessage
}

func sampleTable(t *testing.T) *Table {
	section, read := loadSample(t)
	state, err := read(section)
	if err != nil {
		t.Fatal(err)
	}
	return state.Table("Item")
}

func TestThePackedSampleDecodesLikeItsInput(t *testing.T) {
	table := sampleTable(t)
	for line := range bytes.Lines(readFile(t, packedSample, "records.jsonl")) {
		var found, expected struct {
			whole sampleItem
			part  sampleSubset
		}
		err := errors.Join(json.Unmarshal(line, &expected.whole), json.Unmarshal(line, &expected.part))
		record, _ := table.Get(expected.whole.ID)
		err = errors.Join(err, record.Decode(&found.whole), record.Decode(&found.part))
		if err != nil || !reflect.DeepEqual(found, expected) {
			t.Errorf("found %+v (%v), not %s", found, err, line)
		}
		// The rest of the tree lies between these two fields.
		var apart struct {
			Tree    struct{ Weight int }
			Country string
		}
		if err := record.Decode(&apart); err != nil || apart.Country != expected.whole.Country {
			t.Errorf("found %+v (%v) in %s", apart, err, line)
		}
		var tree sampleNode
		err = record.Field("tree").Record().Decode(&tree)
		if err != nil || !reflect.DeepEqual(tree, expected.whole.Tree) {
			t.Errorf("found the tree %+v (%v) in %s", tree, err, line)
		}
	}
}

// setHeader makes each pointer of a field have the same header.
func setHeader(field *packedField, kind, count, upper uint64) {
	field.header = code{}
	for at := range field.header {
		field.header[at].base = count | kind<<29 | upper<<32
	}
}

// damagedTree returns a record whose field tree.below claims far more elements than a row can have.
func damagedTree(t *testing.T) Record {
	record, _ := sampleTable(t).Get(-8)
	tree := &record.file.packed.fields[0].children[record.layout.byName["tree"].offset]
	setHeader(tree, packedStruct, 0, 1|1<<16)
	setHeader(&tree.children[0], packedStructs, 1<<28, 1)
	return record
}

func TestDecodeStopsAfterTheLastWantedField(t *testing.T) {
	var before struct {
		Name string
		Tree *struct{ Weight int }
	}
	if err := damagedTree(t).Decode(&before); err != nil || before.Name != "teapot 7919 größer" || before.Tree == nil {
		t.Errorf("found %+v (%v)", before, err)
	}
}

func TestDecodeReportsADamagedRow(t *testing.T) {
	for _, target := range []any{new(sampleItem), new(struct{ Country string }), new(map[string]any)} {
		if err := damagedTree(t).Decode(target); !errors.Is(err, ErrCorrupt) {
			t.Errorf("%T got the error %v", target, err)
		}
	}
}

func TestANestedFieldIsReadWithoutItsSiblings(t *testing.T) {
	tree := damagedTree(t).Field("tree")
	if tree.Record().Field("weight").IsNull() || !tree.Record().Field("below").IsNull() {
		t.Error("the damaged list has reached its struct")
	}
}

func TestANestedRecordUnpacksAListOnce(t *testing.T) {
	nested := 0
	for record := range sampleTable(t).All() {
		if tree := record.Field("tree").Record(); tree.isPacked() {
			nested++
			if first := tree.Field("below"); first != tree.Field("below") {
				t.Errorf("%v was unpacked twice", first)
			}
		}
	}
	if nested == 0 {
		t.Error("no tree is read in place")
	}
}

func TestStringsShareABoundedAllocation(t *testing.T) {
	var batch textBatch
	lengths := []int{200, 200, 200, 600, 0, 1}
	texts := make([]string, len(lengths))
	expected := func(at int) string { return strings.Repeat(string(rune('a'+at)), lengths[at]) }
	for at := range texts {
		batch.add([]byte(expected(at)), &texts[at])
	}
	batch.flush()
	for at, text := range texts {
		if text != expected(at) {
			t.Errorf("text %d is %q", at, text)
		}
	}
	address := func(at int) uintptr { return uintptr(unsafe.Pointer(unsafe.StringData(texts[at]))) }
	if address(1) != address(0)+200 || address(2) == address(1)+200 {
		t.Error("exactly the first two texts must share their memory")
	}
	if rest := bytes.Trim(batch.bytes[:cap(batch.bytes)], "\x00"); len(rest) > 0 {
		t.Errorf("the buffer keeps %q", rest)
	}
}
