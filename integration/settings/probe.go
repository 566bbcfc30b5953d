// The consumer in Go for table.py, which describes arguments and output.
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"time"

	"hollowcast"
)

func main() {
	var options []hollowcast.Option
	var flags []string
	for _, setting := range os.Args[2:] {
		name, value, _ := strings.Cut(setting, "=")
		number, _ := strconv.Atoi(value)
		option, isOption := map[string]hollowcast.Option{
			"name":      hollowcast.Name(value),
			"ring":      hollowcast.Ring(value),
			"state-dir": hollowcast.StateDirectory(value),
			"packed":    hollowcast.Packed(value == "true"),
			"poll":      hollowcast.Poll(time.Duration(number) * time.Millisecond),
			"pace":      hollowcast.Pace(time.Duration(number) * time.Millisecond),
			"version":   hollowcast.Pinned(uint64(number)),
			"type":      hollowcast.Types(value),
			"part":      hollowcast.Part(number, 2, "Item"),
			"unique":    hollowcast.UniqueIndex(value, "Item", value),
		}[name]
		if isOption {
			options = append(options, option)
		} else {
			flags = append(flags, "--"+setting)
		}
	}
	consumer, err := hollowcast.Open(context.Background(), os.Args[1], append(options, hollowcast.Agent("", flags...))...)
	if err != nil {
		log.Fatal(err)
	}
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		state := consumer.State()
		fmt.Println(state.Version(), len(state.Types()), state.Table("Item").Len(), consumer.Packing() != "")
	}
}
