package hollowcast_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"hollowcast"
	"hollowcast/hollowcasttest"
)

type movie struct {
	ID     int64    `json:"id"`
	Title  string   `json:"title"`
	Genres []string `json:"genres"`
}

var solaris, stalker = movie{1, "Solaris", []string{"drama", "space"}}, movie{2, "Stalker", []string{"drama"}}

func movies(t *testing.T) *hollowcasttest.Dataset {
	return hollowcasttest.New(t).Publish("Movie", "id", solaris, stalker)
}

func equal[T comparable](t *testing.T, found, expected T) {
	t.Helper()
	if found != expected {
		t.Fatalf("found %v, expected %v", found, expected)
	}
}

func contains(t *testing.T, found any, part string) {
	t.Helper()
	if !strings.Contains(fmt.Sprint(found), part) {
		t.Fatalf("%q is missing in %v", part, found)
	}
}

func until(t *testing.T, what string, holds func() bool) {
	t.Helper()
	for begun := time.Now(); !holds(); time.Sleep(10 * time.Millisecond) {
		if time.Since(begun) > time.Minute {
			t.Fatalf("a minute has passed without %s", what)
		}
	}
}

func run(t *testing.T, arguments ...string) string {
	t.Helper()
	output, err := exec.CommandContext(t.Context(), os.Getenv("HOLLOWCAST_PROGRAM"), arguments...).CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	return string(output)
}

func title(state *hollowcast.State, id int) string {
	record, _ := state.Table("Movie").Get(id)
	return record.Field("title").Text()
}

// killable returns an option for an agent that notes its process id, and a function that kills it.
func killable(t *testing.T) (hollowcast.Option, func()) {
	folder := t.TempDir()
	script := filepath.Join(folder, "agent")
	text := "#!/bin/sh\necho $$ >\"$0.pid\"\nexec \"$HOLLOWCAST_PROGRAM\" \"$@\"\n"
	equal(t, os.WriteFile(script, []byte(text), 0o700), nil)
	return hollowcast.Agent(script, "--state-dir", filepath.Join(folder, "state")), func() {
		noted, _ := os.ReadFile(script + ".pid")
		if id, err := strconv.Atoi(strings.TrimSpace(string(noted))); err == nil {
			_ = os.Remove(script + ".pid")
			_ = syscall.Kill(id, syscall.SIGKILL)
		}
	}
}

func TestLookupsDoNotAllocate(t *testing.T) {
	state := movies(t).Open(hollowcast.UniqueIndex("by_title", "Movie", "title")).State()
	table, field, buffer := state.Table("Movie"), hollowcast.NewField("title"), make([]byte, 0, 20)
	id, name := int64(1000), strings.Clone("Stalker")
	allocations := hollowcast.Allocations(func() {
		table.Get(id)
		table.Get(uint32(id))
		record, _ := state.Index("by_title").Get(name)
		record, _ = table.Get(record.Field("id"))
		buffer = field.Of(record).AppendTo(buffer[:0])
	})
	equal(t, string(buffer), "Stalker")
	equal(t, allocations, 0)
}

func TestImpossibleKeysAndUnknownNamesFindNothing(t *testing.T) {
	state := movies(t).Open(hollowcast.HashIndex("by_genre", "Movie", "genres")).State()
	for _, key := range [][]any{{"one"}, {1.5}, {(*int)(nil)}, {uint64(1<<63 + 1)}, {hollowcast.Value{}}} {
		if _, ok := state.Table("Movie").Get(key...); ok {
			t.Errorf("%v finds a record", key)
		}
	}
	_, ok := state.Table("Film").Get(1)
	equal(t, ok, false)
	equal(t, len(slices.Collect(state.Table("Film").All())), 0)
	equal(t, len(slices.Collect(state.Index("by_genre").Find("drama"))), 2)
	record, _ := state.Table("Movie").Get(1)
	for _, name := range []string{"year", "title.x", ""} {
		equal(t, record.Field(name).IsNull(), true)
	}
	equal(t, record.Field("genres").At(2).Record().Field("x").Len(), 0)
}

func TestManyKeysAndDecoding(t *testing.T) {
	var found []string
	keys := append(make([]int32, 20), 2, 7, 1)
	for key, record := range hollowcast.GetMany(movies(t).Open().State().Table("Movie"), keys) {
		var decoded movie
		equal(t, record.Decode(&decoded), nil)
		found = append(found, fmt.Sprint(key, decoded))
	}
	equal(t, strings.Join(found, ", "), "2 {2 Stalker [drama]}, 1 {1 Solaris [drama space]}")
}

func TestAFieldHandleFollowsANewLayout(t *testing.T) {
	dataset := movies(t)
	consumer, field := dataset.Open(), hollowcast.NewField("title")
	old, _ := consumer.State().Table("Movie").Get(1)
	file := filepath.Join(t.TempDir(), "movies.csv")
	equal(t, os.WriteFile(file, []byte("id,by,title\n1,Lem,Solyaris\n"), 0o600), nil)
	run(t, "publish", dataset.URL, file, "--drop-type", "Movie", "--type", "Movie", "--key", "id", "--state-dir", t.TempDir())
	equal(t, consumer.Refresh(t.Context()), nil)
	next, _ := consumer.State().Table("Movie").Get(1)
	equal(t, fmt.Sprint(field.Of(old), field.Of(next), field.Of(old)), "Solaris Solyaris Solaris")
}

func TestRefusalsKeepTheStateAndReachTheFleet(t *testing.T) {
	dataset := movies(t)
	consumer := dataset.Open(hollowcast.Name("shop"), hollowcast.Accept(func(old, next *hollowcast.State) error {
		if old != nil && next.Table("Movie").Len() < old.Table("Movie").Len() {
			return errors.New("100 % too few movies")
		}
		if title(next, 1) == "" {
			panic("no title")
		}
		return nil
	}))
	dataset.Publish("Movie", "id", solaris)
	contains(t, consumer.Status().Err, "refuses version 2: 100 % too few movies")
	equal(t, errors.Is(consumer.Refresh(t.Context()), hollowcast.ErrInvalid), true)
	until(t, "a report", func() bool { return strings.Contains(run(t, "fleet", dataset.URL), "too few movies") })

	dataset.Publish("Movie", "id", movie{ID: 1}, stalker)
	contains(t, consumer.Status().Err, "panicked: no title")
	equal(t, consumer.State().Version(), 1)
	equal(t, consumer.Status().Newest, 3)

	dataset.Publish("Movie", "id", movie{1, "Solyaris", nil}, stalker)
	equal(t, consumer.Status().Err, nil)
	equal(t, title(consumer.State(), 1), "Solyaris")
}

func TestOpenSaysWhatIsWrong(t *testing.T) {
	url, agent := movies(t).URL, hollowcast.Agent("", "--state-dir", t.TempDir())
	for expected, option := range map[string]hollowcast.Option{
		"Movie.genres is List(Text), but the program expects Text": hollowcast.Require("Movie", map[string]string{"id": "Int64", "genres": "Text"}),
		"Movie has no field year":                                  hollowcast.Require("Movie", map[string]string{"year": "Int64"}),
		"no type Film":                                             hollowcast.Types("Film"),
		"set HOLLOWCAST_PROGRAM":                                   hollowcast.Agent(filepath.Join(t.TempDir(), "missing")),
	} {
		_, err := hollowcast.Open(t.Context(), url, agent, option)
		contains(t, err, expected)
	}

	ctx, cancel := context.WithCancel(t.Context())
	_, err := hollowcast.Open(ctx, url+"-typo", agent, hollowcast.OnFailure(func(error) { cancel() }))
	equal(t, errors.Is(err, context.Canceled) && errors.Is(err, hollowcast.ErrNotFound), true)
}

func TestAPinSurvivesTheAgent(t *testing.T) {
	dataset := movies(t).Publish("Movie", "id", stalker)
	agent, kill := killable(t)
	changes := make(chan string, 10)
	consumer := dataset.Open(agent, hollowcast.OnChange(func(old, next *hollowcast.State) {
		changes <- fmt.Sprint(old != nil, next.Version())
		panic("this has no effect")
	}))
	equal(t, consumer.Pin(t.Context(), 1), nil)
	equal(t, errors.Is(consumer.Pin(t.Context(), 9), hollowcast.ErrNotFound), true)
	kill()
	until(t, "a new agent", func() bool { return consumer.Refresh(t.Context()) == nil })
	equal(t, consumer.State().Version(), 1)
	equal(t, consumer.Unpin(t.Context()), nil)
	equal(t, consumer.Close(), nil)
	equal(t, consumer.Refresh(t.Context()), hollowcast.ErrClosed)
	equal(t, len(changes), 3)
	equal(t, fmt.Sprint(<-changes, ", ", <-changes, ", ", <-changes), "false 2, true 1, true 2")
}

func TestAnAgentOnASocketMayStartLater(t *testing.T) {
	url, folder := movies(t).URL, t.TempDir()
	t.Setenv("HOLLOWCAST_AGENT", filepath.Join(folder, "agent.sock"))
	agent := exec.Command(os.Getenv("HOLLOWCAST_PROGRAM"), "agent", url, "--state-dir", folder)
	start := sync.OnceFunc(func() { _ = agent.Start() })
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	consumer, err := hollowcast.Open(ctx, url, hollowcast.OnFailure(func(error) { start() }))
	_, _ = agent.Process.Kill(), agent.Wait()
	equal(t, err, nil)
	defer func() { _ = consumer.Close() }()
	until(t, "a failure", func() bool { return errors.Is(consumer.Status().Err, hollowcast.ErrUnavailable) })
	equal(t, title(consumer.State(), 2), "Stalker")
}

// In each version, all records have the same title. HOLLOWCAST_SOAK sets a duration instead of eight versions.
func TestReadersSeeWholeVersionsWhileAgentsAreKilled(t *testing.T) {
	const count = 200
	dataset := hollowcasttest.New(t)
	publish := func(version uint64) {
		var records []any
		for id := range count {
			records = append(records, movie{int64(id), fmt.Sprint("version ", version), nil})
		}
		dataset.Publish("Movie", "id", records...)
	}
	publish(1)
	agent, kill := killable(t)
	consumer := dataset.Open(agent, hollowcast.HashIndex("by_title", "Movie", "title"), hollowcast.OnFailure(func(error) {}))
	first, _ := consumer.State().Table("Movie").Get(7)

	ctx, stop := context.WithCancel(t.Context())
	var readers sync.WaitGroup
	var rounds atomic.Int64
	defer readers.Wait()
	defer stop()
	for range 2 {
		readers.Add(1)
		go func() {
			defer readers.Done()
			for ; ctx.Err() == nil && !t.Failed(); time.Sleep(time.Millisecond) {
				state := consumer.State()
				expected := fmt.Sprint("version ", state.Version())
				records := slices.Collect(state.Index("by_title").Find(expected))
				if title(state, count-1) != expected || len(records) != count || records[0].Field("title").Text() != expected {
					t.Errorf("%s has %d records, and the title %q", expected, len(records), title(state, count-1))
				}
				rounds.Add(1)
			}
		}()
	}
	soak, _ := time.ParseDuration(os.Getenv("HOLLOWCAST_SOAK"))
	kills, mapped := 0, consumer.Status().MappedBytes
	for version, begun := uint64(2), time.Now(); version <= 8 || time.Since(begun) < soak; version++ {
		if version%100 == 4 || version%100 == 6 {
			kill()
			kills++
		}
		publish(version)
		until(t, "the new version", func() bool { return consumer.Refresh(ctx) == nil })
		equal(t, consumer.State().Version(), version)
		mapped = max(mapped, consumer.Status().MappedBytes)
		runtime.GC()
	}
	t.Logf("%d lookups, %d versions, %d kills, at most %d bytes mapped", 2*rounds.Load(), consumer.State().Version(), kills, mapped)
	equal(t, consumer.Close(), nil)
	// The first version and the current one have less than 30 KB each.
	until(t, "old files being unmapped", func() bool {
		runtime.GC()
		return consumer.Status().MappedBytes < 80_000
	})
	equal(t, first.Field("title").Text(), "version 1")
}

// libraryUUID is like the UUIDs of other modules.
type libraryUUID [16]byte

func (u libraryUUID) MarshalText() ([]byte, error) { return hollowcast.UUID(u).MarshalText() }
func (u *libraryUUID) UnmarshalText(text []byte) error {
	return (*hollowcast.UUID)(u).UnmarshalText(text)
}

func TestKeysStayOnTheStack(t *testing.T) {
	id := libraryUUID{7}
	table := hollowcasttest.New(t).Publish("Shop", "id", map[string]any{"id": id}).Open().State().Table("Shop")
	equal(t, hollowcast.Allocations(func() {
		_, ok := table.Get(id)
		_, other := table.Get(string(id[:9]))
		equal(t, ok && !other, true)
	}), 0)
}
