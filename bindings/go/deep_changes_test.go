package hollowcast_test

import (
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"hollowcast"
	"hollowcast/hollowcasttest"
)

// deepChanges lists the deep changes of a type, sorted.
func deepChanges(t *testing.T, old, next *hollowcast.State, typeName string) (found []string) {
	t.Helper()
	changes, err := next.DeepChangesSince(old, typeName)
	equal(t, err, nil)
	for change := range changes {
		if change.Key != nil {
			before, _ := old.Table(typeName).Get(change.Key...)
			after, _ := next.Table(typeName).Get(change.Key...)
			equal(t, change.Old == before && change.New == after, true)
		}
		found = append(found, fmt.Sprint(change.Kind, change.Key))
	}
	// The iterator must stop when it is told to.
	for _, wanted := range []int{1, len(found)} {
		for range changes {
			if wanted--; wanted == 0 {
				break
			}
		}
	}
	slices.Sort(found)
	return found
}

// record returns the record of a key of any type, or nil, and the keys that it refers to.
func (c catalogue) record(key any) (record any, targets []any) {
	ok := false
	switch key := key.(type) {
	case int32:
		if record, ok = c.people[key]; c.people[key].Boss != nil {
			targets = append(targets, *c.people[key].Boss)
		}
	case sourceKey:
		if record, ok = c.sources[key]; c.sources[key].Maintainer != nil {
			targets = append(targets, *c.sources[key].Maintainer)
		}
		for _, uploader := range c.sources[key].Uploaders {
			targets = append(targets, uploader)
		}
	case string:
		if record, ok = c.packs[key]; c.packs[key].Source != nil {
			targets = append(targets, *c.packs[key].Source)
		}
		for _, id := range c.packs[key].Depends {
			targets = append(targets, id)
		}
	}
	if !ok {
		return nil, nil
	}
	return record, targets
}

// scanDeepChanges follows the references of each pack forwards, until it meets a record that differs.
func scanDeepChanges(old, next catalogue, isExcluded func(from, to any) bool) (expected []string) {
	differing := map[any]bool{}
	differs := func(key any) bool {
		if _, isKnown := differing[key]; !isKnown {
			before, _ := old.record(key)
			after, _ := next.record(key)
			differing[key] = !reflect.DeepEqual(before, after)
		}
		return differing[key]
	}
	var leadsToChange func(key any, visited map[any]bool) bool
	leadsToChange = func(key any, visited map[any]bool) bool {
		visited[key] = true
		_, targets := next.record(key)
		return differs(key) || slices.ContainsFunc(targets, func(target any) bool {
			return !visited[target] && !isExcluded(key, target) && leadsToChange(target, visited)
		})
	}
	for id := range old.packs {
		if _, ok := next.packs[id]; !ok {
			expected = append(expected, "removed["+id+"]")
		}
	}
	for id := range next.packs {
		if _, ok := old.packs[id]; !ok {
			expected = append(expected, "added["+id+"]")
		} else if leadsToChange(id, map[any]bool{}) {
			expected = append(expected, "changed["+id+"]")
		}
	}
	slices.Sort(expected)
	return expected
}

func TestDeepChangesAreThoseOfAScan(t *testing.T) {
	for name, excluded := range map[string][]string{"all": nil, "without cycles": {"Pack.depends", "Person.boss"}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			isExcluded := func(from, to any) bool {
				return excluded != nil && reflect.TypeOf(from) == reflect.TypeOf(to)
			}
			options := []hollowcast.Option{hollowcast.TrackReferences("Pack", excluded...)}
			throughHistory(t, options, func(old, next versioned) {
				expected := scanDeepChanges(old.catalogue, next.catalogue, isExcluded)
				sameList(t, fmt.Sprint(next.Version()), deepChanges(t, old.State, next.State, "Pack"), expected)
				equal(t, len(deepChanges(t, next.State, next.State, "Pack")), 0)
			})
		})
	}
}

// brandedShop has the brands 1 and 2. The products A and B hold their keys, and C that of the absent brand 3.
func brandedShop(t *testing.T) *hollowcasttest.Dataset {
	return withBrands(hollowcasttest.New(t), "Acme", "Bolt").Publish("Product", "id",
		object{"id": "A", "brand": 1}, object{"id": "B", "brand": 2}, object{"id": "C", "brand": 3}, object{"id": "D"})
}

func withBrands(dataset *hollowcasttest.Dataset, names ...string) *hollowcasttest.Dataset {
	var brands []any
	for at, name := range names {
		brands = append(brands, object{"id": at + 1, "name": name})
	}
	return dataset.Publish("Brand", "id", brands...)
}

func TestTrackingAdaptsToEachSchema(t *testing.T) {
	dataset := brandedShop(t)
	consumer, untracked := dataset.Open(hollowcast.TrackReferences("Product")), dataset.Open()
	old := consumer.State()
	step := func(expected string) {
		t.Helper()
		equal(t, strings.Join(deepChanges(t, old, consumer.State(), "Product"), " "), expected)
		old = consumer.State()
	}
	withBrands(dataset, "Acme", "Bolt AB")
	step("")
	beforeTheReference := untracked.State()
	dataset.Reference("Product", "brand", "Brand")
	step("changed[A] changed[B] changed[C] changed[D]")
	withTheReference := untracked.State()
	withBrands(dataset, "Acme", "Bolt", "Cord")
	step("changed[B] changed[C]")
	old = withTheReference
	step("changed[B] changed[C]")
	old = beforeTheReference
	step("changed[A] changed[B] changed[C] changed[D]")
	dataset.Publish("Brand", "id", object{"id": 1, "name": "Acme", "city": "Oslo"}, object{"id": 2, "name": "Bolt"})
	step("changed[A] changed[C]")

	for _, state := range []*hollowcast.State{untracked.State(), nil} {
		_, err := state.DeepChangesSince(old, "Product")
		equal(t, errors.Is(err, hollowcast.ErrInvalid), true)
		contains(t, err, `pass TrackReferences("Product") to Open`)
	}
}

func TestDeepChangesOfATypeWithoutAKeyAndWithAnUnloadedTarget(t *testing.T) {
	dataset := brandedShop(t).Reference("Product", "brand", "Brand").
		Publish("Sale", "", object{"product": "A"}, object{"product": "B"}).Reference("Sale", "product", "Product")
	whole := dataset.Open(hollowcast.TrackReferences("Sale"))
	withoutBrands := dataset.Open(hollowcast.TrackReferences("Sale"), hollowcast.Types("Sale", "Product"))
	expected := map[*hollowcast.Consumer]string{whole: "[added[] changed[]]", withoutBrands: "[added[]]"}
	old := map[*hollowcast.Consumer]*hollowcast.State{whole: whole.State(), withoutBrands: withoutBrands.State()}
	withBrands(dataset, "Acme", "Bolt AB", "Cord").
		Publish("Sale", "", object{"product": "A"}, object{"product": "B"}, object{"product": "C"})
	for consumer := range maps.Keys(expected) {
		equal(t, fmt.Sprint(deepChanges(t, old[consumer], consumer.State(), "Sale")), expected[consumer])
	}
}

func TestDeclarationsThatCannotWorkFailTheStart(t *testing.T) {
	h := newHistory(t)
	h.run("publish", "Brand="+h.file("brands.csv", "id,name\n1,Acme\n"),
		"Product="+h.file("products.csv", "id,brand\nA,1\n"),
		"--key=Brand=id", "--key=Product=id", "--reference=Product.brand=Brand", "--parts=2")
	path, tracked := hollowcast.HashIndex("x", "Product", "brand.name"), hollowcast.TrackReferences("Product")
	for name, options := range map[string][]hollowcast.Option{
		"Prodcut":       {hollowcast.TrackReferences("Prodcut")},
		"Product.brnad": {hollowcast.TrackReferences("Product", "Product.brnad")},
		"nmae":          {hollowcast.HashIndex("x", "Product", "brand.nmae")},
		"mixed":         {hollowcast.HashIndex("mixed", "Product", "brand.name", "id")},
		"single":        {hollowcast.UniqueIndex("single", "Product", "brand.name")},
		"numbers":       {hollowcast.HashIndex("numbers", "Brand", "id:words")},
		"Brand":         {path, hollowcast.Types("Product")},
		"partition":     {path, hollowcast.Part(0, 2, "Brand")},
		"part":          {tracked, hollowcast.Part(0, 2, "Brand")},
	} {
		_, err := hollowcast.Open(t.Context(), h.url, append(options, hollowcast.StateDirectory(t.TempDir()))...)
		contains(t, err, name)
	}
	found := 0
	for part := range 2 {
		state := h.open(path, tracked, hollowcast.Part(part, 2, "Product")).State()
		count, err := state.Search("Product").Equal("x", "Acme").Count()
		equal(t, err, nil)
		found += count
	}
	equal(t, found, 1)
}
