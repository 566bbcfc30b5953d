// Package hollowcasttest publishes records in the tests of a program that reads a dataset.
package hollowcasttest

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"hollowcast"
	"hollowcast/producer"
)

// Dataset is a dataset in a temporary folder, which is removed when the test ends.
type Dataset struct {
	// URL is the folder of the dataset.
	URL string

	test           testing.TB
	stateDirectory string
	consumers      []*hollowcast.Consumer
	expected       *hollowcast.Expectation
	// stated has the kinds of [Dataset.Columns] by type and column, and unused the columns that no version has yet.
	stated map[string]map[string]string
	unused map[string][]string
}

// New creates a dataset without versions. It needs the program hollowcast, as [hollowcast.Agent] does.
func New(test testing.TB) *Dataset {
	folder := test.TempDir()
	return &Dataset{
		URL: filepath.Join(folder, "dataset"), test: test, stateDirectory: filepath.Join(folder, "state"),
		expected: hollowcast.Expect(""), stated: map[string]map[string]string{}, unused: map[string][]string{},
	}
}

// Like gives later versions all types and fields that generated code expects, also those that no record has.
func (d *Dataset) Like(expected *hollowcast.Expectation) *Dataset {
	d.expected = expected
	return d
}

// Columns states types as --column of `hollowcast publish` does, such as "price=decimal(9,2)". They prevail over
// those of [Dataset.Like].
func (d *Dataset) Columns(typeName string, columns ...string) *Dataset {
	d.test.Helper()
	if d.stated[typeName] == nil {
		d.stated[typeName] = map[string]string{}
	}
	for _, column := range columns {
		at := strings.LastIndexByte(column, '=')
		if at < 0 {
			d.test.Fatalf("expected a column and its type, such as price=Float64, but found %q", column)
		}
		d.stated[typeName][column[:at]] = strings.TrimSuffix(column[at+1:], "?")
		d.unused[typeName] = append(d.unused[typeName], column[:at])
	}
	return d
}

// Publish replaces the records of a type by values that encoding/json writes as objects. key names the fields of the
// key, separated by commas. When Publish returns, all consumers of [Dataset.Open] have seen the new version.
//
// Unless a column has a stated type, floats, times, durations, decimals, UUIDs and addresses keep theirs.
func (d *Dataset) Publish(typeName, key string, records ...any) *Dataset {
	d.test.Helper()
	input := newInput(d.expected.Columns(typeName))
	maps.Copy(input.stated, d.stated[typeName])
	// The program reports those that are misspelled.
	for _, column := range d.unused[typeName] {
		input.kinds[column] = input.stated[column]
	}
	delete(d.unused, typeName)
	for _, record := range records {
		if err := input.add(record); err != nil {
			d.test.Fatal(err)
		}
	}
	arguments := []string{"--type", typeName, "--key=" + key}
	if key == "" {
		arguments[2] = "--no-key"
	}
	for column, kind := range input.kinds {
		arguments = append(arguments, "--column="+typeName+"="+column+"="+kind)
	}
	// A test may depart from the expected schema on purpose, with another key or a second Like.
	if !d.isAsExpected() || d.run(input, append(arguments, "--declare", d.declarations())) != nil {
		if err := d.run(input, arguments); err != nil {
			d.test.Fatal(err)
		}
	}
	return d.refresh()
}

// Produce publishes structs or changes as [producer.Publish] does, such as producer.All(items). Types may shrink, lose
// fields or become empty. When Produce returns, all consumers of [Dataset.Open] have seen the new version.
func (d *Dataset) Produce(options ...producer.Option) *Dataset {
	d.test.Helper()
	own := []producer.Option{
		producer.StateDirectory(d.stateDirectory), producer.Like(d.expected), producer.AllowShrink(), producer.AllowEmpty(),
		producer.AllowMissing("*"), producer.Arguments("--new-type"),
	}
	if _, err := producer.Publish(d.test.Context(), d.URL, append(own, options...)...); err != nil {
		d.test.Fatalf("cannot publish: %v", err)
	}
	return d.refresh()
}

// Reference declares that a field holds keys of another type, as --reference of `hollowcast publish` does. Both types
// must be published. It creates a version, and later ones keep the reference.
func (d *Dataset) Reference(typeName, field, target string) *Dataset {
	d.test.Helper()
	if err := d.publish("", "--reference="+typeName+"."+field+"="+target); err != nil {
		d.test.Fatal(err)
	}
	return d.refresh()
}

// isAsExpected tells whether [Dataset.Like] has given a schema that [Dataset.Columns] does not contradict.
func (d *Dataset) isAsExpected() bool {
	for typeName, stated := range d.stated {
		for column, kind := range d.expected.Columns(typeName) {
			if cmp.Or(stated[column], kind) != kind {
				return false
			}
		}
	}
	return d.expected.String() != ""
}

// declarations writes the expected schema to a file, and returns its path.
func (d *Dataset) declarations() string {
	d.test.Helper()
	path := d.URL + ".declarations"
	if err := os.WriteFile(path, []byte(d.expected.String()), 0o600); err != nil {
		d.test.Fatal(err)
	}
	return path
}

func (d *Dataset) run(input *input, arguments []string) error {
	own := []string{
		"-", "--format=jsonl", "--allow-shrink", "--allow-empty", "--allow-missing=*", "--new-type", "--widen",
	}
	return d.publish(input.lines.String(), append(own, arguments...)...)
}

func (d *Dataset) publish(input string, arguments ...string) error {
	program := cmp.Or(os.Getenv("HOLLOWCAST_PROGRAM"), "hollowcast")
	publish := exec.CommandContext(d.test.Context(), program, "publish", d.URL, "--state-dir", d.stateDirectory)
	publish.Args, publish.Stdin = append(publish.Args, arguments...), strings.NewReader(input)
	if output, err := publish.CombinedOutput(); err != nil {
		return fmt.Errorf("cannot publish: %w\n%s", err, output)
	}
	return nil
}

func (d *Dataset) refresh() *Dataset {
	for _, consumer := range d.consumers {
		// A refusal may be what the test is about. It is in the status of the consumer.
		_ = consumer.Refresh(d.test.Context())
	}
	return d
}

// Open opens a consumer, which is closed when the test ends.
func (d *Dataset) Open(options ...hollowcast.Option) *hollowcast.Consumer {
	d.test.Helper()
	if _, err := os.Stat(d.URL); err != nil {
		d.test.Fatal("the dataset has no version to open; call Publish first")
	}
	options = append([]hollowcast.Option{hollowcast.Agent("", "--state-dir", d.stateDirectory)}, options...)
	consumer, err := hollowcast.Open(d.test.Context(), d.URL, options...)
	if err != nil {
		d.test.Fatal(err)
	}
	d.test.Cleanup(func() { _ = consumer.Close() })
	d.consumers = append(d.consumers, consumer)
	return consumer
}
