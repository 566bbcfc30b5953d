package hollowcast

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"encoding/json"
	"hash/crc32"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"runtime/metrics"
	"slices"
	"testing"

	"hollowcast/internal/lines"
)

const packedSample = "../../integration/corpus/sample-packed"

func readFile(t testing.TB, path ...string) []byte {
	content, err := os.ReadFile(filepath.Join(path...))
	if err != nil {
		t.Fatal(err)
	}
	return content
}

// loadSample returns the packed section of the sample, and a function that reads the sample with another one.
func loadSample(t testing.TB) ([]byte, func([]byte) (*State, error)) {
	var view []lines.Line
	var names []string
	var packed string
	before := &State{schema: &schema{}, files: map[string]*mapping{}}
	input := bufio.NewReader(bytes.NewReader(readFile(t, packedSample, "view.txt")))
	for line, err := lines.Read(input); err == nil; line, err = lines.Read(input) {
		if view = append(view, line); line[0] == "file" {
			names = append(names, line[1])
			before.files[line[1]] = &mapping{bytes: readFile(t, packedSample, line[1])}
		} else if line[0] == "packed" {
			packed = names[line[1][0]-'0']
		}
	}
	return before.files[packed].bytes, func(section []byte) (*State, error) {
		before.files[packed] = &mapping{bytes: slices.Clip(section)}
		return (&viewReader{before: before, folder: "absent"}).read(view)
	}
}

// byField copies a record without unpacking all of it at once.
func byField(record Record) map[string]any {
	fields := map[string]any{}
	for _, field := range record.layout.slots {
		if value := record.Field(field.name); !value.IsNull() && len(field.steps) == 1 {
			fields[field.name] = value.Any()
		} else if !value.IsNull() {
			fields[field.steps[0]] = map[string]any{field.steps[1]: value.Any()}
		}
	}
	return fields
}

func TestThePackedSampleHasItsInput(t *testing.T) {
	section, read := loadSample(t)
	state, err := read(section)
	if err != nil {
		t.Fatal(err)
	}
	items, count := state.Table("Item"), 0
	for line := range bytes.Lines(readFile(t, packedSample, "records.jsonl")) {
		var expected map[string]any
		_ = json.Unmarshal(line, &expected)
		record, _ := items.Get(int(expected["id"].(float64)))
		var decoded any
		if err := record.Decode(&decoded); err != nil {
			t.Error(err)
		}
		for _, copied := range []any{record, byField(record), decoded} {
			var found map[string]any
			text, _ := json.Marshal(copied)
			if _ = json.Unmarshal(text, &found); !reflect.DeepEqual(found, expected) || !record.isPacked() {
				t.Errorf("found %s, not %s", text, line)
			}
		}
		count++
	}
	many := 0
	for range GetMany(items, []int{-9, -8, 0, 18}) {
		many++
	}
	if all := len(slices.Collect(items.All())); count != 40 || all != 40 || many != 3 {
		t.Errorf("%d lines, %d records, %d of three keys", count, all, many)
	}
}

func TestPackedNumbersAndTextsNeedNoAllocation(t *testing.T) {
	section, read := loadSample(t)
	state, _ := read(section)
	const name = "teapot 7919 größer"
	buffer := bytes.Repeat([]byte("."), len(name)+1)
	var row RowBuffer
	allocations := Allocations(func() {
		record, _ := state.Table("Item").Get(-8)
		if record.Field("price").Float() != 1.01 {
			t.Error(record)
		}
		record.Unpack(&row).Field("name").AppendTo(buffer[:0])
		record.Field("name").AppendTo(buffer[:0])
	})
	if allocations != 0 || string(buffer) != name+"." {
		t.Errorf("%v allocations for %q", allocations, buffer)
	}
}

// The writer's samples have every kind of pointer and code, each beside the plain rows.
func TestPackedRowsHaveTheWordsOfPlainOnes(t *testing.T) {
	paths, _ := filepath.Glob("../../tests/golden/packed-1/*.packed")
	if len(paths) == 0 {
		t.Fatal("there are no samples")
	}
	for _, path := range paths {
		packed, plain := readFile(t, path), &mapping{bytes: readFile(t, path[:len(path)-len("packed")]+"rows")}
		count, size := binary.LittleEndian.Uint32(packed[20:]), shapeOf(binary.LittleEndian.Uint32(packed[24:]))
		file := &mapping{bytes: packed, packed: openPacked(packed, 8, uint64(count), size)}
		var buffer RowBuffer
		for row := range int(count) {
			record := Record{file, &layout{}, firstPacked, shape{pointers: 1}}.next(row)
			expected, found := Record{plain, nil, 40, size}.next(row), record.Unpack(nil)
			if found.shape != size || !sameWords(expected, found) || !bytes.Equal(record.Unpack(&buffer).file.bytes, found.file.bytes) {
				t.Fatalf("%s: row %d differs", path, row)
			}
			skipped := unpacker{packedRows: file.packed, bit: record.packedStart()}
			skipped.elements(&skipped.fields[0], 0, 1, uint64(size.words), uint64(size.pointers), 0)
			written := unpacker{packedRows: file.packed, bit: record.packedStart()}
			written.begin(uint64(size.words + size.pointers))
			written.elements(&written.fields[0], 0, 1, uint64(size.words), uint64(size.pointers), 0)
			if skipped.bit != written.bit {
				t.Fatalf("%s: skipping row %d ends at bit %d, not %d", path, row, skipped.bit, written.bit)
			}
		}
	}
}

// sameWords compares two structs of the same size without a schema.
func sameWords(one, other Record) bool {
	data := 8 * int(one.words)
	isSame := bytes.Equal(one.file.bytes[one.at:][:data], other.file.bytes[other.at:][:data])
	for at := data; isSame && at < data+8*int(one.pointers); at += 8 {
		own, others := one.file.word(one.at+at), other.file.word(other.at+at)
		if own&^0xFFFFFFFC != others&^0xFFFFFFFC || (own == 0) != (others == 0) {
			return false
		}
		a, b := pointerAt(nil, one.file, one.at+at), pointerAt(nil, other.file, other.at+at)
		first, second, count := Record{a.file, nil, int(a.bits), shapeOf(a.size)}, Record{file: b.file, at: int(b.bits)}, 1
		switch code := a.size & 7; {
		case own&1 == 0:
		case code == compositeList:
			tag := a.file.word(first.at)
			isSame, count, first.shape = tag == b.file.word(second.at), int(uint32(tag)>>2), shapeOf(uint32(tag>>32))
			first.at, second.at = first.at+8, second.at+8
		case code == 6:
			count, first.shape = int(a.size>>3), shape{pointers: 1}
		default:
			count, first.shape = (int(a.size>>3)*[]int{0, 1, 8, 16, 32, 64}[code]+63)/64, shape{words: 1}
		}
		second.shape = first.shape
		for index := 0; own != 0 && isSame && index < count; index++ {
			isSame = sameWords(first.next(index), second.next(index))
		}
	}
	return isSame
}

// largestCopy is that of a row full of bools, which each take the 16 bytes of an any, with 32 MiB for the rest.
const largestCopy = mostRowWords*64*16 + 1<<25

// readAll tells whether a section can be opened. It must not panic, hang or allocate much.
func readAll(t *testing.T, read func([]byte) (*State, error), section []byte) bool {
	state, err := read(section)
	if err != nil {
		return false
	}
	allocated := func() uint64 {
		sample := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}}
		metrics.Read(sample)
		return sample[0].Value.Uint64()
	}
	var buffer RowBuffer
	random := rand.New(rand.NewPCG(uint64(crc32.ChecksumIEEE(section)), 0))
	before := allocated()
	for record := range state.Table("Item").All() {
		found, _ := state.Table("Item").Get(record.Field("id"))
		reads := []func(){
			func() { _ = record.Map() },
			func() { _ = byField(record) },
			func() { _ = record.Equal(found) },
			func() { _ = record.Decode(new(map[string]any)) },
			func() { _ = record.Decode(new(sampleItem)) },
			func() { _ = record.Decode(new(sampleSubset)) },
			func() { _ = record.Field("tree").Record().Decode(new(sampleNode)) },
			func() { _, _ = record.Field("tree.below").Any(), record.Field("maker.city").Text() },
			func() { _ = byField(record.Unpack(&buffer)) },
		}
		for _, at := range random.Perm(len(reads)) {
			reads[at]()
			// A damaged code can make each row as large as the format allows. One copy of such a row is enough, because
			// the fuzzer fails an input that takes ten seconds.
			if used := allocated() - before; used > largestCopy {
				t.Fatalf("copies of a record have taken %d bytes", used)
			} else if used > 1<<23 {
				return true
			}
		}
	}
	return true
}

func TestDamagedPackedSections(t *testing.T) {
	section, read := loadSample(t)
	random, opened := rand.New(rand.NewPCG(1, 2)), 0
	const rounds = 200
	for round := range rounds {
		damaged := slices.Clone(section)
		for range 1 + round%8 {
			damaged[random.IntN(len(damaged))] ^= 1 << random.IntN(8)
		}
		if readAll(t, read, damaged) {
			opened++
		}
		if readAll(t, read, section[:random.IntN(len(section))]) {
			t.Error("a truncated section was opened")
		}
	}
	if opened < rounds/10 || opened == rounds {
		t.Errorf("%d of %d damaged sections were opened", opened, rounds)
	}
}

func TestUnsafePointersReadAsNull(t *testing.T) {
	section, read := loadSample(t)
	state, _ := read(section)
	const node, nodes = 1<<32 | 1<<48, 1 | compositeList<<32
	for name, words := range map[string][]uint64{
		"":                   {node, 0, nodes | 2<<35, 1<<2 | node, 0, 0},
		"a loop":             {node, 0, nodes | 2<<35, 1<<2 | node, 0, nodes | 2<<35 | 0xFFFFFFF4},
		"many empty structs": {node, 0, nodes, 1 << 30},
		"a list too long":    {node, 0, nodes | 2<<35, 2<<2 | node, 0, 0},
		"before the start":   {node | 0xFFFFFF00, 0, 0},
		"no tag":             {node, 0, nodes | 2<<35},
	} {
		message, _ := binary.Append(nil, binary.LittleEndian, words)
		value := pointerAt(state.Table("Item").layout.byName["tree"].typ, &mapping{bytes: message}, 0)
		if value.checked().IsNull() != (name != "") {
			t.Errorf("the check is wrong about %q", name)
		}
	}
}

func TestTextsOutsideTheRowReadAsNull(t *testing.T) {
	text := &valueType{kind: kindText}
	for pointer, typ := range map[uint64]*valueType{
		1 | 6<<32 | 1<<35: {kind: kindList, element: text},
		1 << 48:           {kind: kindStruct, layout: &layout{slots: []*slot{{typ: text}}}},
	} {
		for word, isSafe := range map[uint64]bool{8 << 35: true, 9 << 35: false, 1<<35 | 4: false, 1<<35 | 0xFFFFFFF4: false} {
			message, _ := binary.Append(nil, binary.LittleEndian, []uint64{pointer, 1 | 2<<32 | word, 0})
			if pointerAt(typ, &mapping{bytes: message}, 0).checked().IsNull() == isSafe {
				t.Errorf("the check is wrong about %x behind %x", word, pointer)
			}
		}
	}
}

// Run it with: go test -fuzz FuzzPackedSection.
func FuzzPackedSection(f *testing.F) {
	section, read := loadSample(f)
	f.Add([]byte{})
	f.Add([]byte{200, 0, 255, 0, 9, 1})
	f.Add([]byte("b*v"))     // Makes a huge list.
	f.Add([]byte("\"v\xff")) // Makes one of bools.
	// Each three bytes change one of the section. Few other sections have the right length to be opened.
	f.Fuzz(func(t *testing.T, changes []byte) {
		damaged := slices.Clone(section)
		for ; len(changes) >= 3; changes = changes[3:] {
			damaged[int(binary.LittleEndian.Uint16(changes))%len(damaged)] ^= changes[2]
		}
		readAll(t, read, damaged)
	})
}
