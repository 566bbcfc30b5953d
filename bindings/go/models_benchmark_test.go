package hollowcast_test

import (
	"fmt"
	"iter"
	"math/rand"
	"slices"
	"testing"

	"hollowcast"
	"hollowcast/hollowcasttest"
	"hollowcast/producer"
)

// The sizes and the numbers of matches are those of benches/rivals/models, which measures the same calls in Java.
const (
	debianMaintainers, debianSources, debianPackages = 2_532, 113_173, 208_699
	// The first maintainer has so many sources and packages.
	maintainedSources, maintainedPackages = 350, 645
	withCommonTag, withBothTags, withWord = 21_783, 201, 99
)

type debianMaintainer struct {
	Email string `hollowcast:"key"`
	Name  string
}

type debianSourceKey struct{ Name, Version string }

type debianSource struct {
	Name, Version string `hollowcast:"key"`
	Maintainer    string `hollowcast:"references=DebianMaintainer"`
}

type debianPackage struct {
	ID      int64 `hollowcast:"key"`
	Size    int64
	Summary string
	Source  debianSourceKey `hollowcast:"references=DebianSource"`
	Tags    []string
}

// ownerOf gives the first records to the first owners, and the other records to the other owners.
func ownerOf(record, firstRecords, firstOwners, owners int) int {
	if record < firstRecords {
		return record % firstOwners
	}
	return firstOwners + record%(owners-firstOwners)
}

func debian() (maintainers []debianMaintainer, sources []debianSource, packages []debianPackage) {
	random := rand.New(rand.NewSource(1))
	for at := range debianMaintainers {
		maintainers = append(maintainers,
			debianMaintainer{fmt.Sprintf("maintainer-%d@example.org", at), fmt.Sprint("Maintainer ", at)})
	}
	for at := range debianSources {
		email := maintainers[ownerOf(at, maintainedSources, 1, debianMaintainers)].Email
		sources = append(sources, debianSource{fmt.Sprint("source-", at), fmt.Sprintf("%d.%d-1", at%7, at%31), email})
	}
	for at, id := range random.Perm(debianPackages) {
		source := sources[ownerOf(at, maintainedPackages, maintainedSources, debianSources)]
		one := debianPackage{ID: int64(id), Size: random.Int63n(1 << 20)}
		one.Source = debianSourceKey{source.Name, source.Version}
		for range 6 {
			one.Summary += fmt.Sprint(" w", random.Intn(20_000))
		}
		for range random.Intn(3) {
			one.Tags = append(one.Tags, fmt.Sprint("tag::", random.Intn(600)))
		}
		// The rare tag is on twice as many packages as have both tags.
		if id < withCommonTag {
			one.Tags = append(one.Tags, "role::program")
		}
		if id >= withCommonTag-withBothTags && id < withCommonTag+withBothTags {
			one.Tags = append(one.Tags, "game::board")
		}
		if id < withWord {
			one.Summary += " chess"
		}
		packages = append(packages, one)
	}
	return maintainers, sources, packages
}

// measureAnswer measures a call, and fails if that has another answer.
func measureAnswer(b *testing.B, name string, expected int, call func() int) {
	measure(b, name, func(int) {
		if answer := call(); answer != expected {
			panic(fmt.Sprintf("%s: the answer is %d, not %d", name, answer, expected))
		}
	})
}

func countOf[T any](all iter.Seq[T]) (count int) {
	for range all {
		count++
	}
	return count
}

// countUpTo counts the records of a search, up to a limit.
func countUpTo(search hollowcast.Search[hollowcast.Record], limit int) (count int) {
	for _, err := range search.All() {
		if err != nil || count == limit {
			break
		}
		count++
	}
	return count
}

// Run it with: go test -run - -bench Models
func BenchmarkModels(b *testing.B) {
	const name, page, deltas = "DebianPackage", 20, 5
	maintainers, sources, packages := debian()
	dataset := hollowcasttest.New(b).Produce(producer.All(maintainers), producer.All(sources), producer.All(packages))
	consumer := dataset.Open(hollowcast.HashIndex("maintainer", name, "Source.Maintainer.Name"),
		hollowcast.HashIndex("tag", name, "Tags"), hollowcast.SortedIndex("text", name, "Summary:words"),
		hollowcast.SortedIndex("size", name, "Size", "ID"), hollowcast.TrackReferences(name))
	search := func() hollowcast.Search[hollowcast.Record] { return consumer.State().Search(name) }
	maintained := func() iter.Seq[hollowcast.Record] { return consumer.State().Index("maintainer").Find("Maintainer 0") }
	size, allSizes := hollowcast.NewField("Size"), 0
	for _, one := range packages[:maintainedPackages] {
		allSizes += int(one.Size)
	}
	measureAnswer(b, "path", maintainedPackages, func() int { return countOf(maintained()) })
	measureAnswer(b, "path-and-field", allSizes, func() (sum int) {
		for record := range maintained() {
			sum += int(size.Of(record).Int())
		}
		return sum
	})
	bothTags := func() hollowcast.Search[hollowcast.Record] {
		return search().Equal("tag", "role::program").Equal("tag", "game::board")
	}
	measureAnswer(b, "two-tags", withBothTags, func() int { return countUpTo(bothTags(), debianPackages) })
	measureAnswer(b, "first-page", page, func() int { return countUpTo(bothTags().OrderBy("size"), page) })
	measureAnswer(b, "word", withWord, func() int { return countUpTo(search().Words("text", "chess"), debianPackages) })
	count := func() int {
		count, _ := search().Equal("tag", "role::program").Count()
		return count
	}
	measureAnswer(b, "count", withCommonTag, count)
	for changed := range slices.Chunk(packages[debianPackages-deltas*withBothTags:], withBothTags) {
		for at := range changed {
			changed[at].Size++
		}
		dataset.Produce(producer.Upsert(changed))
	}
	measureAnswer(b, "count-after-deltas", withCommonTag, count)
	old := consumer.State()
	dataset.Produce(producer.Upsert([]debianMaintainer{{maintainers[0].Email, "Another name"}}))
	measureAnswer(b, "deep-changes", maintainedPackages, func() int {
		changes, _ := consumer.State().DeepChangesSince(old, name)
		return countOf(changes)
	})
}
