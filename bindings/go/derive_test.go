package hollowcast_test

import (
	"errors"
	"fmt"
	"maps"
	"strings"
	"sync/atomic"
	"testing"

	"hollowcast"
)

// route is the versions that a consumer has shown.
type route string

var deriveRoute = hollowcast.Derive(func(previous route, old, next *hollowcast.State) (route, error) {
	if old != nil && !strings.HasSuffix(string(previous), fmt.Sprint(old.Version())) || old == nil && previous != "" {
		return "", errors.New("the value is not that of the old state")
	}
	return previous + route(fmt.Sprint(next.Version())), nil
})

func derived[T any](t *testing.T, state *hollowcast.State) T {
	t.Helper()
	value, err := hollowcast.Derived[T](state)
	equal(t, err, nil)
	return value
}

func TestDeriveRunsForEachSwitch(t *testing.T) {
	h := oneItem(t)
	agent, kill := killable(t)
	var told atomic.Value
	options := []hollowcast.Option{
		agent, deriveRoute, hollowcast.OnFailure(func(error) {}),
		hollowcast.Derive(func(_ int, _, next *hollowcast.State) (int, error) {
			earlier, err := hollowcast.Derived[route](next)
			return len(earlier), err
		}),
		hollowcast.Accept(func(_, next *hollowcast.State) error {
			if _, err := hollowcast.Derived[route](next); err == nil {
				return errors.New("Derive ran before Accept")
			}
			return nil
		}),
		hollowcast.OnChange(func(_, next *hollowcast.State) {
			value, _ := hollowcast.Derived[route](next)
			told.Store(value)
		}),
	}
	consumer := h.open(options...)
	first := consumer.State()
	h.publish(`{"id":2}`)
	equal(t, derived[route](t, refreshed(t, consumer)), "12")
	equal(t, consumer.Pin(t.Context(), 1), nil)
	equal(t, consumer.Unpin(t.Context()), nil)
	shown := consumer.State()
	equal(t, derived[route](t, shown), "1212")
	equal(t, derived[int](t, shown), 4)
	equal(t, told.Load(), any(route("1212")))
	equal(t, derived[route](t, first)+derived[route](t, nil), "1")

	kill()
	until(t, "the view of a new agent", func() bool { return consumer.State() != shown })
	equal(t, derived[route](t, consumer.State()), "1212")
	equal(t, consumer.Close(), nil)
	equal(t, derived[route](t, h.open(options...).State()), "2")
}

func TestAFailureOfDeriveRefusesTheVersionUntilItIsTriedAgain(t *testing.T) {
	h := oneItem(t)
	var failure atomic.Value
	failure.Store("")
	failing := hollowcast.Derive(func(_ fmt.Stringer, _, _ *hollowcast.State) (fmt.Stringer, error) {
		if failure.Load() == "panic" {
			panic("out of ink")
		} else if failure.Load() == "error" {
			return nil, errors.New("out of paper")
		}
		return nil, nil
	})
	consumer := h.open(deriveRoute, failing, hollowcast.OnFailure(func(error) {}))
	equal(t, derived[fmt.Stringer](t, consumer.State()), nil)
	for id, step := range [][2]string{{"error", "failed: out of paper"}, {"panic", "panicked: out of ink"}} {
		failure.Store(step[0])
		h.publish(fmt.Sprintf(`{"id":%d}`, id+2))
		contains(t, consumer.Refresh(t.Context()), "deriving fmt.Stringer "+step[1])
	}
	failure.Store("")
	equal(t, derived[route](t, refreshed(t, consumer)), "13")

	failure.Store("error")
	contains(t, consumer.Pin(t.Context(), 1), "out of paper")
	equal(t, derived[route](t, consumer.State()), "13")
	_, err := hollowcast.Open(t.Context(), oneItem(t).url, failing, hollowcast.StateDirectory(t.TempDir()))
	contains(t, err, "out of paper")

	_, err = hollowcast.Derived[*route](consumer.State())
	equal(t, errors.Is(err, hollowcast.ErrInvalid), true)
	_, err = hollowcast.Open(t.Context(), h.url, deriveRoute, deriveRoute)
	contains(t, err, "two options Derive compute a hollowcast_test.route")
}

// The cache has the name of each pack's maintainer, and only reads the packs that are listed as changed.
func TestADerivedCacheStaysEqualToAScan(t *testing.T) {
	t.Parallel()
	update := func(previous map[string]string, old, next *hollowcast.State) (map[string]string, error) {
		changes, err := next.DeepChangesSince(old, "Pack")
		if err != nil {
			return nil, err
		}
		names := map[string]string{}
		maps.Copy(names, previous)
		for change := range changes {
			source, _ := next.Follow(change.New.Field("source"))
			maintainer, _ := next.Follow(source.Field("maintainer"))
			if names[change.Key[0].(string)] = maintainer.Field("name").Text(); change.Kind == hollowcast.Removed {
				delete(names, change.Key[0].(string))
			}
		}
		return names, nil
	}
	options := []hollowcast.Option{hollowcast.TrackReferences("Pack", "Pack.depends"), hollowcast.Derive(update)}
	throughHistory(t, options, func(_, next versioned) {
		expected := map[string]string{}
		for id, pack := range next.packs {
			expected[id] = strings.Join(names(next.maintainers(pack)), "")
		}
		equal(t, maps.Equal(derived[map[string]string](t, next.State), expected), true)
	})
}
