package hollowcast_test

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"math"
	"math/rand"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"hollowcast"
	"hollowcast/hollowcasttest"
)

var packIndexes = []hollowcast.Option{
	hollowcast.HashIndex("tag", "Pack", "tags"), hollowcast.HashIndex("serial", "Pack", "serial"),
	hollowcast.SortedIndex("size", "Pack", "size", "id"), hollowcast.SortedIndex("only size", "Pack", "size"),
	hollowcast.SortedIndex("tag and id", "Pack", "tags", "id"), hollowcast.SortedIndex("id", "Pack", "id"),
	hollowcast.SortedIndex("text", "Pack", "summary:words"), hollowcast.HashIndex("word", "Pack", "summary:words"),
	hollowcast.HashIndex("own struct", "Pack", "source.name"),
	hollowcast.HashIndex("maintainer", "Pack", "source.maintainer.name"),
	hollowcast.SortedIndex("uploader", "Pack", "source.uploaders.name"),
	hollowcast.HashIndex("boss", "Pack", "depends.source.maintainer.boss.boss.name"),
	hollowcast.HashIndex("needed", "Pack", "depends.summary:words"),
}

func (c catalogue) maintainers(p pack) (found []person) {
	for _, source := range referenced(c.sources, p.Source) {
		found = append(found, referenced(c.people, source.Maintainer)...)
	}
	return found
}

func (c catalogue) uploaders(p pack) (found []person) {
	for _, source := range referenced(c.sources, p.Source) {
		found = append(found, referenced(c.people, pointers(source.Uploaders)...)...)
	}
	return found
}

// names has "" for null.
func names(people []person) (found []string) {
	for _, person := range people {
		found = append(found, *cmp.Or(person.Name, new(string)))
	}
	return found
}

var letters = regexp.MustCompile(`[\pL\d]+`)

func (p pack) words() []string { return letters.FindAllString(strings.ToLower(p.Summary), -1) }

// size puts null first.
func (p pack) size() int64 {
	if p.Size == nil {
		return math.MinInt64
	}
	return *p.Size
}

func hasPrefix(texts []string, prefix string) bool {
	return slices.ContainsFunc(texts, func(text string) bool { return strings.HasPrefix(text, prefix) })
}

type packID struct{ ID string }

type packSearch = hollowcast.Search[packID]

// condition is a term, and the same question for a scan.
type condition struct {
	add  func(packSearch) packSearch
	test func(pack) bool
}

func (c catalogue) conditions() []condition {
	serials := []int64{-1}
	for _, id := range c.scan(func(p pack) bool { return strings.HasSuffix(p.ID, "1") }) {
		serials = append(serials, c.packs[id].Serial)
	}
	is := func(index string, value any, test func(pack) bool) condition {
		return condition{func(s packSearch) packSearch { return s.Equal(index, value) }, test}
	}
	anyOf := func(index string, keys any, test func(pack) bool) condition {
		return condition{func(s packSearch) packSearch { return s.AnyOf(index, keys) }, test}
	}
	words := func(index, text string, test func(pack) bool) condition {
		return condition{func(s packSearch) packSearch { return s.Words(index, text) }, test}
	}
	between := func(index string, from, to []any, test func(pack) bool) condition {
		return condition{func(s packSearch) packSearch { return s.Range(index, from, to) }, test}
	}
	prefix := func(index, text string, test func(pack) bool) condition {
		return condition{func(s packSearch) packSearch { return s.StartingWith(index, text) }, test}
	}
	return []condition{
		is("tag", "game", func(p pack) bool { return slices.Contains(p.Tags, "game") }),
		is("tag", "lib", func(p pack) bool { return slices.Contains(p.Tags, "lib") }),
		is("tag", nil, func(p pack) bool { return len(p.Tags) == 0 }),
		is("tag", "absent", func(pack) bool { return false }),
		is("serial", serials[1], func(p pack) bool { return p.Serial == serials[1] }),
		is("size", nil, func(p pack) bool { return p.Size == nil }),
		is("only size", "7", func(p pack) bool { return p.size() == 7 }),
		is("own struct", "s7", func(p pack) bool { return p.Source != nil && p.Source.Name == "s7" }),
		is("maintainer", "Ada", func(p pack) bool { return slices.Contains(names(c.maintainers(p)), "Ada") }),
		is("maintainer", nil, func(p pack) bool { return slices.Contains(names(c.maintainers(p)), "") }),
		is("boss", "Lin", func(p pack) bool {
			return slices.ContainsFunc(referenced(c.packs, pointers(p.Depends)...), func(needed pack) bool {
				people := c.maintainers(needed)
				for step := 0; step < 2 && people != nil; step++ {
					people = referenced(c.people, people[0].Boss)
				}
				return slices.Contains(names(people), "Lin")
			})
		}),
		anyOf("serial", serials, func(p pack) bool { return slices.Contains(serials, p.Serial) }),
		anyOf("serial", []string{}, func(pack) bool { return false }),
		anyOf("tag", []string{"net", "gtk", "net"}, func(p pack) bool {
			return hasPrefix(p.Tags, "n") || hasPrefix(p.Tags, "gt")
		}),
		anyOf("size", []any{[]any{9, "p1"}, 40, 9, "abc", -3}, func(p pack) bool {
			return slices.Contains([]int64{9, 40, -3}, p.size())
		}),
		anyOf("uploader", []string{"Zoë", "Bo"}, func(p pack) bool {
			return hasPrefix(names(c.uploaders(p)), "Z") || hasPrefix(names(c.uploaders(p)), "B")
		}),
		prefix("uploader", "Ad", func(p pack) bool { return hasPrefix(names(c.uploaders(p)), "Ad") }),
		prefix("tag and id", "g", func(p pack) bool { return hasPrefix(p.Tags, "g") }),
		prefix("id", "p", func(p pack) bool { return p.ID[0] == 'p' }),
		prefix("id", "p12", func(p pack) bool { return strings.HasPrefix(p.ID, "p12") }),
		between("size", []any{-5}, []any{99.5}, func(p pack) bool { return -5 <= p.size() && p.size() < 100 }),
		between("only size", nil, []any{250}, func(p pack) bool { return p.Size != nil && p.size() < 250 }),
		between("size", []any{9}, []any{3}, func(pack) bool { return false }),
		words("text", "CHESS, eng ", func(p pack) bool {
			return slices.Contains(p.words(), "chess") && hasPrefix(p.words(), "eng")
		}),
		words("text", "ches", func(p pack) bool { return hasPrefix(p.words(), "ches") }),
		words("text", " \u2014", func(pack) bool { return true }),
		words("word", "ÖLBILD\u3002x11", func(p pack) bool {
			return slices.Contains(p.words(), "ölbild") && slices.Contains(p.words(), "x11")
		}),
		words("word", "¿«chess»🍕", func(p pack) bool { return slices.Contains(p.words(), "chess") }),
		words("word", "ches", func(pack) bool { return false }),
		words("needed", "Größe", func(p pack) bool {
			return slices.ContainsFunc(referenced(c.packs, pointers(p.Depends)...), func(n pack) bool {
				return slices.Contains(n.words(), "größe")
			})
		}),
	}
}

// packIDs returns up to so many keys.
func packIDs(t *testing.T, search packSearch, most int) (ids []string) {
	t.Helper()
	for found, err := range search.All() {
		equal(t, err, nil)
		if ids = append(ids, found.ID); len(ids) == most {
			break
		}
	}
	return ids
}

func reversed[T any](all []T) []T {
	all = slices.Clone(all)
	slices.Reverse(all)
	return all
}

// checkSearch compares the count, the records, and pages by size in both directions.
func checkSearch(t *testing.T, what string, search packSearch, c catalogue, expected []string) {
	count, err := search.Count()
	equal(t, fmt.Sprint(what, count, err), fmt.Sprint(what, len(expected), nil))
	sameList(t, what, slices.Sorted(slices.Values(packIDs(t, search, -1))), expected)
	equal(t, len(packIDs(t, search, 2)), min(2, count))
	expected = slices.Clone(expected)
	slices.SortStableFunc(expected, func(left, right string) int {
		return cmp.Compare(c.packs[left].size(), c.packs[right].size())
	})
	ascending := search.OrderBy("size")
	for at, ordered := range []packSearch{ascending, ascending.Backward()} {
		page, found := packIDs(t, ordered, count/3+1), []string(nil)
		for ; len(page) > 0 && len(found) <= count; page = packIDs(t, ordered, count/3+1) {
			found = append(found, page...)
			last := c.packs[page[len(page)-1]]
			ordered = ordered.After(last.Size, last.ID)
		}
		sameList(t, what+" by size", found, [][]string{expected, reversed(expected)}[at])
		afterPaging, _ := ordered.Count()
		equal(t, afterPaging, count)
	}
}

func TestSearchesFindWhatAScanFinds(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewSource(2))
	throughHistory(t, packIndexes, func(_, next versioned) {
		conditions, all := next.conditions(), hollowcast.TableOf[packID](next.State, "Pack").Search()
		matches := make([][]string, len(conditions))
		for at, condition := range conditions {
			matches[at] = next.scan(condition.test)
			checkSearch(t, fmt.Sprint("condition ", at), condition.add(all), next.catalogue, matches[at])
		}
		everything := next.scan(func(pack) bool { return true })
		checkSearch(t, "no condition", all, next.catalogue, everything)
		for range 25 {
			search, expected, chosen := all, slices.Clone(everything), random.Perm(len(conditions))[:2+random.Intn(2)]
			for _, at := range chosen {
				search = conditions[at].add(search)
				expected = slices.DeleteFunc(expected, func(id string) bool {
					_, isMatch := slices.BinarySearch(matches[at], id)
					return !isMatch
				})
			}
			checkSearch(t, fmt.Sprint("conditions ", chosen), search, next.catalogue, expected)
		}
		checkOrdersWithSeveralKeys(t, all, next.catalogue)
		checkPathIndexes(t, next)
	})
}

func checkOrdersWithSeveralKeys(t *testing.T, all packSearch, c catalogue) {
	// A record comes at the first of its tags that the walk meets.
	tagged := all.StartingWith("tag and id", "g").Equal("tag", "lib").OrderBy("tag and id")
	with := func(tag, without string) []string {
		return c.scan(func(p pack) bool {
			return slices.Contains(p.Tags, "lib") && slices.Contains(p.Tags, tag) && !slices.Contains(p.Tags, without)
		})
	}
	sameList(t, "by tag", packIDs(t, tagged, -1), slices.Concat(with("game", ""), with("gtk", "game")))
	descending := reversed(slices.Concat(with("game", "gtk"), with("gtk", "")))
	sameList(t, "backward", packIDs(t, tagged.Backward(), -1), descending)
	nets := with("net", "")
	page := all.Equal("tag and id", "net").Equal("tag", "lib").OrderBy("tag and id").After("net", nets[4])
	sameList(t, "a page of one tag", packIDs(t, page, -1), nets[5:])

	byUploader := packIDs(t, all.StartingWith("uploader").OrderBy("uploader"), -1)
	var firstNames []string
	for _, id := range byUploader {
		firstNames = append(firstNames, slices.Min(names(c.uploaders(c.packs[id]))))
	}
	equal(t, slices.IsSorted(firstNames), true)
	slices.Sort(byUploader)
	sameList(t, "by uploader", byUploader, c.scan(func(p pack) bool { return c.uploaders(p) != nil }))
}

func checkPathIndexes(t *testing.T, v versioned) {
	type found = iter.Seq[hollowcast.Record]
	check := func(what string, records found, people func(pack) []person, test func(string) bool) {
		var ids []string
		for record := range records {
			ids = append(ids, record.Field("id").Text())
		}
		slices.Sort(ids)
		sameList(t, what, ids, v.scan(func(p pack) bool { return slices.ContainsFunc(names(people(p)), test) }))
	}
	maintainer, uploader := hollowcast.IndexOf[hollowcast.Record](v.Table("Pack"), "maintainer"), v.Index("uploader")
	check("Find", maintainer.Find("Lin"), v.maintainers, func(name string) bool { return name == "Lin" })
	check("sorted Find", uploader.Find("Lin"), v.uploaders, func(name string) bool { return name == "Lin" })
	check("All", uploader.All(), v.uploaders, func(string) bool { return true })
	check("Range", uploader.Backward().Range([]any{"Adam"}, []any{"Linus"}), v.uploaders,
		func(name string) bool { return "Adam" <= name && name < "Linus" })
	first, ok := uploader.Get("Bo")
	equal(t, ok, v.scan(func(p pack) bool { return slices.Contains(names(v.uploaders(p)), "Bo") }) != nil)
	equal(t, slices.Contains(names(v.uploaders(v.packs[first.Field("id").Text()])), "Bo"), ok)
}

// Few matches are sorted by the keys that the library makes of their fields, which must be those that the agent makes.
func TestSortedMatchesHaveTheOrderOfTheIndex(t *testing.T) {
	h := newHistory(t).publish(`
		{"id":1,"all":1,"text":"b","x":-1,"on":true,"at":"2026-03-04T05:06:07.5Z","sum":"9.5","box":{"w":2}}
		{"id":2,"all":1,"text":"","x":1e30,"on":false,"at":"2026-03-04T05:06:07Z","sum":"-10","box":{"w":-1}}
		{"id":3,"all":1,"text":"B\u0000","x":0,"at":"1999-01-01T00:00:00Z","ip":"::1","sum":"100","box":{}}
		{"id":4,"all":1,"ip":"9.0.0.1"}
		{"id":5,"all":1,"text":"Ä","x":-0.5,"on":true,"ip":"10.0.0.10","sum":"0.05","box":{"w":0}}`,
		"--key=id", "--column=ip=ip", "--column=sum=decimal", "--column=x=Float32")
	fields := []string{"text", "x", "on", "at", "ip", "sum", "box.w"}
	options := []hollowcast.Option{hollowcast.HashIndex("all", "Item", "all"), hollowcast.IgnoreCase("text")}
	for _, field := range fields {
		options = append(options, hollowcast.SortedIndex(field, "Item", field, "id"))
	}
	state := h.open(options...).State()
	for _, field := range fields {
		search := state.Search("Item").Equal("all", 1).OrderBy(field)
		expected := slices.Collect(state.Index(field).All())
		for at, last := range expected {
			sameList(t, field, matchesOf(t, search), expected[at:])
			search = search.After(last.Field(field), last.Field("id"))
		}
	}
}

func TestADefaultOfTheSchemaHasItsPlaceInTheOrder(t *testing.T) {
	h := newHistory(t)
	h.publish(`{"id":1,"all":true,"name":"z"}
		{"id":2,"all":true}
		{"id":3,"all":true,"name":"a"}`, h.schema(`name @1 :Text = "m"; all @2 :Bool;`))
	state := h.open(hollowcast.HashIndex("all", "Item", "all"), hollowcast.SortedIndex("name", "Item", "name")).State()
	found := matchesOf(t, state.Search("Item").Equal("all", true).OrderBy("name"))
	sameList(t, "by name", found, slices.Collect(state.Index("name").All()))
}

func matchesOf(t *testing.T, search hollowcast.Search[hollowcast.Record]) (found []hollowcast.Record) {
	t.Helper()
	for record, err := range search.All() {
		equal(t, err, nil)
		found = append(found, record)
	}
	return found
}

func TestAPathLeadsToADurationAndFindsATargetOnceItExists(t *testing.T) {
	dataset := hollowcasttest.New(t).Columns("Job", "took=duration(ms)").
		Publish("Job", "id", object{"id": 1, "took": time.Second}).
		Publish("Run", "id", object{"id": 1, "job": 1}, object{"id": 2, "job": 2}).Reference("Run", "job", "Job")
	consumer := dataset.Open(hollowcast.SortedIndex("took", "Run", "job.took"), hollowcast.OnFailure(func(error) {}))
	count := func() string { return fmt.Sprint(consumer.State().Search("Run").Equal("took", time.Second).Count()) }
	equal(t, count(), "1 <nil>")
	dataset.Publish("Job", "id", object{"id": 1, "took": time.Second}, object{"id": 2, "took": time.Second})
	equal(t, count(), "2 <nil>")
	contains(t, consumer.Pin(t.Context(), 2), "took")
	equal(t, count(), "2 <nil>")
}

func TestSearchesThatShareABeginningStayApart(t *testing.T) {
	state := movies(t).Open(hollowcast.HashIndex("genre", "Movie", "genres")).State()
	shared := state.Search("Movie").Equal("genre", "drama").Equal("genre", "drama").Equal("genre", "drama")
	space, western := shared.Equal("genre", "space"), shared.Equal("genre", "western")
	equal(t, fmt.Sprint(len(matchesOf(t, shared)), len(matchesOf(t, space)), len(matchesOf(t, western))), "2 1 0")
}

func TestAWrongSearchEndsWithAnError(t *testing.T) {
	state := brandedShop(t).Reference("Product", "brand", "Brand").Open(
		hollowcast.HashIndex("hash", "Product", "brand", "id"), hollowcast.SortedIndex("ties", "Product", "brand"),
		hollowcast.SortedIndex("whole", "Product", "brand", "id"),
		hollowcast.SortedIndex("words", "Product", "id:words"),
		hollowcast.SortedIndex("folded", "Product", "id"), hollowcast.IgnoreCase("folded"),
		hollowcast.SortedIndex("path", "Product", "brand.name"),
		hollowcast.IntervalIndex("span", "Product", "brand", "brand"),
	).State()
	all := state.Search("Product")
	for text, search := range map[string]hollowcast.Search[hollowcast.Record]{
		`"typo" is not declared`:                       all.Equal("typo", 1).Equal("ties", true).After(1),
		`"span" is not declared`:                       all.Equal("span", 1),
		`"path" is not declared for the type Brand`:    state.Search("Brand").Equal("path", "Acme"),
		"has 2 fields, but got 1 values":               all.Equal("hash", 1),
		"has 1 fields, but got 2 values":               all.AnyOf("ties", []any{[]any{1, 2}}),
		"has 2 fields, but got 3 values":               all.Range("whole", nil, []any{1, "A", 1}),
		"has 2 fields, but got 0 values":               all.OrderBy("whole").After(),
		"but got a bool":                               all.StartingWith("words", true),
		"but got a time.Time":                          all.OrderBy("whole").After(time.Time{}, "A"),
		"needs a slice of keys":                        all.AnyOf("ties", nil),
		`"hash" is asked for an order`:                 all.OrderBy("hash").Backward().After(1, "A"),
		"is asked for an order, but is not declared":   all.StartingWith("hash", 1),
		"not declared with SortedIndex":                all.Range("hash", nil, nil),
		"the bound [abc] is malformed":                 all.Range("ties", []any{"abc"}, nil),
		"the cursor [abc A] is malformed":              all.OrderBy("whole").After("abc", "A"),
		`"ties" has no words`:                          all.Words("ties", ""),
		"has words, which give no order":               all.OrderBy("words"),
		"Backward needs an order":                      all.Backward(),
		"After needs an order":                         all.After(1),
		`skip records with equal keys in the index "t`: all.OrderBy("ties").After(1),
		`skip records with equal keys in the index "f`: all.OrderBy("folded").After("A"),
		`skip records with equal keys in the index "p`: all.StartingWith("path").OrderBy("path").After("A"),
		"has no type Film":                             state.Search("Film").Equal("typo").Backward(),
	} {
		_, err := search.Count()
		contains(t, err, text)
		equal(t, errors.Is(err, hollowcast.ErrInvalid) != strings.Contains(text, "Film"), true)
		sameList(t, text, errorsOf(search), []error{err})
	}
	contains(t, errorsOf(all.OrderBy("path")), "to order by it, add a condition on it")
	for _, search := range []hollowcast.Search[hollowcast.Record]{
		all.Equal("ties", "abc"), all.Words("words", "\xff\x00"), all.StartingWith("ties", "1e999").OrderBy("ties"), {},
		(*hollowcast.State)(nil).Search("Product").Equal("ties", 1).OrderBy("whole").Backward().After(1, "A"),
	} {
		equal(t, fmt.Sprint(search.Count())+fmt.Sprint(errorsOf(search)), "0 <nil>[]")
	}
}

func errorsOf(search hollowcast.Search[hollowcast.Record]) (all []error) {
	for _, err := range search.All() {
		all = append(all, err)
	}
	return all
}
