package main

import (
	"encoding/json"
	"strings"

	"hollowcast/producer"
)

// shapes decodes records into the struct for each shape of model.py.
var shapes = map[string]func(records []string) producer.Option{
	"Base":           all[base],
	"Reordered":      all[reordered],
	"WithQuota":      all[withQuota],
	"WithDepth":      all[withDepth],
	"NoTitle":        all[noTitle],
	"NoPrice":        all[noPrice],
	"NoStock":        all[noStock],
	"NoPriceNoTitle": all[noPriceNoTitle],
	"NoWidth":        all[noWidth],
	"NoUnit":         all[noUnit],
	"NoSize":         all[noSize],
	"TitleAsName":    all[titleAsName],
	"PriceAsCost":    all[priceAsCost],
	"NullablePrice":  all[nullablePrice],
	"RequiredStock":  all[requiredStock],
	"FloatPrice":     all[floatPrice],
	"SmallPrice":     all[smallPrice],
	"SnakeCase":      all[snakeCase],
	"CamelCase":      all[camelCase],
}

func all[T any](records []string) producer.Option {
	var decoded []T
	must(json.Unmarshal([]byte("["+strings.Join(records, ",")+"]"), &decoded))
	return producer.All(decoded)
}

type size struct {
	Width int64  `json:"width"`
	Unit  string `json:"unit"`
}

type reorderedSize struct {
	Unit  string `json:"unit"`
	Width int64  `json:"width"`
}

type sizeWithDepth struct {
	Width int64  `json:"width"`
	Depth int64  `json:"depth"`
	Unit  string `json:"unit"`
}

type sizeWithoutWidth struct {
	Unit string `json:"unit"`
}

type sizeWithoutUnit struct {
	Width int64 `json:"width"`
}

type base struct {
	_     struct{} `hollowcast:"name=Item"`
	ID    int64    `json:"id" hollowcast:"key"`
	Title string   `json:"title"`
	Price int64    `json:"price"`
	Stock *int64   `json:"stock"`
	Size  size     `json:"size"`
}

type reordered struct {
	_     struct{}      `hollowcast:"name=Item"`
	Size  reorderedSize `json:"size"`
	Stock *int64        `json:"stock"`
	Price int64         `json:"price"`
	Title string        `json:"title"`
	ID    int64         `json:"id" hollowcast:"key"`
}

type withQuota struct {
	_     struct{} `hollowcast:"name=Item"`
	ID    int64    `json:"id" hollowcast:"key"`
	Title string   `json:"title"`
	Quota int64    `json:"quota"`
	Price int64    `json:"price"`
	Stock *int64   `json:"stock"`
	Size  size     `json:"size"`
}

type withDepth struct {
	_     struct{}      `hollowcast:"name=Item"`
	ID    int64         `json:"id" hollowcast:"key"`
	Title string        `json:"title"`
	Price int64         `json:"price"`
	Stock *int64        `json:"stock"`
	Size  sizeWithDepth `json:"size"`
}

type noTitle struct {
	_     struct{} `hollowcast:"name=Item"`
	ID    int64    `json:"id" hollowcast:"key"`
	Price int64    `json:"price"`
	Stock *int64   `json:"stock"`
	Size  size     `json:"size"`
}

type noPrice struct {
	_     struct{} `hollowcast:"name=Item"`
	ID    int64    `json:"id" hollowcast:"key"`
	Title string   `json:"title"`
	Stock *int64   `json:"stock"`
	Size  size     `json:"size"`
}

type noStock struct {
	_     struct{} `hollowcast:"name=Item"`
	ID    int64    `json:"id" hollowcast:"key"`
	Title string   `json:"title"`
	Price int64    `json:"price"`
	Size  size     `json:"size"`
}

type noPriceNoTitle struct {
	_     struct{} `hollowcast:"name=Item"`
	ID    int64    `json:"id" hollowcast:"key"`
	Stock *int64   `json:"stock"`
	Size  size     `json:"size"`
}

type noWidth struct {
	_     struct{}         `hollowcast:"name=Item"`
	ID    int64            `json:"id" hollowcast:"key"`
	Title string           `json:"title"`
	Price int64            `json:"price"`
	Stock *int64           `json:"stock"`
	Size  sizeWithoutWidth `json:"size"`
}

type noUnit struct {
	_     struct{}        `hollowcast:"name=Item"`
	ID    int64           `json:"id" hollowcast:"key"`
	Title string          `json:"title"`
	Price int64           `json:"price"`
	Stock *int64          `json:"stock"`
	Size  sizeWithoutUnit `json:"size"`
}

type noSize struct {
	_     struct{} `hollowcast:"name=Item"`
	ID    int64    `json:"id" hollowcast:"key"`
	Title string   `json:"title"`
	Price int64    `json:"price"`
	Stock *int64   `json:"stock"`
}

type titleAsName struct {
	_     struct{} `hollowcast:"name=Item"`
	ID    int64    `json:"id" hollowcast:"key"`
	Name  string   `json:"name"`
	Price int64    `json:"price"`
	Stock *int64   `json:"stock"`
	Size  size     `json:"size"`
}

type priceAsCost struct {
	_     struct{} `hollowcast:"name=Item"`
	ID    int64    `json:"id" hollowcast:"key"`
	Title string   `json:"title"`
	Cost  int64    `json:"cost"`
	Stock *int64   `json:"stock"`
	Size  size     `json:"size"`
}

type nullablePrice struct {
	_     struct{} `hollowcast:"name=Item"`
	ID    int64    `json:"id" hollowcast:"key"`
	Title string   `json:"title"`
	Price *int64   `json:"price"`
	Stock *int64   `json:"stock"`
	Size  size     `json:"size"`
}

type requiredStock struct {
	_     struct{} `hollowcast:"name=Item"`
	ID    int64    `json:"id" hollowcast:"key"`
	Title string   `json:"title"`
	Price int64    `json:"price"`
	Stock int64    `json:"stock"`
	Size  size     `json:"size"`
}

type floatPrice struct {
	_     struct{} `hollowcast:"name=Item"`
	ID    int64    `json:"id" hollowcast:"key"`
	Title string   `json:"title"`
	Price float64  `json:"price"`
	Stock *int64   `json:"stock"`
	Size  size     `json:"size"`
}

type smallPrice struct {
	_     struct{} `hollowcast:"name=Item"`
	ID    int64    `json:"id" hollowcast:"key"`
	Title string   `json:"title"`
	Price int32    `json:"price"`
	Stock *int64   `json:"stock"`
	Size  size     `json:"size"`
}

type snakeCase struct {
	_ struct{} `hollowcast:"name=Item"`
	base
	UnitPrice int64 `json:"unit_price"`
}

type camelCase struct {
	_ struct{} `hollowcast:"name=Item"`
	base
	UnitPrice int64 `json:"unitPrice"`
}
