package hollowcast_test

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
)

func TestListsOfNumbersDecodeLikeJSON(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	// Each list has a value that some of the Go types cannot hold, or that a plain conversion rounds wrongly.
	lists := []struct{ name, stored, rare string }{
		{"int8", "Int8", "-128"}, {"int16", "Int16", "-32768"}, {"int32", "Int32", "2147483647"},
		{"int64", "Int64", "-9223372036854775808"}, {"uint8", "UInt8", "255"}, {"uint16", "UInt16", "65535"},
		{"uint32", "UInt32", "4294967295"}, {"uint64", "UInt64", "18446744073709551615"}, {"float32", "Float32", "0.1"},
		{"halfway", "Float64", "1.0000000596046448"}, {"huge", "Float64", "1e300"}, {"tiny", "Float64", "7.006492321624087e-46"},
		{"bool", "Bool", "true"},
	}
	var schema, records strings.Builder
	for at, list := range lists {
		fmt.Fprintf(&schema, "%s @%d :List(%s); ", list.name, at+1, list.stored)
	}
	for id, length := range []int{0, 1, 3, 9, 70, 70, 5, 5} {
		fmt.Fprintf(&records, `{"id":%d`, id)
		for _, list := range lists {
			elements := make([]string, length)
			for at := range elements {
				switch {
				case id%2 == 1 && at == length/2:
					elements[at] = list.rare
				case list.stored == "Bool":
					elements[at] = fmt.Sprint(random.IntN(2) == 0)
				case list.stored == "Float64":
					elements[at] = fmt.Sprint(random.NormFloat64())
				default:
					elements[at] = fmt.Sprint(random.IntN(128))
				}
			}
			fmt.Fprintf(&records, `,%q:[%s]`, list.name, strings.Join(elements, ","))
		}
		records.WriteString("}\n")
	}
	h := newHistory(t)
	h.publish(records.String(), h.schema(schema.String()))

	fitting := 0
	for _, record := range recordsOf(plainAndPacked(h)) {
		text := []byte(asJSON(t, record))
		for _, zero := range []any{int8(0), int16(0), int32(0), 0, uint8(0), uint16(0), uint32(0), uint64(0), float32(0), 0.0, false} {
			for _, typ := range []reflect.Type{reflect.SliceOf(reflect.TypeOf(zero)), reflect.ArrayOf(5, reflect.TypeOf(zero))} {
				for _, list := range lists {
					// A write beyond an array would show in the field behind it.
					holder := reflect.StructOf([]reflect.StructField{
						{Name: strings.ToUpper(list.name), Type: typ}, {Name: "Behind", Type: reflect.TypeFor[[8]byte](), Tag: `json:"-"`},
					})
					if decodesLikeJSON(t, record, text, func() any { return reflect.New(holder).Interface() }) {
						fitting++
					}
				}
			}
		}
	}
	equal(t, fitting > 1000, true)
}
