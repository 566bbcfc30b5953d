package hollowcast_test

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"syscall"
	"testing"

	"hollowcast"
)

// grown has only the key in version 1, and all fields in version 2.
func grown(t *testing.T) history {
	return oneItem(t).publish(`{"id":1,"quota":500,"rank":2,"size":{"cm":3},"unread":1}`)
}

func unfilled(consumer *hollowcast.Consumer) string { return consumer.Status().UnfilledFields.String() }

func TestNamedFieldsThatARollbackLeavesUnfilledAreInTheStatus(t *testing.T) {
	h := grown(t)
	consumer := h.open(hollowcast.RequireStruct[struct{ Size *struct{ Cm int } }]("Item"), hollowcast.HashIndex("rank", "Item", "rank"))
	equal(t, item(consumer.State(), 1).Decode(&struct{ Quota int }{}), nil)
	equal(t, unfilled(consumer), "")

	h.run("rollback", "1")
	equal(t, strings.Join(refreshed(t, consumer).UnfilledFields(), " "), "Item.Size.cm Item.quota Item.rank Item.size Item.unread")
	equal(t, unfilled(consumer), "Item.Size.cm, Item.quota, Item.rank, Item.size")
	var metrics strings.Builder
	equal(t, hollowcast.WriteMetrics(&metrics, consumer), nil)
	contains(t, metrics.String(), `hollowcast_dataset_unfilled_fields{dataset="items"} 4`)
	var copied hollowcast.Status
	equal(t, json.Unmarshal([]byte(asJSON(t, consumer.Status())), &copied), nil)
	equal(t, copied.UnfilledFields == consumer.Status().UnfilledFields, true)

	h.run("unpin", "3")
	h.publish(`{"id":2}`)
	refreshed(t, consumer)
	equal(t, consumer.Pin(t.Context(), 2), nil)
	equal(t, unfilled(consumer), "")
}

func TestAFieldOfAStructIsUnfilledWhileTheSchemaLacksIt(t *testing.T) {
	consumer := grown(t).open(hollowcast.Pinned(1))
	equal(t, item(consumer.State(), 1).Decode(&struct{ ID, Quota *int }{}), nil)
	until(t, "the agent's answer", func() bool { return unfilled(consumer) == "Item.Quota" })
	equal(t, consumer.Unpin(t.Context()), nil)
	equal(t, unfilled(consumer), "")
}

func TestGeneratedCodeNamesItsFieldsUnlessTheyWereUnfilled(t *testing.T) {
	h := grown(t)
	h.run("rollback", "1")
	expected := hollowcast.Expect("table Item Item id\nstruct Item\nfield id Int64 optional\n" +
		"field quota Int64 optional\nfield rank Int64 optional - - - unfilled\n")
	consumer := h.open(hollowcast.Accept(expected.Check))
	equal(t, unfilled(consumer), "Item.quota")
	expected.Fields("Item")[2].Of(item(consumer.State(), 1))
	equal(t, unfilled(consumer), "Item.quota, Item.rank")
}

func TestAnotherKeyIsRefusedAlsoByTheNextAgent(t *testing.T) {
	h := grown(t)
	agent, ids := noted(h, "")
	consumer := h.open(agent, hollowcast.OnFailure(func(error) {}))
	h.publish(`{"id":2,"rank":1}`, "--drop-type=Item", "--key=rank")
	contains(t, consumer.Refresh(t.Context()), "from (id) to (rank)")
	// This one replaces the recorded state.
	equal(t, refreshed(t, h.open()).Version(), 3)
	equal(t, syscall.Kill(ids()[0], syscall.SIGKILL), nil)
	until(t, "the next agent's refusal", func() bool {
		return len(ids()) > 1 && errors.Is(consumer.Status().Err, hollowcast.ErrInvalid)
	})
	equal(t, consumer.State().Version(), 2)
}

func TestANumberThatNobodyWroteIsNull(t *testing.T) {
	type optional struct {
		Stock *int
		IsNew *bool
	}
	for _, isPacked := range []bool{false, true} {
		h := newHistory(t)
		h.publish(`{"id":1,"stock":0,"isNew":false}`+"\n"+`{"id":2,"stock":7,"isNew":true}`,
			h.schema("stock @1 :Int32; isNew @2 :Bool;"))
		consumer := h.open(hollowcast.Packed(isPacked))
		before := consumer.State()
		equal(t, item(before, 1).Field("stock").IsNull(), false)

		h.publish(`{"id":1}` + "\n" + `{"id":2}` + "\n" + `{"id":3}`)
		state := refreshed(t, consumer)
		var found optional
		equal(t, item(state, 1).Decode(&found), nil)
		equal(t, asJSON(t, found), `{"Stock":null,"IsNew":null}`)
		// The bytes of the first record are the same.
		equal(t, len(slices.Collect(state.Table("Item").ChangesSince(before.Table("Item")))), 3)
		equal(t, item(state, 3).String(), `{"id":3}`)
		contains(t, item(state, 3).Decode(&struct{ Stock int }{}), "Item.stock has a null")
		// The state from before keeps its 0.
		equal(t, item(before, 1).Field("stock").IsNull(), false)
	}
}
