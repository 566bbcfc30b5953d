package hollowcast_test

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"hollowcast"
)

var getters = map[string]func(hollowcast.Value) any{
	"Addr":     func(v hollowcast.Value) any { return v.Addr() },
	"AppendTo": func(v hollowcast.Value) any { return string(v.AppendTo(nil)) },
	"Bool":     func(v hollowcast.Value) any { return v.Bool() },
	"Bytes":    func(v hollowcast.Value) any { return string(v.Bytes()) },
	"Decimal":  func(v hollowcast.Value) any { return v.Decimal() },
	"Duration": func(v hollowcast.Value) any { return v.Duration() },
	"Float":    func(v hollowcast.Value) any { return v.Float() },
	"Int":      func(v hollowcast.Value) any { return v.Int() },
	"Len":      func(v hollowcast.Value) any { return v.Len() },
	"Prefix":   func(v hollowcast.Value) any { return v.Prefix() },
	"Record":   func(v hollowcast.Value) any { return v.Record() },
	"Text":     func(v hollowcast.Value) any { return v.Text() },
	"Time":     func(v hollowcast.Value) any { return v.Time().Year() },
	"UUID":     func(v hollowcast.Value) any { return v.UUID().String()[:4] },
	"Uint":     func(v hollowcast.Value) any { return v.Uint() },
}

// answersOf lists the results of the getters that do not panic.
func answersOf(t *testing.T, value hollowcast.Value) string {
	var answers []string
	for _, name := range slices.Sorted(maps.Keys(getters)) {
		problem := panicOf(func() { answers = append(answers, fmt.Sprintf("%s=%v", name, getters[name](value))) })
		if err, _ := problem.(error); problem != nil && !errors.Is(err, hollowcast.ErrInvalid) {
			t.Errorf("%s of %v panics with %v", name, value, problem)
		}
	}
	return strings.Join(answers, " ")
}

func TestTheStoredTypeDecidesWhichGettersAnswer(t *testing.T) {
	const id = "123e4567-e89b-12d3-a456-426614174000"
	h := newHistory(t).publish(`{"id":1,"zip":90210,"price":19.5,"whole":2.0,"active":true,"word":"yes",`+
		`"huge":18446744073709551615,"small":7,"cost":19.9,"plainDay":"2026-03-04","day":"2026-03-04","wait":1500,`+
		`"uuid":"`+id+`","ip":"10.0.0.1","net":"10.0.0.0/8","days":["2026-03-04"],"in":{"n":1}}`,
		"--key=id", "--column=huge=UInt64", "--column=small=uint(8)", "--column=cost=decimal(9,2)", "--column=day=date",
		"--column=wait=duration(ms)", "--column=uuid=uuid", "--column=ip=ip", "--column=net=network", "--column=days[]=date")
	record := item(h.open().State(), 1)
	for field, expected := range map[string]string{
		"zip":      "Decimal=90210 Float=90210 Int=90210 Text=90210",
		"price":    "Decimal=19.5 Float=19.5 Text=19.5",
		"whole":    "Decimal=2 Float=2 Text=2",
		"active":   "Bool=true Text=true",
		"word":     "AppendTo=yes Bytes=yes Text=yes",
		"huge":     "Decimal=18446744073709551615 Float=1.8446744073709552e+19 Text=18446744073709551615 Uint=18446744073709551615",
		"small":    "Decimal=7 Float=7 Int=7 Text=7 Uint=7",
		"cost":     "Decimal=19.90 Float=19.9 Text=19.90",
		"plainDay": "AppendTo=2026-03-04 Bytes=2026-03-04 Text=2026-03-04",
		"day":      "AppendTo=2026-03-04 Bytes=2026-03-04 Text=2026-03-04 Time=2026",
		"wait":     "Decimal=1500 Duration=1.5s Float=1500 Int=1500 Text=1500",
		"uuid":     "AppendTo=" + id + " Bytes=" + id + " Text=" + id + " UUID=123e",
		"ip":       "Addr=10.0.0.1 AppendTo=10.0.0.1 Bytes=10.0.0.1 Prefix=10.0.0.1/32 Text=10.0.0.1",
		"net":      "AppendTo=10.0.0.0/8 Bytes=10.0.0.0/8 Prefix=10.0.0.0/8 Text=10.0.0.0/8",
		"days":     "Len=1",
		"in":       `Record={"n":1}`,
		"absent": "Addr=invalid IP AppendTo= Bool=false Bytes= Decimal= Duration=0s Float=0 Int=0 Len=0 " +
			"Prefix=invalid Prefix Record=null Text= Time=1 UUID=0000 Uint=0",
	} {
		if found := answersOf(t, record.Field(field)); found != expected {
			t.Errorf("%s gives %s, expected %s", field, found, expected)
		}
	}
	contains(t, panicOf(func() { record.Field("price").Int() }), "Item.price is Float64, which cannot be read with Int")
	contains(t, panicOf(func() { record.Field("days").At(0).Bool() }), "Item.days[] is Text date, which cannot be read with Bool")
}

func TestValuesOfOtherTypesAreUnequalWithoutAPanic(t *testing.T) {
	record := item(newHistory(t).publish(`{"id":1,"text":"1","list":[1],"in":{"n":1},"yes":true}`, "--key=id").open().State(), 1)
	names := []string{"id", "text", "list", "in", "yes"}
	for _, one := range names {
		for _, other := range names {
			equal(t, record.Field(one).Equal(record.Field(other)), one == other)
		}
	}
}
