// The probe in Go. probes.py describes its requests.
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"log"
	"os"
	"strings"
	"sync"
	"time"

	"hollowcast"
	"hollowcast/producer"
)

// warnings collects the lines of the default logger.
type warnings struct {
	mutex sync.Mutex
	lines []string
}

func (w *warnings) Write(line []byte) (int, error) {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	w.lines = append(w.lines, string(line))
	return len(line), nil
}

func (w *warnings) take() []string {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	taken := append([]string{}, w.lines...)
	w.lines = nil
	return taken
}

var consumers = map[string]*hollowcast.Consumer{}

func perform(ctx context.Context, verb string, words []string, answer map[string]any) error {
	switch verb {
	case "open":
		return open(ctx, words[0], words[1], words[3:])
	case "refresh":
		return consumers[words[0]].Refresh(ctx)
	case "close":
		defer delete(consumers, words[0])
		return consumers[words[0]].Close()
	case "publish":
		return publish(ctx, words[0], words[1], words[2], words[3:])
	}
	return performForPrices(ctx, verb, words, answer)
}

func open(ctx context.Context, name, url string, types []string) error {
	fields := map[string]string{}
	for _, word := range types {
		field, fieldType, _ := strings.Cut(word, "=")
		fields[field] = fieldType
	}
	consumer, err := hollowcast.Open(ctx, url,
		hollowcast.Name(name), hollowcast.Require("Item", fields), hollowcast.Poll(time.Hour))
	if err == nil {
		consumers[name] = consumer
	}
	return err
}

func publish(ctx context.Context, url, shape, words string, records []string) error {
	options := []producer.Option{shapes[shape](records)}
	for word := range strings.SplitSeq(words, ",") {
		switch name, value, _ := strings.Cut(word, "="); name {
		case "":
		case "allow-missing":
			options = append(options, producer.AllowMissing(strings.Fields(value)...))
		case "allow-shrink":
			options = append(options, producer.AllowShrink())
		case "max-removed":
			options = append(options, producer.MaxRemoved(value))
		case "keep-type":
			options = append(options, producer.KeepType(value))
		case "drop-type":
			options = append(options, producer.DropType(value))
		case "accept-break":
			options = append(options, producer.AcceptBreak())
		case "dry-run":
			options = append(options, producer.DryRun())
		default:
			options = append(options, producer.Arguments("--"+word))
		}
	}
	_, err := producer.Publish(ctx, url, options...)
	return err
}

func observe(consumer *hollowcast.Consumer) map[string]any {
	state := consumer.State()
	first, _ := state.Table("Item").Get(1)
	second, _ := state.Table("Item").Get(2)
	var metrics strings.Builder
	must(hollowcast.WriteMetrics(&metrics, consumer))
	return map[string]any{
		"version":  state.Version(),
		"records":  []hollowcast.Record{first, second},
		"unfilled": consumer.Status().UnfilledFields,
		"metrics":  metrics.String(),
	}
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}

func main() {
	logged := &warnings{}
	log.SetOutput(logged)
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		words := strings.Split(input.Text(), "\t")
		answer := map[string]any{}
		err := perform(context.Background(), words[0], words[1:], answer)
		if consumer, isOpen := consumers[words[1]]; isOpen {
			answer = observe(consumer)
		}
		if err != nil {
			answer["error"] = err.Error()
		}
		answer["warnings"] = logged.take()
		must(json.NewEncoder(os.Stdout).Encode(answer))
	}
}
