package hollowcast_test

import (
	"fmt"
	"maps"
	"math/rand"
	"slices"
	"strings"
	"testing"

	"hollowcast"
	"hollowcast/hollowcasttest"
	"hollowcast/producer"
)

type person struct {
	ID   int32   `json:"id" hollowcast:"key"`
	Name *string `json:"name"`
	Boss *int32  `json:"boss" hollowcast:"references=Person"`
}

type sourceKey struct {
	Name    string `json:"name"`
	Version int64  `json:"version"`
}

type source struct {
	Name       string  `json:"name" hollowcast:"key"`
	Version    int64   `json:"version" hollowcast:"key"`
	Maintainer *int32  `json:"maintainer" hollowcast:"references=Person"`
	Uploaders  []int32 `json:"uploaders" hollowcast:"references=Person"`
}

type pack struct {
	ID      string     `json:"id" hollowcast:"key"`
	Source  *sourceKey `json:"source" hollowcast:"references=Source"`
	Depends []string   `json:"depends" hollowcast:"references=Pack"`
	Tags    []string   `json:"tags"`
	Summary string     `json:"summary"`
	Size    *int64     `json:"size"`
	Serial  int64      `json:"serial"`
}

// catalogue is one version in plain maps, from which the tests take what they expect.
type catalogue struct {
	people  map[int32]person
	sources map[sourceKey]source
	packs   map[string]pack
}

// A fifth of the keys has no record, so some references dangle.
const personKeys, sourceKeys, packKeys = 25, 150, 2000

var (
	personNames = []string{"Ada", "Adam", "Bo", "Lin", "Linus", "Zoë"}
	packTags    = []string{"game", "gtk", "lib", "net", "program"}
	packWords   = []string{"Chess", "chessboard", "ENGINE", "english", "größe", "Ölbild", "x11"}
)

// cataloguer publishes random versions of a catalogue.
type cataloguer struct {
	*rand.Rand
	dataset *hollowcasttest.Dataset
	newest  catalogue
}

func newCataloguer(t testing.TB) *cataloguer {
	c := &cataloguer{Rand: rand.New(rand.NewSource(1)), dataset: hollowcasttest.New(t)}
	c.newest = catalogue{map[int32]person{}, map[sourceKey]source{}, map[string]pack{}}
	c.change(2*personKeys, 2*sourceKeys, 2*packKeys)
	return c
}

func oneOf[T any](c *cataloguer, all []T) T { return all[c.Intn(len(all))] }

func mostly[T any](c *cataloguer, value T) *T {
	if c.Intn(6) == 0 {
		return nil
	}
	return &value
}

func upTo[T any](c *cataloguer, most int, next func() T) (all []T) {
	for range c.Intn(most + 1) {
		all = append(all, next())
	}
	return all
}

func (c *cataloguer) personKey() int32 { return c.Int31n(personKeys) - 3 }
func (c *cataloguer) packKey() string  { return fmt.Sprint("p", c.Intn(packKeys)) }
func (c *cataloguer) sourceKey() sourceKey {
	return sourceKey{fmt.Sprint("s", c.Intn(sourceKeys/2)), c.Int63n(2)}
}

// changed returns a copy of some records in which several are written or removed.
func changed[K comparable, R any](c *cataloguer, old map[K]R, count int, key func() K, record func(K) R) map[K]R {
	next := maps.Clone(old)
	for range count {
		if key := key(); c.Intn(5) == 0 {
			delete(next, key)
		} else {
			next[key] = record(key)
		}
	}
	return next
}

// change publishes a version with about so many changes.
func (c *cataloguer) change(people, sources, packs int) {
	c.newest.people = changed(c, c.newest.people, people, c.personKey, func(id int32) person {
		return person{id, mostly(c, oneOf(c, personNames)), mostly(c, c.personKey())}
	})
	c.newest.sources = changed(c, c.newest.sources, sources, c.sourceKey, func(key sourceKey) source {
		return source{key.Name, key.Version, mostly(c, c.personKey()), upTo(c, 2, c.personKey)}
	})
	c.newest.packs = changed(c, c.newest.packs, packs, c.packKey, func(id string) pack {
		words := upTo(c, 4, func() string { return oneOf(c, packWords) })
		return pack{
			id, mostly(c, c.sourceKey()), upTo(c, 2, c.packKey),
			upTo(c, 6, func() string { return oneOf(c, packTags) }),
			strings.Join(words, oneOf(c, []string{" ", ", ", "_", "\u00a0", "\u2014", "\u3002"})),
			mostly(c, c.Int63n(300)-20), c.Int63n(10 * packKeys),
		}
	})
	c.dataset.Produce(producer.AllSeq(maps.Values(c.newest.people)), producer.AllSeq(maps.Values(c.newest.sources)),
		producer.AllSeq(maps.Values(c.newest.packs)), producer.Arguments("--snapshot-every=256"))
}

// referenced returns the records that some references lead to.
func referenced[K comparable, R any](records map[K]R, keys ...*K) (found []R) {
	for _, key := range keys {
		if key != nil {
			if record, ok := records[*key]; ok {
				found = append(found, record)
			}
		}
	}
	return found
}

func pointers[T any](values []T) (all []*T) {
	for at := range values {
		all = append(all, &values[at])
	}
	return all
}

// scan returns the sorted keys of the packs that pass a test.
func (c catalogue) scan(test func(pack) bool) (ids []string) {
	for id, pack := range c.packs {
		if test(pack) {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

func sameList[T comparable](t *testing.T, what string, found, expected []T) {
	t.Helper()
	if !slices.Equal(found, expected) {
		t.Fatalf("%s: found %d, expected %d:\n%.600s\n%.600s", what, len(found), len(expected),
			fmt.Sprint(found), fmt.Sprint(expected))
	}
}

// throughHistory calls check for states after deltas, a compaction, pins and a restart. It also gets an earlier state.
func throughHistory(t *testing.T, options []hollowcast.Option, check func(old, next versioned)) {
	c := newCataloguer(t)
	consumer := c.dataset.Open(options...)
	history := []versioned{{consumer.State(), c.newest}}
	check(versioned{}, history[0])
	step := func(state *hollowcast.State, expected catalogue) {
		history = append(history, versioned{state, expected})
		check(history[len(history)-2], history[len(history)-1])
	}
	for _, counts := range [][3]int{{1, 0, 0}, {0, 3, 0}, {0, 0, 5}, {3, 20, 400}, {1, 1, 30}} {
		c.change(counts[0], counts[1], counts[2])
		step(consumer.State(), c.newest)
	}
	for _, pinned := range []versioned{history[2], history[0], history[4]} {
		equal(t, consumer.Pin(t.Context(), pinned.Version()), nil)
		step(consumer.State(), pinned.catalogue)
	}
	equal(t, consumer.Unpin(t.Context()), nil)
	step(consumer.State(), c.newest)
	c.compact(t, consumer)
	step(consumer.State(), c.newest)
	check(history[len(history)-1], history[1])
	equal(t, consumer.Close(), nil)
	c.change(1, 1, 1)
	step(c.dataset.Open(options...).State(), c.newest)
}

// versioned is a state with the records that were published as it.
type versioned struct {
	*hollowcast.State
	catalogue
}

// compact publishes a delta that is much larger than the packed rows, and waits until the agent has rewritten them.
func (c *cataloguer) compact(t *testing.T, consumer *hollowcast.Consumer) {
	shard := func() string { return hollowcast.FirstShard(consumer.State().Table("Pack")) }
	before, large := shard(), pack{ID: "large", Summary: strings.Repeat(" ", 3<<20)}
	c.newest.packs = maps.Clone(c.newest.packs)
	c.newest.packs[large.ID] = large
	c.dataset.Produce(producer.Upsert([]pack{large}), producer.Arguments("--snapshot-every=256"))
	until(t, "a compaction", func() bool { return shard() != before })
	delete(c.newest.packs, large.ID)
	c.change(0, 0, 0)
}
