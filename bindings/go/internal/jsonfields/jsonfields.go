// Package jsonfields finds the fields of a struct by the rules of encoding/json, for the producer and for Decode.
package jsonfields

import (
	"cmp"
	"encoding"
	"encoding/json"
	jsonv2 "encoding/json/v2"
	"errors"
	"reflect"
	"slices"
	"strings"
)

// Field is a field of a struct, or of one that is embedded in it.
type Field struct {
	// Name is the name in JSON.
	Name     string
	Type     reflect.Type
	Index    []int
	Declared reflect.StructField
	// Rank is lower for the field that hides others of its name.
	Rank int
	// MayLack is set behind an embedded pointer, and IsQuoted where the option string applies.
	MayLack, IsQuoted bool
	// IsSkipped marks a field that encoding/json leaves out, and IsOpaque an embedded value without access.
	IsSkipped, IsOpaque bool
	// IsStrict marks a field that reads only its exact name, and IsRest one that takes the names of no other field.
	IsStrict, IsRest bool
}

// Visible returns the fields that encoding/json reads and writes, in their order.
func Visible(typ reflect.Type) []Field {
	all := slices.DeleteFunc(All(typ), func(own Field) bool { return own.IsSkipped })
	return slices.DeleteFunc(slices.Clone(all), func(own Field) bool {
		return slices.ContainsFunc(all, func(other Field) bool {
			return other.Name == own.Name && other.Rank <= own.Rank && !slices.Equal(other.Index, own.Index)
		})
	})
}

// All also returns the fields that are skipped or hidden.
func All(typ reflect.Type) []Field { return within(typ, Field{}, nil) }

// within returns the fields of a struct that lies at parent, within the outer structs.
func within(typ reflect.Type, parent Field, outer []reflect.Type) (all []Field) {
	if slices.Contains(outer, typ) {
		return nil
	}
	for at := range typ.NumField() {
		declared := typ.Field(at)
		words, inner := strings.Split(declared.Tag.Get("json"), ","), Pointee(declared.Type)
		own := Field{
			Name: cmp.Or(words[0], declared.Name), Type: declared.Type, Index: append(slices.Clone(parent.Index), at),
			Declared: declared, Rank: 2*len(outer) - min(len(words[0]), 1), MayLack: parent.MayLack,
			IsQuoted: slices.Contains(words[1:], "string") && (inner.Kind() <= reflect.Float64 || inner.Kind() == reflect.String),
		}
		own.IsStrict = slices.Contains(words[1:], "case:strict")
		hasEmbed := declared.IsExported() && words[0] == "" && slices.Contains(words[1:], "embed")
		switch isEmbedded := (declared.Anonymous || hasEmbed) && inner.Kind() == reflect.Struct; {
		case declared.Tag.Get("json") == "-" || !isEmbedded && !declared.IsExported():
			own.Name, own.IsSkipped = declared.Name, true
		case isEmbedded && IsMarshaler(inner) && (words[0] == "" && HidesAll(inner) || words[0] != "" && !declared.IsExported()):
			own.IsOpaque = true
		case isEmbedded && words[0] == "":
			own.MayLack = own.MayLack || own.Type.Kind() == reflect.Pointer
			all = append(all, within(inner, own, append(outer, typ))...)
			continue
		case hasEmbed:
			own.IsRest = inner.Kind() == reflect.Map || inner == reflect.TypeFor[json.RawMessage]()
		}
		all = append(all, own)
	}
	return all
}

// HidesAll tells whether a struct has content, but no exported field.
func HidesAll(typ reflect.Type) bool {
	return typ.Size() > 0 && !slices.ContainsFunc(reflect.VisibleFields(typ), reflect.StructField.IsExported)
}

// Pointee returns the type that a pointer leads to, and any other type unchanged.
func Pointee(typ reflect.Type) reflect.Type {
	if typ.Kind() == reflect.Pointer {
		return typ.Elem()
	}
	return typ
}

// Implements tells whether an addressable value of a type has the methods of an interface.
func Implements[I any](typ reflect.Type) bool {
	return reflect.PointerTo(typ).Implements(reflect.TypeFor[I]())
}

// IsMarshaler tells whether encoding/json lets a type write itself.
func IsMarshaler(typ reflect.Type) bool {
	return WritesJSON(typ) || WritesText(typ)
}

// WritesText tells whether a type has a method that writes it as a text.
func WritesText(typ reflect.Type) bool {
	return Implements[encoding.TextMarshaler](typ) || Implements[encoding.TextAppender](typ)
}

// Text returns what the value behind a pointer writes, if its type [WritesText].
func Text(pointer any) (string, error) {
	marshaler, marshals := pointer.(encoding.TextMarshaler)
	appender, appends := pointer.(encoding.TextAppender)
	if !marshals {
		text, err := appender.AppendText(nil)
		return string(text), err
	}
	text, err := marshaler.MarshalText()
	// Without MarshalJSON, encoding/json calls AppendText, which may mask what MarshalText shows.
	if _, hasJSON := pointer.(json.Marshaler); err == nil && appends && !hasJSON {
		if shown, err := appender.AppendText(nil); err != nil || !slices.Equal(shown, text) {
			return "", errors.New(`its AppendText and MarshalText differ; make them agree, or use the tag hollowcast:"json"`)
		}
	}
	return string(text), err
}

// ReadsItself tells whether encoding/json lets a type read itself.
func ReadsItself(typ reflect.Type) bool {
	return ReadsJSON(typ) || Implements[encoding.TextUnmarshaler](typ)
}

// WritesJSON tells whether a type has a method that writes its JSON. A [json.Number] counts as a plain text.
func WritesJSON(typ reflect.Type) bool {
	return Implements[json.Marshaler](typ) ||
		Implements[jsonv2.MarshalerTo](typ) && typ != reflect.TypeFor[json.Number]()
}

// ReadsJSON is the counterpart of [WritesJSON].
func ReadsJSON(typ reflect.Type) bool {
	return Implements[json.Unmarshaler](typ) ||
		Implements[jsonv2.UnmarshalerFrom](typ) && typ != reflect.TypeFor[json.Number]()
}
