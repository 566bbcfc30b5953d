// Measures the features of the library for Go. libraries.py describes arguments and output.
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"time"

	"hollowcast"
)

// sink keeps the compiler from leaving a read out.
var sink int64 //nolint:unused // Writing it is its purpose.

func report(feature string, calls int, call func()) {
	began := time.Now()
	for range calls {
		call()
	}
	fmt.Printf("%s\t%g\n", feature, time.Since(began).Seconds()/float64(calls))
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	calls, err := strconv.Atoi(os.Args[2])
	check(err)
	var consumer *hollowcast.Consumer
	report("start", 1, func() { consumer, err = hollowcast.Open(context.Background(), os.Args[1]) })
	check(err)
	table, stock := consumer.State().Table("T0"), hollowcast.NewField("stock")
	first := func() hollowcast.Record {
		record, ok := table.Get("K-0")
		if !ok {
			log.Fatal("the first record is missing")
		}
		return record
	}
	report("read one field", calls, func() { sink += stock.Of(first()).Int() })
	report("read one record", calls, func() { sink += int64(len(first().Map())) })
	report("scan", 1, func() {
		for record := range table.All() {
			if stock.Of(record).Int() < 0 {
				sink++
			}
		}
	})
	fmt.Println("waiting")
	bufio.NewScanner(os.Stdin).Scan()
	report("refresh of one record", 1, func() { check(consumer.Refresh(context.Background())) })
	check(consumer.Close())
}
