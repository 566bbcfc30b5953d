// Package hollowcasttest publishes records in the tests of a program that reads a dataset.
package hollowcasttest

import (
	"bytes"
	"cmp"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"hollowcast"
)

// Dataset is a dataset in a temporary folder, which is removed when the test ends.
type Dataset struct {
	// URL is the folder of the dataset.
	URL string

	test           testing.TB
	stateDirectory string
	consumers      []*hollowcast.Consumer
}

// New creates a dataset without versions. It needs the program hollowcast, as [hollowcast.Agent] does.
func New(test testing.TB) *Dataset {
	folder := test.TempDir()
	return &Dataset{URL: filepath.Join(folder, "dataset"), test: test, stateDirectory: filepath.Join(folder, "state")}
}

// Publish replaces the records of a type by values that encoding/json writes as objects. key names the fields of the
// key, separated by commas. When Publish returns, all consumers of [Dataset.Open] have seen the new version.
func (d *Dataset) Publish(typeName, key string, records ...any) *Dataset {
	d.test.Helper()
	var input bytes.Buffer
	for _, record := range records {
		if err := json.NewEncoder(&input).Encode(record); err != nil {
			d.test.Fatal(err)
		}
	}
	program := cmp.Or(os.Getenv("HOLLOWCAST_PROGRAM"), "hollowcast")
	publish := exec.CommandContext(d.test.Context(), program, "publish", d.URL, "-", "--format", "jsonl",
		"--type", typeName, "--key", key, "--allow-shrink", "--allow-missing", "--state-dir", d.stateDirectory)
	publish.Stdin = &input
	if output, err := publish.CombinedOutput(); err != nil {
		d.test.Fatalf("cannot publish: %v\n%s", err, output)
	}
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
