package hollowcast_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"slices"
	"testing"

	"hollowcast"
)

type offer struct {
	Title string
	Price int8
}

func offerLines(offers iter.Seq2[offer, error]) string {
	var lines []string
	for offer, err := range offers {
		lines = append(lines, fmt.Sprint(offer, err == nil))
	}
	slices.Sort(lines)
	return fmt.Sprint(lines)
}

func TestATypedTableReturnsStructs(t *testing.T) {
	h := newHistory(t).publish(`{"sku":"a","title":"Teapot","price":19}
		{"sku":"b","title":"Teapot"}
		{"sku":"c","title":"Kettle","price":300}`, "--key=sku")
	state := h.open(hollowcast.HashIndex("title", "Item", "title")).State()
	offers := hollowcast.TableOf[offer](state, "Item")

	equal(t, fmt.Sprint(offers.Get("a")), "{Teapot 19} true <nil>")
	equal(t, fmt.Sprint(offers.Get("z")), "{ 0} false <nil>")
	_, ok, err := offers.Get("c")
	var misfit *json.UnmarshalTypeError
	equal(t, ok && errors.As(err, &misfit) && misfit.Field == "Price", true)

	equal(t, offerLines(offers.Find("title", "Teapot")), "[{Teapot 0} false {Teapot 19} true]")
	equal(t, offerLines(offers.All()), "[{Kettle 0} false {Teapot 0} false {Teapot 19} true]")
	equal(t, offerLines(offers.Find("price", 19))+offerLines(offers.Find("title", 19)), "[{ 0} false][{ 0} false]")
	_, _, err = offers.Get(19)
	equal(t, errors.Is(err, hollowcast.ErrInvalid), true)

	absent := hollowcast.TableOf[offer](state, "Shop")
	_, _, err = absent.Get("a")
	equal(t, errors.Is(err, hollowcast.ErrNotFound), true)
	contains(t, err, "version 1 has no type Shop, or it is not loaded; the types are Item")
	equal(t, offerLines(absent.All())+offerLines(absent.Find("title", "Teapot")), "[{ 0} false][{ 0} false]")
	equal(t, offerLines(hollowcast.TableOf[offer](nil, "Item").All()), "[]")
}
