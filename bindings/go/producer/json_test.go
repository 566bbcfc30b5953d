package producer_test

import (
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"fmt"
	"path/filepath"
	"testing"
	"time"
	"uuid"

	"hollowcast"
	"hollowcast/hollowcasttest"
	"hollowcast/producer"
)

// percent has only the methods of encoding/json/v2, which encoding/json calls too.
type percent float64

func (p percent) MarshalJSONTo(out *jsontext.Encoder) error {
	return jsonv2.MarshalEncode(out, float64(p*100))
}

func (p *percent) UnmarshalJSONFrom(in *jsontext.Decoder) error {
	err := jsonv2.UnmarshalDecode(in, (*float64)(p))
	*p /= 100
	return err
}

// noticed records the JSON that it gets.
type noticed struct{ text string }

func (n *noticed) UnmarshalJSONFrom(in *jsontext.Decoder) error {
	value, err := in.ReadValue()
	n.text = string(value)
	return err
}

func TestTheStreamingMethodsOfJSONAreCalled(t *testing.T) {
	given := []holder[percent]{{1, 0.25}}
	for _, dataset := range []*hollowcasttest.Dataset{
		hollowcasttest.New(t).Produce(producer.All(given)), hollowcasttest.New(t).Publish("Holder", "ID", given[0]),
	} {
		state := dataset.Open(hollowcast.RequireStruct[holder[percent]]("Holder")).State()
		equal(t, decoded[holder[float64]](t, state, "Holder", 1).Value, 25.0)
		equal(t, decoded[holder[percent]](t, state, "Holder", 1), given[0])
	}
	state := hollowcasttest.New(t).Produce(producer.All([]holder[*int]{{1, new(7)}, {2, nil}})).Open().State()
	equal(t, decoded[holder[noticed]](t, state, "Holder", 1).Value.text, "7")
	equal(t, decoded[holder[noticed]](t, state, "Holder", 2).Value.text, "null")
}

func TestTheOptionEmbedFlattensAStruct(t *testing.T) {
	type audit struct{ Took time.Duration }
	type job struct {
		ID    int   `hollowcast:"key"`
		Audit audit `json:",embed"`
	}
	given := job{1, audit{time.Second}}
	for _, dataset := range []*hollowcasttest.Dataset{
		hollowcasttest.New(t).Produce(producer.All([]job{given})), hollowcasttest.New(t).Publish("Job", "ID", given),
	} {
		state := dataset.Open(hollowcast.Require("Job", map[string]string{"Took": "duration(ns)"})).State()
		equal(t, decoded[job](t, state, "Job", 1), given)
	}
}

func TestAFieldForAllOtherNamesIsRefused(t *testing.T) {
	type open struct {
		ID   int            `hollowcast:"key"`
		Rest map[string]any `json:",embed"`
	}
	_, err := publish(t, filepath.Join(t.TempDir(), "dataset"), producer.All([]open{{ID: 1}}))
	fails(t, err, hollowcast.ErrInvalid, "Open.Rest has the option embed")
	record, _ := hollowcasttest.New(t).Produce(holding(map[string]int{"ID": 7})).Open().State().Table("Holder").Get(1)
	for _, target := range []any{new(open), new(holder[open])} {
		fails(t, record.Decode(target), hollowcast.ErrInvalid, "Rest of producer_test.open has the option embed")
	}
}

func TestAStrictFieldReadsOnlyItsExactName(t *testing.T) {
	type strict struct {
		ID    int  `json:"ID,case:strict"`
		Value *int `json:"value,case:strict"`
	}
	var expected strict
	equal(t, json.Unmarshal([]byte(`{"ID":1,"Value":7}`), &expected), nil)
	state := hollowcasttest.New(t).Produce(holding(7)).Open().State()
	equal(t, decoded[strict](t, state, "Holder", 1), expected)
}

func TestInvalidUTF8DoesNotFindTheReplacementCharacter(t *testing.T) {
	type name struct{ Text string }
	type entry struct {
		Name name `hollowcast:"key,json"`
	}
	given := entry{name{"<\ufffd>"}}
	state := hollowcasttest.New(t).Produce(producer.All([]entry{given})).Open().State()
	equal(t, decoded[entry](t, state, "Entry", given.Name), given)
	_, isFound := state.Table("Entry").Get(name{"<\xff>"})
	equal(t, isFound, false)
}

func TestTheStandardUUIDIsALogicalType(t *testing.T) {
	type entry struct {
		ID uuid.UUID `hollowcast:"key"`
	}
	given := entry{uuid.NewV7()}
	dataset := hollowcasttest.New(t).Produce(producer.All([]entry{given}))
	state := dataset.Open(hollowcast.Require("Entry", map[string]string{"ID": "uuid"})).State()
	equal(t, decoded[entry](t, state, "Entry", given.ID), given)
	equal(t, decoded[entry](t, state, "Entry", fmt.Sprint(given.ID)), given)
}
