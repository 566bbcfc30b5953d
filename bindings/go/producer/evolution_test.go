package producer_test

import (
	"path/filepath"
	"testing"
	"time"

	"hollowcast"
	"hollowcast/hollowcasttest"
	"hollowcast/producer"
)

func TestAnIntegerAndADurationDoNotMix(t *testing.T) {
	seconds, duration := holding(int64(30)), holding(30*time.Second)
	for _, change := range [][2]producer.Option{{seconds, duration}, {duration, seconds}} {
		url := hollowcasttest.New(t).Produce(change[0]).URL
		_, err := publish(t, url, change[1])
		fails(t, err, hollowcast.ErrInvalid, "Holder.Value")
	}
	for kind, option := range map[string]producer.Option{"Int64 required": duration, "Int64 required duration(ms)": seconds} {
		like := hollowcast.Expect("table Holder Holder ID\nstruct Holder\nfield ID Int64 required\nfield Value " + kind)
		_, err := publish(t, filepath.Join(t.TempDir(), "dataset"), producer.Like(like), option)
		fails(t, err, hollowcast.ErrInvalid, "but the generated code has")
	}
}

func TestEachUserOfASharedStructMustWriteItsFields(t *testing.T) {
	type address struct{ Zip, Floor int }
	type short struct{ Floor int }
	type before struct{ Billing, Shipping address }
	type after struct {
		Billing  address
		Shipping short
	}
	generated := hollowcast.Expect(`
table Holder Holder ID
struct Holder
field ID Int64 required
field Value Struct(Order) optional
struct Order
field Billing Struct(Address) optional
field Shipping Struct(Address) optional
struct Address
field Zip Int64 required
field Floor Int64 required`)
	for _, like := range []producer.Option{producer.Message("by the structs"), producer.Like(generated)} {
		url := hollowcasttest.New(t).Produce(like, holding(before{address{1, 2}, address{3, 4}})).URL
		_, err := publish(t, url, like, holding(after{address{1, 2}, short{4}}))
		fails(t, err, hollowcast.ErrInvalid, ": Value.Shipping.Zip;")
	}
}
