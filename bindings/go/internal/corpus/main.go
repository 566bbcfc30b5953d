// Command corpus answers the questions of integration/corpus/corpus.py with the Go reader.
package main

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"iter"
	"log"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"

	"hollowcast"
)

type request struct {
	Do, Type, Index string
	Version         uint64
	Keys            [][]any
	Values, To      []any
	Backward        bool
}

// last has the states that the listener got. It has returned before a request does.
var last struct{ old, next *hollowcast.State }

func main() {
	kinds := map[string]func(string, string, ...string) hollowcast.Option{
		"hash": hollowcast.HashIndex, "unique": hollowcast.UniqueIndex, "sorted": hollowcast.SortedIndex,
		"interval": hollowcast.IntervalIndex,
	}
	options := []hollowcast.Option{hollowcast.OnChange(func(old, next *hollowcast.State) { last.old, last.next = old, next })}
	for _, declaration := range os.Args[2:] {
		words := strings.Split(declaration, ",")
		kind, isCaseless := strings.CutSuffix(words[1], "-caseless")
		if options = append(options, kinds[kind](words[0], words[2], words[3:]...)); isCaseless {
			options = append(options, hollowcast.IgnoreCase(words[0]))
		}
	}
	if words := strings.Split(os.Getenv("CORPUS_PART"), ","); len(words) == 3 {
		index, _ := strconv.Atoi(words[0])
		count, _ := strconv.Atoi(words[1])
		options = append(options, hollowcast.Part(index, count, words[2]))
	}
	consumer, err := hollowcast.Open(context.Background(), os.Args[1], options...)
	must(err)
	input := json.NewDecoder(os.Stdin)
	input.UseNumber()
	for input.More() {
		var asked request
		must(input.Decode(&asked))
		must(json.NewEncoder(os.Stdout).Encode(answer(consumer, asked)))
	}
	must(consumer.Close())
}

func answer(consumer *hollowcast.Consumer, asked request) any {
	if asked.Do == "containing" {
		return containing(consumer.State().IntervalIndex(asked.Index), native(asked.Values))
	}
	table := consumer.State().Table(asked.Type)
	var index *hollowcast.Index
	if asked.Index != "" {
		index = consumer.State().Index(asked.Index)
	}
	if asked.Backward {
		index = index.Backward()
	}
	switch ctx := context.Background(); asked.Do {
	case "refresh":
		must(consumer.Refresh(ctx))
	case "pin":
		must(consumer.Pin(ctx, asked.Version))
	case "unpin":
		must(consumer.Unpin(ctx))
	case "packing":
		return consumer.Packing()
	case "count":
		return table.Len()
	case "scan":
		records := list(table.All())
		checkSubsets(records)
		return records
	case "get":
		found := make([]hollowcast.Record, len(asked.Keys))
		for at, key := range asked.Keys {
			found[at], _ = table.Get(native(key)...)
		}
		return found
	case "changes":
		return changes(asked.Type)
	case "find":
		return list(index.Find(native(asked.Values)...))
	case "prefix":
		return list(index.StartingWith(native(asked.Values)...))
	case "range":
		return list(index.Range(native(asked.Values), native(asked.To)))
	}
	return map[string]any{"version": consumer.State().Version(), "types": consumer.State().Types()}
}

func containing(index *hollowcast.Intervals, values []any) (answers [][]any) {
	for _, value := range values {
		if several, ok := value.([]any); ok {
			first, _ := index.GetFor(native(several)...)
			answers = append(answers, []any{first, list(index.FindFor(several...))})
			continue
		}
		first, _ := index.Get(value)
		answers = append(answers, []any{first, list(index.Find(value))})
	}
	return answers
}

func changes(typeName string) any {
	found := map[hollowcast.ChangeKind][][]any{}
	for change := range last.next.Table(typeName).ChangesSince(last.old.Table(typeName)) {
		found[change.Kind] = append(found[change.Kind], []any{change.Key, change.Old, change.New})
	}
	return map[string]any{
		"from": last.old.Version(), "to": last.next.Version(),
		"added": found[hollowcast.Added], "removed": found[hollowcast.Removed], "changed": found[hollowcast.Changed],
	}
}

func list(records iter.Seq[hollowcast.Record]) []hollowcast.Record {
	return slices.AppendSeq([]hollowcast.Record{}, records)
}

// native replaces numbers, bytes and addresses of JSON by those of Go.
func native(values []any) []any {
	for at, value := range values {
		var err error
		switch value := value.(type) {
		case map[string]any:
			if address, ok := value["ip"].(string); ok {
				values[at], err = netip.ParseAddr(address)
			} else {
				values[at], err = base64.StdEncoding.DecodeString(value["base64"].(string))
			}
		case json.Number:
			if values[at], err = value.Int64(); err != nil {
				values[at], err = strconv.ParseUint(value.String(), 10, 64)
			}
			if err != nil {
				values[at], err = value.Float64()
			}
		}
		must(err)
	}
	return values
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
