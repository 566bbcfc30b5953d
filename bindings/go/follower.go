package hollowcast

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"hollowcast/internal/lines"
)

const (
	firstRetry   = 50 * time.Millisecond
	longestRetry = 10 * time.Second
)

// features are those that any view may need.
var features = []string{
	indexOnLongDecimal, packedRowsFeature, periodsFeature, exclusiveStart, cellsFeature, referencesFeature,
}

// follower is the goroutine of a consumer that talks to one agent after the other.
type follower struct {
	*Consumer
	// started gets the result of the first start, and is nil afterwards.
	started chan<- error
	// isDecided is set when the first start fails, or when Open returns without its result.
	isDecided atomic.Bool
	retry     time.Duration
}

// startsWithRecordedState tells whether Open can return while the agent still waits for a newer version. If so, the
// follower goes on even if that agent is lost.
func (f *follower) startsWithRecordedState() bool {
	state := f.State()
	if state == nil || !f.isDecided.CompareAndSwap(false, true) {
		return false
	}
	slog.Warn("hollowcast: the first refresh takes long; serving the recorded version until it succeeds",
		"version", state.version)
	return true
}

func (f *follower) run() {
	defer close(f.closed)
	defer func() { process.show(f.State(), nil) }()
	for {
		err := f.converse()
		if f.isClosing() {
			return
		}
		if f.started != nil && err != errAgentHangs && !errors.Is(err, errNoSocket) &&
			f.isDecided.CompareAndSwap(false, true) {
			f.started <- err
			return
		}
		f.update(func() { f.status.Err = &failure{err, err.Error()} })
		f.fail(err)
		f.retry = min(max(2*f.retry, firstRetry), longestRetry)
		select {
		case <-f.closing:
			return
		case <-time.After(f.retry):
		}
	}
}

// converse talks to one agent, and returns why that has ended.
func (f *follower) converse() error {
	hello := f.options.hello
	if state := f.State(); state != nil {
		hello += lines.Format("have", state.content)
		for _, table := range state.tables {
			hello += lines.Format("key", append([]string{table.name}, table.keyNames()...)...)
		}
	}
	if version := f.pinned.Load(); version != 0 {
		hello += lines.Format("pinned", strconv.FormatUint(version, 10))
	}
	connection := &connection{note: f.note, arrived: make(chan struct{}, 1), ended: make(chan struct{})}
	start, err := connect(f.options, connection, hello+"ping\nstart\n")
	if err != nil {
		return err
	}
	defer connection.close()
	f.update(func() {
		if f.connection = connection; f.complaint.isRecent(f.State()) {
			connection.send(f.complaint.line)
		}
	})
	go connection.watch(f.closing, f.options.tick)
	for {
		message, err := connection.next()
		if err != nil {
			return err
		}
		f.handle(connection, message)
		select {
		case err := <-start:
			if err != nil {
				return err
			}
			if f.retry = 0; f.started != nil {
				f.started <- nil
				f.started = nil
			}
		default:
		}
	}
}

// advised returns the error in a line of the agent, with the remedy in Go.
func advised(line lines.Line) error {
	text := line.Text(2)
	if line.Word(3) == "no-state-directory" {
		text += "; in Go, pass the option StateDirectory, or set HOLLOWCAST_STATE_DIR"
	}
	return &failure{kinds[line.Word(1)], text}
}

// note keeps the status current, also while a listener runs. It tells whether nothing is left for handle.
func (c *Consumer) note(message []lines.Line) bool {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	switch line := message[0]; line[0] {
	case "view", "done", "error", "awaited", "release", "warning", "reads-unfilled":
		return false
	case "failure":
		c.status.Err = &failure{kinds[line.Word(1)], line.Text(2)}
		return false
	case "refreshed":
		c.status.Err = nil
	case "status":
		c.status.ConfirmedAt, c.status.Hold = time.UnixMilli(int64(line.Number(1))), line.Text(4)
		c.status.Newest, c.status.Target = line.Number(2), line.Number(3)
		c.packing = line.Text(5)
		c.oldFiles.unload()
	case "metrics":
		c.metrics = &message
	}
	return true
}

func (f *follower) handle(connection *connection, message []lines.Line) {
	switch line := message[0]; line[0] {
	case "view":
		f.answer(connection, message)
	case "done":
		connection.finish(nil)
	case "error":
		connection.finish(advised(line))
	case "awaited":
		connection.waits.finish(line)
	case "failure":
		f.fail(&failure{kinds[line.Word(1)], line.Text(2)})
	case "warning":
		slog.Warn("hollowcast: " + line.Text(1))
	case "reads-unfilled":
		f.fields.add(line)
	case "release":
		process.release()
		connection.send("released\n")
	}
}

// answer shows a view, or tells the agent why not.
func (f *follower) answer(connection *connection, view []lines.Line) {
	for _, line := range view {
		if line[0] == "needs" && !slices.Contains(features, line.Word(1)) &&
			(line.Word(1) != partialTypes || !f.options.hasPart) {
			reason := "it needs the feature " + strings.Join(line.From(1), " ") + ", which this release of the Go reader lacks"
			if line.Word(1) == partialTypes {
				reason = "it has only one partition of a type, but the program has asked for the whole type"
			}
			connection.send(lines.Format("refuse", reason))
			return
		}
	}
	old := f.State()
	next, err := (&viewReader{before: old, folder: connection.link.folder, used: f.used, fields: f.fields}).read(view)
	if err != nil {
		connection.send(lines.Format("failed", err.Error()))
		return
	}
	f.fields.connect(connection)
	isSame := old != nil && old.content == next.content
	if isSame {
		next.derived = old.derived
	} else if refusal := f.admit(old, next, view[0].Word(4) == "known"); refusal != "" {
		connection.send(refusal)
		process.show(nil, nil)
		return
	}
	f.fields.show(next, isSame)
	f.state.Store(next)
	f.update(func() { f.oldFiles.replace(old, next) })
	connection.send("ok\n")
	if !isSame {
		for _, listener := range f.options.onChange {
			tell(func() { listener(old, next) })
		}
	}
	process.show(old, next)
}

// admit prepares the switch to another version, or returns the line with which the program refuses it.
func (f *follower) admit(old, next *State, isKnown bool) string {
	if !isKnown {
		if err := f.test(old, next); err != nil {
			return lines.Format("refuse", shortened(err.Error()))
		}
	} else if old == nil {
		// An earlier run has accepted this version, but the agent has yet to learn what the program needs.
		for _, test := range f.options.requirements {
			_ = test(next)
		}
	}
	for _, derivation := range f.options.derivations {
		if err := derivation.run(old, next); err != nil {
			return lines.Format("refuse", shortened(err.Error()), "retry")
		}
	}
	return ""
}

func (f *follower) test(old, next *State) (err error) {
	defer func() {
		if problem := recover(); problem != nil {
			err = fmt.Errorf("the test panicked: %v", problem)
		}
	}()
	if old != nil && (old.dataset != next.dataset || old.version >= next.version) {
		old = nil
	}
	for _, test := range f.options.tests {
		if err := test(old, next); err != nil {
			return err
		}
	}
	return nil
}

func (f *follower) fail(err error) {
	for _, listener := range f.options.onFailure {
		tell(func() { listener(err) })
	}
	if len(f.options.onFailure) == 0 {
		slog.Warn("hollowcast: the refresh failed", "error", err)
	}
}

func tell(listener func()) {
	defer func() {
		if problem := recover(); problem != nil {
			slog.Error("hollowcast: a listener panicked", "panic", problem)
		}
	}()
	listener()
}
