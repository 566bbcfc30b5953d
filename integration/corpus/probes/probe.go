// The probe in Go. references.py describes its arguments and requests.
package main

import (
	"bufio"
	"context"
	"fmt"
	"iter"
	"log"
	"os"
	"strconv"
	"strings"

	"hollowcast"
)

type search = hollowcast.Search[hollowcast.Record]

var (
	held  []*hollowcast.State
	kinds = map[hollowcast.ChangeKind]string{
		hollowcast.Added: "added:", hollowcast.Removed: "removed:", hollowcast.Changed: "changed:",
	}
)

func main() {
	options := []hollowcast.Option{
		hollowcast.Derive(func(_ uint64, _, next *hollowcast.State) (uint64, error) { return next.Version(), nil }),
	}
	for _, declaration := range os.Args[2:] {
		words := strings.Split(declaration, ",")
		kind, isCaseless := strings.CutSuffix(words[0], "-caseless")
		switch kind {
		case "track":
			options = append(options, hollowcast.TrackReferences(words[1], words[2:]...))
		case "hash":
			options = append(options, hollowcast.HashIndex(words[1], words[2], words[3:]...))
		default:
			options = append(options, hollowcast.SortedIndex(words[1], words[2], words[3:]...))
		}
		if isCaseless {
			options = append(options, hollowcast.IgnoreCase(words[1]))
		}
	}
	consumer := must(hollowcast.Open(context.Background(), os.Args[1], options...))
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		fmt.Println(joined("\t", answer(consumer, strings.Split(input.Text(), "\t"))))
	}
	must(0, consumer.Close())
}

func answer(consumer *hollowcast.Consumer, words []string) (found []any) {
	switch words[0] {
	case "refresh":
		must(0, consumer.Refresh(context.Background()))
		state := consumer.State()
		held = append(held, state)
		return []any{state.Version(), must(hollowcast.Derived[uint64](state))}
	case "deep":
		old, next := held[must(strconv.Atoi(words[2]))], held[must(strconv.Atoi(words[3]))]
		for change := range must(next.DeepChangesSince(old, words[1])) {
			found = append(found, kinds[change.Kind]+joined(",", change.Key))
		}
	case "lookup":
		for record := range lookUp(consumer.State(), strings.Split(words[4], "|"), words[3] == "true") {
			found = append(found, fields(record, words[2]))
		}
	default:
		matches, limit := consumer.State().Search(words[1]), must(strconv.Atoi(words[3]))
		for _, step := range words[4:] {
			matches = narrowed(matches, strings.Split(step, "|"))
		}
		found = append(found, must(matches.Count()))
		for record, err := range matches.All() {
			if found = append(found, fields(must(record, err), words[2])); len(found) > limit {
				break
			}
		}
	}
	return found
}

func narrowed(matches search, step []string) search {
	switch step[0] {
	case "equal":
		return matches.Equal(step[1], key(step[2])...)
	case "any":
		keys := []any{}
		for _, text := range step[2:] {
			keys = append(keys, key(text))
		}
		return matches.AnyOf(step[1], keys)
	case "prefix":
		return matches.StartingWith(step[1], key(step[2])...)
	case "range":
		return matches.Range(step[1], key(step[2]), key(step[3]))
	case "words":
		return matches.Words(step[1], step[2])
	case "order":
		return matches.OrderBy(step[1])
	case "backward":
		return matches.OrderBy(step[1]).Backward()
	}
	return matches.After(key(step[2])...)
}

func lookUp(state *hollowcast.State, step []string, isBackward bool) iter.Seq[hollowcast.Record] {
	index := state.Index(step[1])
	if isBackward {
		index = index.Backward()
	}
	switch step[0] {
	case "equal":
		return index.Find(key(step[2])...)
	case "prefix":
		return index.StartingWith(key(step[2])...)
	}
	return index.Range(key(step[2]), key(step[3]))
}

func key(text string) (values []any) {
	for _, value := range strings.FieldsFunc(text, func(letter rune) bool { return letter == ',' }) {
		if number, err := strconv.Atoi(value); err == nil {
			values = append(values, number)
		} else if value == "null" {
			values = append(values, nil)
		} else {
			values = append(values, value)
		}
	}
	return values
}

func fields(record hollowcast.Record, names string) string {
	var values []any
	for name := range strings.SplitSeq(names, ",") {
		values = append(values, record.Field(name).Any())
	}
	return joined(",", values)
}

func joined(separator string, values []any) string {
	texts := make([]string, len(values))
	for at, value := range values {
		texts[at] = fmt.Sprint(value)
	}
	return strings.Join(texts, separator)
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
