package main

import (
	"bytes"
	"encoding/json"
	"maps"
	"os"
	"slices"

	"github.com/fxamacker/cbor/v2"
	"go.etcd.io/bbolt"
)

// The first bucket has each record as CBOR. The second is an index, whose keys are a name, a zero and a key.
var itemBucket, nameBucket = []byte("items"), []byte("names")

// openBolt opens a database, and fills it from a file of JSON lines if it is new.
func openBolt[Whole any](path, records string) *bbolt.DB {
	db := must(bbolt.Open(path, 0o600, &bbolt.Options{NoSync: true}))
	check(db.Update(func(tx *bbolt.Tx) error {
		if tx.Bucket(itemBucket) != nil {
			return nil
		}
		items, names := map[string][]byte{}, map[string][]byte{}
		for line := range bytes.Lines(must(os.ReadFile(records))) {
			var whole Whole
			check(json.Unmarshal(line, &whole))
			value := must(cbor.Marshal(whole))
			keys := fromCBOR[struct{ Key, Name string }](value)
			items[keys.Key], names[keys.Name+"\x00"+keys.Key] = value, nil
		}
		fill(must(tx.CreateBucket(itemBucket)), items)
		fill(must(tx.CreateBucket(nameBucket)), names)
		return nil
	}))
	return db
}

func fill(bucket *bbolt.Bucket, entries map[string][]byte) {
	bucket.FillPercent = 1
	for _, key := range slices.Sorted(maps.Keys(entries)) {
		check(bucket.Put([]byte(key), entries[key]))
	}
}

// touchAll reads all pages, so that no lookup pays for a page fault. It returns the number of records.
func touchAll(tx *bbolt.Tx, _ int) (count int) {
	check(tx.Bucket(nameBucket).ForEach(func(_, _ []byte) error { return nil }))
	check(tx.Bucket(itemBucket).ForEach(func(_, value []byte) error {
		count++
		return cbor.Wellformed(value)
	}))
	return count
}

func boltTrials[Whole summed](db *bbolt.DB, asked questions) []trial {
	// Each call has a transaction of its own, as a request does.
	view := func(read func(tx *bbolt.Tx, at int) int) func(int) int {
		return func(at int) (sum int) {
			check(db.View(func(tx *bbolt.Tx) error {
				sum = read(tx, at)
				return nil
			}))
			return sum
		}
	}
	return []trial{
		{"three", "bbolt", 1, view(byKeys[Three](asked.keys, 1))},
		{"last", "bbolt", 1, view(byKeys[Last](asked.keys, 1))},
		{"whole", "bbolt", 1, view(byKeys[Whole](asked.keys, 1))},
		{"batch", "bbolt", batchSize, view(byKeys[Three](asked.keys, batchSize))},
		{"index", "bbolt", 1, view(func(tx *bbolt.Tx, at int) (sum int) {
			items, names, prefix := tx.Bucket(itemBucket), tx.Bucket(nameBucket).Cursor(), []byte(asked.names[at]+"\x00")
			for entry, _ := names.Seek(prefix); bytes.HasPrefix(entry, prefix); entry, _ = names.Next() {
				sum += fromCBOR[Three](items.Get(entry[len(prefix):])).sum()
			}
			return sum
		})},
		{"scan", "bbolt", view(touchAll)(0), view(func(tx *bbolt.Tx, _ int) (sum int) {
			check(tx.Bucket(itemBucket).ForEach(func(_, value []byte) error {
				if three := fromCBOR[Three](value); three.Number > asked.limit {
					sum += three.sum()
				}
				return nil
			}))
			return sum
		})},
	}
}

// byKeys returns a read of count keys.
func byKeys[T summed](keys []string, count int) func(*bbolt.Tx, int) int {
	return func(tx *bbolt.Tx, at int) (sum int) {
		items := tx.Bucket(itemBucket)
		for _, key := range keys[at : at+count] {
			sum += fromCBOR[T](items.Get([]byte(key))).sum()
		}
		return sum
	}
}

func fromCBOR[T any](encoded []byte) (value T) {
	check(cbor.Unmarshal(encoded, &value))
	return value
}
