// Command everyday measures the reads that programs write, on plain and packed rows, beside bbolt with CBOR.
// Its arguments are a folder for its own files, and a data folder of prepare.py or prepare_vectors.py.
package main

import (
	"context"
	"log"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"hollowcast"
)

const batchSize = 32

// questions are what each reader is asked.
type questions struct {
	keys, names []string
	// limit is the number that a record must exceed in a scan.
	limit int
}

func main() {
	if len(os.Args) != 3 {
		log.Fatal("usage: everyday BUILD_FOLDER DATA_FOLDER")
	}
	build, data := os.Args[1], os.Args[2]
	switch dataset, _, _ := strings.Cut(filepath.Base(data), "-"); dataset {
	case "airports":
		run[Airport](build, data, dataset)
	case "cities":
		run[City](build, data, dataset)
	case "browsers":
		run[Feature](build, data, dataset)
	case "vectors":
		runVectors(build, data)
	default:
		log.Fatalf("the name of %s must begin with airports, cities, browsers or vectors", data)
	}
}

func run[Whole summed](build, data, dataset string) {
	lines := func(name string) []string { return linesOf(filepath.Join(data, name)) }
	asked := questions{lines("keys.txt"), lines("names.txt"), must(strconv.Atoi(lines("limit.txt")[0]))}
	db := openBolt[Whole](filepath.Join(build, dataset+".bolt"), filepath.Join(data, "records.jsonl"))
	defer func() { check(db.Close()) }()
	trials := boltTrials[Whole](db, asked)
	for _, form := range []string{"plain", "packed"} {
		consumer := must(hollowcast.Open(context.Background(), filepath.Join(data, form),
			hollowcast.HashIndex("name", "Item", "name"), hollowcast.Packed(form == "packed"),
			hollowcast.StateDirectory(filepath.Join(build, "go-state", filepath.Base(data), form))))
		defer func() { check(consumer.Close()) }()
		trials = append(trials, hollowcastTrials[Whole](form, consumer, asked)...)
	}
	measure(filepath.Base(data), trials, len(asked.keys))
}

func linesOf(file string) []string { return strings.Split(string(must(os.ReadFile(file))), "\n") }

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
