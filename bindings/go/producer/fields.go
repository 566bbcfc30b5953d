package producer

import (
	"reflect"
	"regexp"
	"slices"
	"strings"

	"hollowcast/internal/jsonfields"
)

// field is a field that is stored.
type field struct {
	jsonfields.Field
	tag
	encode encoder
}

// tag is the tag hollowcast of a field.
type tag struct {
	isKey, isSet, isText, isIncluded, hasNoKey bool
	typeName, references, label                string
}

// tagWords finds the words between commas that are not in parentheses.
var tagWords = regexp.MustCompile(`(?:[^,( ]|\([^)]*\)?)+`)

func tagOf(field reflect.StructField) (found tag) {
	for _, word := range tagWords.FindAllString(field.Tag.Get("hollowcast"), -1) {
		switch name, value, _ := strings.Cut(word, "="); {
		case word == "key":
			found.isKey = true
		case word == "text":
			found.isText = true
		case word == "include":
			found.isIncluded = true
		case word == "set":
			found.isSet = true
		case word == "nokey" && field.Name == "_":
			found.hasNoKey = true
		case name == "name" && field.Name == "_":
			found.typeName = value
		case name == "references":
			found.references = value
		default:
			// The program refuses what is not one logical type.
			found.label = strings.TrimPrefix(found.label+","+word, ",")
		}
	}
	return found
}

// fieldsOf returns the fields that encoding/json reads and writes, in their order.
func fieldsOf(typ reflect.Type) (fields []field) {
	for _, own := range jsonfields.Visible(typ) {
		fields = append(fields, field{Field: own, tag: tagOf(own.Declared)})
	}
	return fields
}

// lost returns an error if the stored fields of a struct lack one that its author cannot have meant to leave out.
func lost(typ reflect.Type, stored []field, name string, hasKeyTags bool) error {
	for _, own := range jsonfields.All(typ) {
		at := slices.IndexFunc(stored, func(other field) bool { return other.Name == own.Name })
		switch {
		case hasKeyTags && tagOf(own.Declared).isKey && (at < 0 || !stored[at].isKey):
			return invalid("%s.%s is a part of the key, but is unexported, hidden or has the tag json:\"-\"", name, own.Name)
		case own.IsSkipped:
		case own.IsRest:
			return invalid("%s.%s has the option embed, but a stored struct has fixed fields; remove it", name, own.Name)
		case at < 0:
			return invalid("%s.%s is the name of several fields; give them different tags json", name, own.Name)
		case own.IsOpaque && own.Rank == stored[at].Rank:
			return invalid("%s.%s is embedded, so its value would be lost; make it a field with a name", name, own.Name)
		}
	}
	return nil
}

// keyOf returns the fields that [Key] has named, and marks them. Without names, it returns those with the tag.
func keyOf(typ reflect.Type, fields []field, names []string) (key []field, err error) {
	if len(names) == 0 {
		return slices.DeleteFunc(slices.Clone(fields), func(own field) bool { return !own.isKey }), nil
	}
	var known []string
	for at := range fields {
		fields[at].isKey, known = false, append(known, fields[at].Name)
	}
	for _, name := range names {
		at := slices.Index(known, name)
		if at < 0 {
			at = slices.IndexFunc(fields, func(own field) bool { return own.Declared.Name == name })
		}
		if at < 0 {
			return nil, invalid("Key names the field %q, but %v stores only %s", name, typ, strings.Join(known, ", "))
		}
		fields[at].isKey = true
		key = append(key, fields[at])
	}
	return key, nil
}
