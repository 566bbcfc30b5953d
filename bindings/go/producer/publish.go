// Package producer publishes Go structs as the versions of a dataset. It runs the program hollowcast for each version.
//
// Fields have the names that encoding/json gives them. The tag hollowcast has these words, separated by commas:
//
//	key              the field is a part of the key; the parts have the order of their fields
//	references=Type  the field holds keys of that type
//	set              the slice is stored sorted, without duplicates
//	text, json       the value is stored by MarshalText or as JSON, and is not checked by reading it back
//	include          the value is published although a MarshalJSON or MarshalText may hide it
//	date, uuid, …    a logical type, such as decimal(9,2) or timestamp(us,utc)
//
// A type has the name of its struct, with a capital letter. On a field _, name=Type gives it another one, and nokey
// allows a type without a key.
package producer

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	"hollowcast"
	"hollowcast/internal/launch"
)

// withheldStatus means that the version is published, but an abort or a rollback holds it. The notes warn of that.
const withheldStatus = 13

// Result describes the newest version after [Publish], or the one that a [DryRun] would make.
type Result struct {
	Version uint64
	// Changed is false if the dataset had these records already, so that there is no new version.
	Changed bool
	// Notes has what the program has to say, such as that consumers are held at another version. Its lines
	// that begin with "warning: " are also logged with log/slog.
	Notes string
}

// RefusedError means that checks have refused a version. Nothing was published. Its kind is [hollowcast.ErrInvalid].
type RefusedError struct {
	Findings []Finding
}

// Finding is a problem that a check has found.
type Finding struct {
	// Check names the check, such as "minimum count".
	Check   string `json:"check"`
	Message string `json:"message"`
}

func (r *RefusedError) Error() string {
	text := "the version was refused:"
	for _, finding := range r.Findings {
		text += "\n  " + finding.Check + ": " + finding.Message
	}
	return text
}

func (r *RefusedError) Unwrap() error { return hollowcast.ErrInvalid }

// kinds has the errors for the exit statuses of the program.
var kinds = map[int]error{
	2: hollowcast.ErrInvalid, 3: hollowcast.ErrInvalid, 4: hollowcast.ErrNotFound, 5: hollowcast.ErrConflict,
	6: hollowcast.ErrUnavailable, 7: hollowcast.ErrCorrupt,
}

// cycle is one call of [Publish].
type cycle struct {
	program, stateDirectory string
	expected                *hollowcast.Expectation
	arguments               []string
	inputs                  []input
	keys                    map[reflect.Type][]string
	included                map[reflect.Type]bool
	// like has the types of expected. stored asks the program for those of the dataset, once.
	like   *storedTypes
	stored func() (*storedTypes, error)
	// files are the open files of the program, from descriptor 3 on, and names what they are called in errors.
	files []*os.File
	names []string
}

// Publish makes one version of the dataset at url, which it creates if need be. The options have the records: either
// [All] of some types, or changes by [Upsert] and [Delete]. Other types stay as they are.
//
// All records are read before the dataset is changed. After [hollowcast.ErrUnavailable] or the end of ctx, the version
// may have been published all the same; it is safe to call Publish again. An interrupted cycle can hold the dataset for
// 15 s, during which the error is [hollowcast.ErrConflict].
func Publish(ctx context.Context, url string, options ...Option) (Result, error) {
	c := &cycle{program: cmp.Or(os.Getenv("HOLLOWCAST_PROGRAM"), "hollowcast"), expected: hollowcast.Expect("")}
	c.keys, c.included = map[reflect.Type][]string{}, map[reflect.Type]bool{}
	for _, option := range options {
		option(c)
	}
	for _, argument := range c.arguments {
		if name, _, _ := strings.Cut(argument, "="); name == "--column" {
			return Result{}, invalid("--column has no effect on a producer, whose structs decide the types of their fields; " +
				"give the field a tag such as hollowcast:\"decimal(9,2)\"")
		}
	}
	defer func() {
		for _, file := range c.files {
			_ = file.Close()
		}
	}()
	if c.stateDirectory != "" {
		c.arguments = append(c.arguments, "--state-dir="+c.stateDirectory)
	}
	question := append(slices.Clone(c.arguments), "--stored-types")
	c.like, c.stored = parseStored(c.expected.String()), sync.OnceValues(func() (*storedTypes, error) {
		output, _, err := c.run(ctx, url, question)
		return parseStored(string(output)), err
	})
	if err := c.write(ctx); err != nil {
		return Result{}, err
	}
	output, notes, err := c.run(ctx, url, c.arguments)
	if err != nil {
		return Result{}, err
	}
	for line := range strings.SplitSeq(notes, "\n") {
		if warning, ok := strings.CutPrefix(line, "warning: "); ok {
			slog.WarnContext(ctx, "hollowcast: "+warning)
		}
	}
	return resultOf(output, notes)
}

// run runs `hollowcast publish`, and returns its standard output and its messages.
func (c *cycle) run(ctx context.Context, url string, arguments []string) ([]byte, string, error) {
	var output, notes bytes.Buffer
	command := exec.CommandContext(ctx, c.program, append([]string{"publish", url, "--json", "--format=jsonl"}, arguments...)...)
	command.Stdout, command.Stderr, command.ExtraFiles = &output, &notes, c.files
	// An interrupted program aborts its uploads, whose parts would stay in the store.
	command.Cancel, command.WaitDelay = func() error { return command.Process.Signal(os.Interrupt) }, 10*time.Second
	err := command.Run()
	text, status := strings.TrimSpace(notes.String()), command.ProcessState.ExitCode()
	for at := len(c.names) - 1; at >= 0; at-- {
		text = strings.ReplaceAll(text, pathOf(at), c.names[at])
	}
	switch {
	case status == 0 || status == withheldStatus || status == 3 && output.Len() > 0:
		return output.Bytes(), text, nil
	case ctx.Err() != nil:
		return nil, "", ctx.Err()
	case command.Process == nil:
		return nil, "", fmt.Errorf("cannot start the hollowcast CLI: %w", launch.Explain(command, err))
	case status == launch.LoaderStatus:
		return nil, "", fmt.Errorf("%s exists but cannot run: %s; %s (%w)", command.Path, text, launch.LoaderAdvice, err)
	default:
		return nil, "", fmt.Errorf("%w: %s", cmp.Or(kinds[status], err), strings.Replace(text, "error: ", "", 1))
	}
}

func resultOf(output []byte, notes string) (Result, error) {
	var report struct {
		Outcome  string
		Version  uint64
		Findings []json.RawMessage
	}
	if err := json.Unmarshal(output, &report); err != nil {
		return Result{}, fmt.Errorf("cannot read the answer of hollowcast: %w", err)
	} else if report.Outcome != "refused" {
		return Result{report.Version, report.Outcome == "published", notes}, nil
	}
	refused := &RefusedError{make([]Finding, len(report.Findings))}
	for at, raw := range report.Findings {
		// A dry run has texts.
		if finding := &refused.Findings[at]; json.Unmarshal(raw, finding) != nil {
			_ = json.Unmarshal(raw, &finding.Message)
			finding.Check = "empty"
			if check, message, ok := strings.Cut(finding.Message, ": "); ok {
				*finding = Finding{check, message}
			}
		}
	}
	return Result{}, refused
}

// newFile returns a file that the program gets after the prefix of an argument. It has no name in any folder, so not
// even a crash leaves it behind.
func (c *cycle) newFile(prefix, name string) (*os.File, error) {
	file, err := os.CreateTemp("", "hollowcast-")
	if err != nil {
		cache, _ := os.UserCacheDir()
		folder := cmp.Or(c.stateDirectory, os.Getenv("HOLLOWCAST_STATE_DIR"), filepath.Join(cmp.Or(cache, "/var/cache"), "hollowcast"))
		_ = os.MkdirAll(folder, 0o700)
		var other error
		if file, other = os.CreateTemp(folder, ".records-"); other != nil {
			return nil, fmt.Errorf("no folder takes the records; set TMPDIR or StateDirectory: %w", errors.Join(err, other))
		}
	}
	c.arguments = append(c.arguments, prefix+pathOf(len(c.files)))
	c.files, c.names = append(c.files, file), append(c.names, name)
	return file, os.Remove(file.Name())
}

func pathOf(file int) string { return fmt.Sprint("/dev/fd/", 3+file) }

func invalid(format string, values ...any) error {
	return fmt.Errorf("%w: %w", hollowcast.ErrInvalid, fmt.Errorf(format, values...))
}
