package main

import (
	"cmp"
	"fmt"
	"log"
	"os"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"time"

	"golang.org/x/sys/unix"
)

const (
	turnLength = 20 * time.Millisecond
	// recordsPerClock is the number of records between two looks at the clock.
	recordsPerClock = 512
	comparedRecords = 1024
)

// A trial reads some records in each call, beginning with the question at a position. It returns a checksum.
type trial struct {
	read, reader string
	records      int
	call         func(at int) int
}

// threadTime leaves out other programs, and also the work of the garbage collector on other threads.
func threadTime() time.Duration {
	var now unix.Timespec
	check(unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &now))
	return time.Duration(now.Nano())
}

// measure lets the trials take turns, and prints the nanoseconds for a record in each turn.
func measure(dataset string, trials []trial, questionCount int) {
	runtime.LockOSThread()
	only := regexp.MustCompile(os.Getenv("ONLY"))
	trials = slices.DeleteFunc(trials, func(t trial) bool { return !only.MatchString(t.read + " " + t.reader) })
	slices.SortStableFunc(trials, func(a, b trial) int { return cmp.Compare(a.read, b.read) })
	compareAnswers(trials)
	position := 0
	for range must(strconv.Atoi(cmp.Or(os.Getenv("ROUNDS"), "9"))) {
		for _, t := range trials {
			start, first := threadTime(), position
			for threadTime()-start < turnLength {
				for end := position + recordsPerClock; position < end; position += t.records {
					t.call(position % (questionCount - batchSize))
				}
			}
			nanoseconds := float64(threadTime()-start) / float64(position-first)
			fmt.Printf("Go\t%s\t%s\t%s\t%.1f\n", dataset, t.read, t.reader, nanoseconds)
		}
	}
}

func compareAnswers(trials []trial) {
	sums := map[string]int{}
	for _, t := range trials {
		sum := 0
		for at := 0; at < comparedRecords; at += t.records {
			sum += t.call(at)
		}
		if known, ok := sums[t.read]; ok && known != sum {
			log.Fatalf("%s: %s has other answers", t.read, t.reader)
		}
		sums[t.read] = sum
	}
}
