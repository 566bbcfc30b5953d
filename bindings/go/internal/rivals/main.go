// Command rivals is the Go reader in `make rivals`. benches/rivals/src/programs/language.rs describes its commands.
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

var (
	year, title, genres = hollowcast.NewField("year"), hollowcast.NewField("title"), hollowcast.NewField("genres")
	ratings, userID     = hollowcast.NewField("ratings"), hollowcast.NewField("userId")
	score, timestamp    = hollowcast.NewField("score"), hollowcast.NewField("timestamp")
)

// zero is a variable, so that id ^ (sum & zero) waits for the last answer.
var zero uint32

var questions = map[string]func(*hollowcast.Table, []uint32) int64{"Key": years, "KeyText": titles, "Whole": allFields}

func main() {
	consumer, err := hollowcast.Open(context.Background(), os.Args[1],
		hollowcast.Poll(time.Hour), hollowcast.HashIndex("by_title", "Movie", "title"))
	check(err)
	for begun := time.Now(); os.Getenv("HOLLOWCAST_PACKED") == "true" && consumer.Packing() != "packed"; {
		if time.Since(begun) > 10*time.Minute {
			log.Fatal("packing has not ended within ten minutes")
		}
		time.Sleep(20 * time.Millisecond)
	}
	fmt.Println(consumer.State().Version())
	input := bufio.NewScanner(os.Stdin)
	input.Buffer(nil, math.MaxInt)
	for input.Scan() {
		if words := strings.Fields(input.Text()); words[0] == "refresh" {
			refresh(consumer)
		} else {
			answer(consumer.State().Table("Movie"), words[0], words[1:])
		}
	}
	check(consumer.Close())
}

func refresh(consumer *hollowcast.Consumer) {
	runtime.GC()
	before, begun := consumer.State().Version(), time.Now()
	check(consumer.Refresh(context.Background()))
	elapsed := time.Since(begun)
	fmt.Println(before, consumer.State().Version(), elapsed.Nanoseconds())
}

func answer(movies *hollowcast.Table, question string, words []string) {
	ids := make([]uint32, len(words))
	for at, word := range words {
		id, err := strconv.ParseUint(word, 10, 32)
		check(err)
		ids[at] = uint32(id)
	}
	// The lookups should not pay for the garbage of the input.
	runtime.GC()
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	begun := time.Now()
	sum := questions[question](movies, ids)
	elapsed := time.Since(begun)
	runtime.ReadMemStats(&after)
	fmt.Println(sum, elapsed.Nanoseconds(), after.TotalAlloc-before.TotalAlloc)
}

func years(movies *hollowcast.Table, ids []uint32) (sum int64) {
	for _, id := range ids {
		movie, _ := movies.Get(id ^ (uint32(sum) & zero))
		sum += year.Of(movie).Int()
	}
	return sum
}

func titles(movies *hollowcast.Table, ids []uint32) (sum int64) {
	for _, id := range ids {
		movie, _ := movies.Get(id ^ (uint32(sum) & zero))
		sum += lastByte(title.Of(movie).Text())
	}
	return sum
}

func allFields(movies *hollowcast.Table, ids []uint32) (sum int64) {
	for _, id := range ids {
		movie, _ := movies.Get(id ^ (uint32(sum) & zero))
		sum += year.Of(movie).Int() + lastByte(title.Of(movie).Text())
		for genre := range genres.Of(movie).All() {
			sum += lastByte(genre.Text())
		}
		for element := range ratings.Of(movie).All() {
			rating := element.Record()
			sum += userID.Of(rating).Int() + int64(timestamp.Of(rating).Uint())
			sum += int64(math.Float32bits(float32(score.Of(rating).Float())))
		}
	}
	return sum
}

func lastByte(text string) int64 { return int64(text[len(text)-1]) }

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
