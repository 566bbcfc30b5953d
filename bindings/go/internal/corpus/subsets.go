package main

import (
	"encoding/json"
	"fmt"
	"log"
	"maps"
	"math/rand/v2"
	"reflect"
	"regexp"
	"slices"

	"hollowcast"
)

// subsetsPerScan is limited, because Go never frees a type.
const subsetsPerScan = 60

var (
	random  = rand.New(rand.NewPCG(1, 2))
	rawJSON = reflect.TypeFor[json.RawMessage]()

	longInteger = regexp.MustCompile(`[^.\d]\d{16}`)
)

// checkSubsets decodes random records into structs with random subsets of their fields. Each struct must equal what
// encoding/json makes of the record's JSON, which corpus.py compares with `export`.
func checkSubsets(records []hollowcast.Record) {
	for range min(subsetsPerScan, 4*len(records)) {
		record := records[random.IntN(len(records))]
		text, err := json.Marshal(record)
		must(err)
		typ := randomStruct([]any{record.Map()})
		found, expected := reflect.New(typ).Interface(), reflect.New(typ).Interface()
		must(json.Unmarshal(text, expected))
		if err := record.Decode(found); err != nil || !reflect.DeepEqual(found, expected) {
			foundText, _ := json.Marshal(found)
			log.Fatalf("the record %s as a %v is %s, with the error %v", text, typ, foundText, err)
		}
		checkFields(record, "", record.Map())
	}
}

// checkFields reads each nested field on its own, as generated accessors do.
func checkFields(record hollowcast.Record, prefix string, fields map[string]any) {
	for name, expected := range fields {
		value := record.Field(prefix + name)
		if inner, ok := expected.(map[string]any); ok && !hasEntries(value) {
			checkFields(record, prefix+name+".", inner)
		} else if !reflect.DeepEqual(value.Any(), expected) {
			log.Fatalf("the field %s%s of %v is %v", prefix, name, record, value)
		}
	}
}

// hasEntries tells a map from a struct, for which Len panics, and from a group, which is null.
func hasEntries(value hollowcast.Value) bool {
	defer func() { _ = recover() }()
	return value.Len() > 0
}

// randomStruct returns a struct with some of the fields that these objects have, in a random order.
func randomStruct(objects []any) reflect.Type {
	byName := map[string][]any{}
	for _, object := range objects {
		for name, value := range object.(map[string]any) {
			byName[name] = append(byName[name], value)
		}
	}
	for name, values := range byName {
		if len(values) < len(objects) {
			byName[name] = append(values, nil)
		}
	}
	names := slices.Sorted(maps.Keys(byName))
	var fields []reflect.StructField
	for _, at := range random.Perm(len(names))[:random.IntN(len(names)+1)] {
		fields = append(fields, reflect.StructField{
			Name: fmt.Sprint("Field", at), Type: randomType(byName[names[at]]),
			Tag: reflect.StructTag(fmt.Sprintf("json:%q", names[at])),
		})
	}
	return reflect.StructOf(fields)
}

// randomType returns a type that can hold each of these results of Value.Any.
func randomType(values []any) reflect.Type {
	isNull := func(value any) bool { return value == nil }
	hasNull := slices.ContainsFunc(values, isNull)
	values = slices.DeleteFunc(values, isNull)
	// A float that JSON lacks looks like a text.
	isUnclear := func(value any) bool {
		isSpecialFloat := value == "NaN" || value == "Infinity" || value == "-Infinity"
		return isSpecialFloat || reflect.TypeOf(value) != reflect.TypeOf(values[0])
	}
	if len(values) == 0 || slices.ContainsFunc(values, isUnclear) {
		return rawJSON
	}
	// Of the types below, only strings and slices can hold a null.
	if kind := reflect.TypeOf(values[0]).Kind(); hasNull && kind != reflect.String && kind != reflect.Slice {
		return reflect.PointerTo(randomType(values))
	}
	switch random.IntN(12) {
	case 0:
		return rawJSON
	case 1:
		// In an interface, encoding/json would round a long integer.
		if text, _ := json.Marshal(values); longInteger.Match(text) {
			return rawJSON
		}
		return reflect.TypeFor[any]()
	case 2, 3:
		return reflect.PointerTo(randomType(values))
	}
	switch values[0].(type) {
	case map[string]any:
		return randomStruct(values)
	case []any:
		var elements []any
		for _, list := range values {
			elements = append(elements, list.([]any)...)
		}
		return reflect.SliceOf(randomType(elements))
	default:
		return reflect.TypeOf(values[0])
	}
}
