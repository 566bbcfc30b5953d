package hollowcast

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"

	"hollowcast/internal/lines"
)

// Metric is a family of samples, as `hollowcast serve` has it.
type Metric struct {
	// Kind is "gauge", "counter" or "histogram".
	Name, Kind, Help string
	Samples          []Sample
}

// Sample is one value of a [Metric]. The names in a histogram end with _bucket, _sum and _count.
type Sample struct {
	Name   string
	Labels map[string]string
	Value  float64
}

// MetricsName sets the label "dataset" of the metrics. By default, it is the last part of the URL.
func MetricsName(name string) Option { return func(all *options) { all.metricsName = name } }

// Metrics returns the metrics of one or more consumers, and never waits for an agent.
//
// Of samples with the same name and labels, it returns the first. [MetricsName] tells such consumers apart.
func Metrics(consumers ...*Consumer) (metrics []Metric) {
	seen := map[string]bool{}
	for _, consumer := range consumers {
		var block []lines.Line
		var isFailing bool
		consumer.update(func() { block, isFailing = *consumer.metrics, consumer.status.Err != nil })
		at := -1
		for _, line := range block {
			if line[0] == "family" {
				if at = slices.IndexFunc(metrics, func(known Metric) bool { return known.Name == line.Text(1) }); at < 0 {
					at, metrics = len(metrics), append(metrics, Metric{Name: line.Text(1), Kind: line.Text(2), Help: line.Text(3)})
				}
			} else if line[0] == "sample" && at >= 0 {
				sample := sampleOf(line)
				if isFailing && sample.Name == "hollowcast_refresh_failing" {
					sample.Value = 1
				}
				if series := sample.series(); !seen[series] {
					seen[series], metrics[at].Samples = true, append(metrics[at].Samples, sample)
				}
			}
		}
	}
	return metrics
}

// WriteMetrics writes [Metrics] in the text format of Prometheus, whose content type is "text/plain; version=0.0.4".
func WriteMetrics(output io.Writer, consumers ...*Consumer) error {
	var text bytes.Buffer
	for _, metric := range Metrics(consumers...) {
		fmt.Fprintf(&text, "# HELP %s %s\n# TYPE %[1]s %[3]s\n", metric.Name, helpEscapes.Replace(metric.Help), metric.Kind)
		for _, sample := range metric.Samples {
			fmt.Fprintln(&text, sample.series(), strconv.FormatFloat(sample.Value, 'f', -1, 64))
		}
	}
	_, err := text.WriteTo(output)
	return err
}

var (
	helpEscapes  = strings.NewReplacer(`\`, `\\`, "\n", `\n`)
	labelEscapes = strings.NewReplacer(`\`, `\\`, "\n", `\n`, `"`, `\"`)
)

func sampleOf(line lines.Line) Sample {
	sample := Sample{Name: line.Text(1), Labels: map[string]string{}}
	sample.Value, _ = strconv.ParseFloat(line.Text(2), 64)
	for at := 3; at+1 < len(line); at += 2 {
		sample.Labels[line.Text(at)] = line.Text(at + 1)
	}
	return sample
}

func (s Sample) series() string {
	var labels []string
	for _, name := range slices.Sorted(maps.Keys(s.Labels)) {
		labels = append(labels, name+`="`+labelEscapes.Replace(s.Labels[name])+`"`)
	}
	if labels == nil {
		return s.Name
	}
	return s.Name + "{" + strings.Join(labels, ",") + "}"
}
