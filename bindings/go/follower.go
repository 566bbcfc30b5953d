package hollowcast

import (
	"errors"
	"fmt"
	"log/slog"
	"runtime"
	"strconv"
	"strings"
	"time"

	"hollowcast/internal/lines"
)

const (
	firstRetry   = 50 * time.Millisecond
	longestRetry = 10 * time.Second
	// Old mappings cause no garbage collection, however large they are. Beyond these limits, one is forced.
	mostRetiredBytes = 64 << 20
	mostRetiredFiles = 2000
	collectionPause  = time.Second
)

// follower is the goroutine of a consumer that talks to one agent after the other.
type follower struct {
	*Consumer
	// started gets the result of the first start, and is nil afterwards.
	started     chan<- error
	retry       time.Duration
	collectedAt time.Time
}

func (f *follower) run() {
	defer close(f.closed)
	for {
		connection, err := connect(f.options)
		// A sidecar may not listen yet.
		mayComeLater := errors.Is(err, ErrUnavailable)
		if err == nil {
			err = f.converse(connection)
		}
		if f.isClosing() {
			return
		}
		if f.started != nil && !mayComeLater {
			f.started <- err
			return
		}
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
func (f *follower) converse(connection *connection) error {
	over := make(chan struct{})
	defer close(over)
	defer connection.close()
	hello := f.options.hello
	if state := f.State(); state != nil {
		hello += lines.Format("have", state.content)
	}
	if version := f.pinned.Load(); version != 0 {
		hello += lines.Format("pinned", strconv.FormatUint(version, 10))
	}
	start := connection.request(hello + "start\n")
	f.update(func() { f.connection = connection })
	go f.leaveWhenClosing(connection, over)
	for {
		line, err := lines.Read(connection.input)
		if err != nil || f.handle(connection, line) != nil {
			return errAgentLost
		}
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

func (f *follower) leaveWhenClosing(connection *connection, over <-chan struct{}) {
	select {
	case <-over:
	case <-f.closing:
		deadline := time.AfterFunc(leavePatience, connection.end)
		defer deadline.Stop()
		connection.send("leave\n")
		<-over
	}
}

func (f *follower) handle(connection *connection, line lines.Line) error {
	switch line[0] {
	case "view":
		var view []lines.Line
		for line[0] != "end" {
			view = append(view, line)
			var err error
			if line, err = lines.Read(connection.input); err != nil {
				return err
			}
		}
		f.answer(connection, view)
	case "done":
		connection.finish(nil)
	case "error":
		connection.finish(&failure{kinds[line.Word(1)], line.Text(2)})
	case "awaited":
		connection.waits.finish(line)
	case "failure":
		f.fail(&failure{kinds[line.Word(1)], line.Text(2)})
	case "refreshed":
		f.update(func() { f.status.Err = nil })
	case "status":
		confirmedAt := time.UnixMilli(int64(line.Number(1)))
		f.update(func() {
			f.status = Status{confirmedAt, line.Number(2), line.Number(3), line.Text(4), f.status.Err, 0}
		})
	}
	return nil
}

// answer shows a view, or tells the agent why not.
func (f *follower) answer(connection *connection, view []lines.Line) {
	for _, line := range view {
		if line[0] == "needs" && (line.Word(1) != partialTypes || !f.options.hasPart) {
			reason := "it needs the feature " + strings.Join(line.From(1), " ") + ", which this release of the Go reader lacks"
			if line.Word(1) == partialTypes {
				reason = "it has only a part of a type, but the program has not asked for one"
			}
			connection.send(lines.Format("refuse", reason))
			return
		}
	}
	old := f.State()
	next, err := (&viewReader{before: old, folder: connection.folder, used: f.used}).read(view)
	if err != nil {
		connection.send(lines.Format("failed", err.Error()))
		return
	}
	isSame := old != nil && old.content == next.content
	if !isSame && view[0].Word(4) != "known" {
		if err := f.test(old, next); err != nil {
			connection.send(lines.Format("refuse", shortened(err.Error())))
			return
		}
	}
	f.state.Store(next)
	connection.send("ok\n")
	if !isSame {
		for _, listener := range f.options.onChange {
			tell(func() { listener(old, next) })
		}
	}
	f.collectIfDue(next)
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
	f.update(func() { f.status.Err = err })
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

// collectIfDue unmaps the files of old states if they are many, or half as large as the current state.
func (f *follower) collectIfDue(current *State) {
	var bytes int64
	for _, file := range current.files {
		bytes += int64(len(file.bytes))
	}
	retiredBytes, retiredFiles := f.used.bytes.Load()-bytes, f.used.files.Load()-int64(len(current.files))
	isDue := retiredBytes > max(bytes/2, mostRetiredBytes) || retiredFiles > mostRetiredFiles
	if isDue && time.Since(f.collectedAt) > collectionPause {
		f.collectedAt = time.Now()
		go runtime.GC()
	}
}
