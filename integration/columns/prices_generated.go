//go:build generated

// probes.py generates the packages that this file imports.

package main

import (
	"hollowcast"

	"probe/generated"
	"probe/nullable"
)

func init() {
	priceKinds["generated"] = priceKind{[]hollowcast.Option{generated.Require()}, func(state *hollowcast.State, _ []any) (*int64, bool, error) {
		return priceOf(generated.NewItemTable(state).Lookup(2))
	}}
	priceKinds["nullable"] = priceKind{[]hollowcast.Option{nullable.Require()}, func(state *hollowcast.State, _ []any) (*int64, bool, error) {
		return priceOf(nullable.NewItemTable(state).Lookup(2))
	}}
}

type priced interface {
	Price() int64
	HasPrice() bool
}

func priceOf(item priced, isFound bool, err error) (*int64, bool, error) {
	if price := item.Price(); item.HasPrice() {
		return &price, isFound, err
	}
	return nil, isFound, err
}
