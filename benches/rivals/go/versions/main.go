// Command versions searches indexes for `make rivals`. benches/rivals/src/versions.rs describes its commands.
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"math"
	"os"
	"runtime"
	"strconv"
	"strings"
	"time"

	"hollowcast"
)

// zero is a variable, so that at + (sum & zero) waits for the last answer.
var zero int64

func main() {
	consumers := map[string]*hollowcast.Consumer{"0": open(os.Args[1]), "1": open(os.Args[2])}
	input := bufio.NewScanner(os.Stdin)
	input.Buffer(nil, math.MaxInt)
	for input.Scan() {
		switch words := strings.Fields(input.Text()); words[0] {
		case "refresh":
			check(consumers["1"].Refresh(context.Background()))
			fmt.Println(consumers["1"].State().Version())
		case "sorted":
			index, titles := consumers[words[1]].State().Index("sorted"), words[2:]
			answer(len(titles), func(at int) (hollowcast.Record, bool) { return index.Get(titles[at]) })
		default:
			index, points := consumers[words[1]].State().IntervalIndex("interval"), numbers(words[2:])
			answer(len(points), func(at int) (hollowcast.Record, bool) { return index.Get(points[at]) })
		}
	}
	for _, consumer := range consumers {
		check(consumer.Close())
	}
}

func open(dataset string) *hollowcast.Consumer {
	consumer, err := hollowcast.Open(context.Background(), dataset, hollowcast.Poll(time.Hour),
		hollowcast.SortedIndex("sorted", "Record", "title"),
		hollowcast.IntervalIndex("interval", "Record", "first", "last"))
	check(err)
	return consumer
}

func numbers(words []string) []int {
	parsed := make([]int, len(words))
	for at, word := range words {
		number, err := strconv.Atoi(word)
		check(err)
		parsed[at] = number
	}
	return parsed
}

func answer(count int, find func(int) (hollowcast.Record, bool)) {
	price := hollowcast.NewField("price")
	// The lookups should not pay for the garbage of the input.
	runtime.GC()
	begun, sum := time.Now(), int64(0)
	for at := range count {
		record, _ := find(at + int(sum&zero))
		sum += price.Of(record).Int()
	}
	fmt.Println(sum, time.Since(begun).Nanoseconds())
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
