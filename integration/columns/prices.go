package main

import (
	"context"
	"time"

	"hollowcast"
)

// priceKind is a kind of program in prices.py.
type priceKind struct {
	options []hollowcast.Option
	get     func(state *hollowcast.State, key []any) (price *int64, isFound bool, err error)
}

type neededPrice struct{ Price int64 }

type optionalPrice struct{ Price *int64 }

// priceKinds gets the generated ones from prices_generated.go.
var priceKinds = map[string]priceKind{
	"needs":     {[]hollowcast.Option{hollowcast.RequireStruct[neededPrice]("Item")}, getNeeded},
	"unchecked": {nil, getNeeded},
	"optional":  {[]hollowcast.Option{hollowcast.RequireStruct[optionalPrice]("Item")}, getOptional},
}

var priceKeys = map[string][]any{
	"stored": {2}, "absent": {3}, "text": {"2"}, "malformed": {"two"}, "fraction": {2.5}, "pair": {2, 2},
}

type priceProgram struct {
	priceKind
	*hollowcast.Consumer
}

var pricePrograms = map[string]priceProgram{}

func getNeeded(state *hollowcast.State, key []any) (*int64, bool, error) {
	item, isFound, err := hollowcast.TableOf[neededPrice](state, "Item").Get(key...)
	return &item.Price, isFound, err
}

func getOptional(state *hollowcast.State, key []any) (*int64, bool, error) {
	item, isFound, err := hollowcast.TableOf[optionalPrice](state, "Item").Get(key...)
	return item.Price, isFound, err
}

// performForPrices takes the requests of prices.py.
func performForPrices(ctx context.Context, verb string, words []string, answer map[string]any) (err error) {
	program := pricePrograms[words[0]]
	switch verb {
	case "start":
		program.priceKind = priceKinds[words[2]]
		options := append([]hollowcast.Option{hollowcast.Poll(time.Hour)}, program.options...)
		if words[2] == "needs" {
			options = append(options, hollowcast.Name(words[0]))
		}
		program.Consumer, err = hollowcast.Open(ctx, words[1], options...)
		pricePrograms[words[0]] = program
	case "update":
		err = program.Refresh(ctx)
	case "price":
		answer["price"], answer["found"], err = program.get(program.State(), priceKeys[words[1]])
	case "stop":
		err = program.Close()
	}
	return err
}
