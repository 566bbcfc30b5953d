package hollowcast_test

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"hollowcast"
)

// replay lets a consumer open a sample of format 1 with an edit of its view, and returns its answer.
func replay(t *testing.T, sample, before, after string, options ...hollowcast.Option) (*hollowcast.Consumer, string) {
	t.Helper()
	folder := t.TempDir()
	equal(t, os.CopyFS(folder, os.DirFS("../../integration/corpus/"+sample)), nil)
	view, err := os.ReadFile(filepath.Join(folder, "view.txt"))
	equal(t, err, nil)
	socket := filepath.Join(folder, "agent.sock")
	listener, err := net.Listen("unix", socket)
	equal(t, err, nil)
	defer func() { _ = listener.Close() }()
	answers := make(chan string, 1)
	go func() {
		defer close(answers)
		connection, err := listener.Accept()
		if err != nil {
			return
		}
		defer func() { _ = connection.Close() }()
		input := bufio.NewScanner(connection)
		for input.Scan() && input.Text() != "start" {
			continue
		}
		_, _ = fmt.Fprint(connection, strings.Replace(string(view), before, after, 1))
		input.Scan()
		if answers <- input.Text(); input.Text() == "ok" {
			_, _ = fmt.Fprintln(connection, "done")
			input.Scan()
		}
	}()
	t.Setenv("HOLLOWCAST_AGENT", socket)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	consumer, err := hollowcast.Open(ctx, "sample", options...)
	if err == nil {
		t.Cleanup(func() { _ = consumer.Close() })
	}
	return consumer, <-answers
}

// The expected values are the input in ../../integration/corpus/sample.sh.
func TestTheSampleOfFormat1(t *testing.T) {
	consumer, _ := replay(t, "sample", "\ntable ", "\nlater line\ntable ")
	state := consumer.State()
	equal(t, state.Tag("made by"), "sample.sh")
	sales := state.Table("Sale")
	equal(t, len(slices.Collect(sales.All())), 3)
	_, ok := sales.Get(2)
	equal(t, ok, false)

	unchanged, _ := sales.Get(1)
	shop, _ := state.Follow(unchanged.Field("shop"))
	equal(t, shop.Field("address.city").Text(), "Köln")
	equal(t, unchanged.Field("took").Duration(), 1500*time.Millisecond)
	moment := time.Date(2026, 3, 4, 6, 6, 7, 0, time.FixedZone("", 3600))
	equal(t, unchanged.Field("at").Time().Equal(moment), true)

	var ids []int64
	for sale := range state.Index("by_time").Range([]any{moment}, []any{moment.Add(750 * time.Millisecond)}) {
		ids = append(ids, sale.Field("id").Int())
	}
	equal(t, fmt.Sprint(ids), "[1 4]")
	found, _ := state.Index("by_time").Get(moment.Add(500 * time.Millisecond))
	equal(t, found.Field("id").Int(), 4)
}

func TestViewsThatCannotBeUsed(t *testing.T) {
	for _, edit := range [][3]string{
		{"\nschema ", "\nneeds teleport\nschema ", "refuse it%20needs%20the%20feature%20teleport"},
		{"file segments/", "file missing/", "failed open%20"},
		{".seg ", ".seg 1", "does%20not%20have"},
		{"\nshard ", "\nshard 9", "failed the%20view%20is%20malformed"},
	} {
		consumer, answer := replay(t, "sample", edit[0], edit[1])
		equal(t, consumer, nil)
		contains(t, answer, edit[2])
	}
}
