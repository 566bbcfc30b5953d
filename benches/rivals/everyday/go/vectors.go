package main

import (
	"context"
	"encoding/binary"
	"math"
	"path/filepath"

	"hollowcast"
)

// runVectors measures the read of a list of floats, beside that of the same values stored as bytes. The checksum is
// the bits of the last element.
func runVectors(build, data string) {
	keys := linesOf(filepath.Join(data, "keys.txt"))
	open := func(dataset string) *hollowcast.Consumer {
		return must(hollowcast.Open(context.Background(), filepath.Join(data, dataset),
			hollowcast.StateDirectory(filepath.Join(build, "go-state", "vectors"))))
	}
	for _, form := range []string{"plain", "packed"} {
		lists, bytes := open(form), open(filepath.Join("bytes", form))
		measure("vectors/"+form, []trial{
			{"vector", form, 1, func(at int) int {
				vector := vectorOf[float32](lists, keys[at])
				return int(math.Float32bits(vector[len(vector)-1]))
			}},
			{"vector", "bytes", 1, func(at int) int {
				vector := vectorOf[byte](bytes, keys[at])
				return int(binary.LittleEndian.Uint32(vector[len(vector)-4:]))
			}},
		}, len(keys))
		check(lists.Close())
		check(bytes.Close())
	}
}

func vectorOf[Element any](consumer *hollowcast.Consumer, key string) []Element {
	item, _, err := hollowcast.TableOf[struct{ Vector []Element }](consumer.State(), "Item").Get(key)
	check(err)
	return item.Vector
}
