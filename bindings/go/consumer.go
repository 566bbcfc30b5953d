package hollowcast

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"hollowcast/internal/lines"
)

// complaintLife is how long a complaint is not sent again, except to a new agent, since the old one may have hung.
const complaintLife = time.Minute

// Consumer keeps the current version of a dataset in memory. It is safe for concurrent use.
//
// If its agent ends or hangs, it keeps its state and starts or finds a new agent.
type Consumer struct {
	options *options
	state   atomic.Pointer[State]
	pinned  atomic.Uint64
	used    *usage
	fields  *fieldWatch
	// requests has room for one, so that a request which nobody waits for cannot pile up behind others.
	requests chan struct{}
	// closing is closed by Close, and closed when the last conversation has ended.
	closing, closed chan struct{}
	closeOnce       sync.Once

	mutex      sync.Mutex
	connection *connection
	status     Status
	// metrics is a pointer, so that the struct stays comparable.
	metrics   *[]lines.Line
	complaint complaint
	packing   string
	oldFiles  *oldFiles
}

// complaint is the last line "problem", about the state with some content.
type complaint struct {
	content, line string
	at            time.Time
}

func (c complaint) isRecent(state *State) bool {
	return state != nil && c.content == state.content && time.Since(c.at) < complaintLife
}

// Status tells how current the state of a consumer is.
type Status struct {
	// ConfirmedAt is when the store last confirmed the state as the one to serve.
	ConfirmedAt time.Time
	// Newest is the newest version of the dataset, and Target the one that this consumer should have.
	Newest, Target uint64
	// Hold tells why the target is not the newest version: "pinned", "held-back", "rolling-out", "halted",
	// "taken-back", or "".
	Hold string
	// Err is the reason why the last refresh failed, or nil.
	Err error
	// MappedBytes is the size of all mapped files, also those of old states that are not collected yet.
	MappedBytes int64
	// UnfilledFields has the fields that the program names and the state does not fill.
	// A program names fields by [Require], generated code, an index, a [Field], or a struct that it decodes.
	UnfilledFields FieldNames
}

// Age returns the time since the state was last confirmed.
func (s Status) Age() time.Duration { return time.Since(s.ConfirmedAt) }

// Open follows the dataset at a URL, such as "./data/movies" or "s3://bucket/movies".
//
// It returns as soon as there is a state: the current version, or the one that the host served last if the store does
// not answer soon. It waits for a first version until ctx ends. Afterwards, ctx has no effect.
//
// If the host has an older version, Open waits for the download of the current one for up to 30 seconds, or until the
// deadline of ctx. It returns with the older version if the download fails, stalls or takes longer.
func Open(ctx context.Context, url string, options ...Option) (*Consumer, error) {
	consumer := &Consumer{
		options: newOptions(url, options), used: &usage{}, metrics: new([]lines.Line), oldFiles: &oldFiles{},
		fields:   newFieldWatch(),
		requests: make(chan struct{}, 1), closing: make(chan struct{}), closed: make(chan struct{}),
	}
	if err := consumer.options.check(); err != nil {
		return nil, err
	}
	if err := consumer.options.choosePacking(); err != nil {
		return nil, err
	}
	consumer.pinned.Store(consumer.options.pinned)
	if consumer.options.leavesOnSignal {
		leavers.add(consumer)
	}
	started := make(chan error, 1)
	following := &follower{Consumer: consumer, started: started}
	go following.run()
	var err error
	select {
	case err = <-started:
	case <-consumer.closing:
		// A signal is about to end the process, and the program should not report an error before that.
		await(consumer.closed, leavePatience)
		time.Sleep(endPatience)
		err = ErrClosed
	case <-ctx.Done():
		if errors.Is(ctx.Err(), context.DeadlineExceeded) && following.startsWithRecordedState() {
			return consumer, nil
		}
		err = errors.Join(ctx.Err(), consumer.Status().Err)
	}
	if err != nil {
		_ = consumer.Close()
		return nil, fmt.Errorf("hollowcast: %w", err)
	}
	return consumer, nil
}

// State returns the current version. It takes no lock, and never waits.
func (c *Consumer) State() *State { return c.state.Load() }

// Status tells how current the state is.
func (c *Consumer) Status() Status {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	status := c.status
	status.MappedBytes, status.UnfilledFields = c.used.bytes.Load(), c.fields.names()
	return status
}

// Refresh looks for a new version now, and returns when the consumer has it. After an error, the state stays in use.
//
// If ctx ends first, Refresh returns its error, and the refresh continues in the background.
func (c *Consumer) Refresh(ctx context.Context) error {
	return c.request(ctx, "refresh\n", func(error) {})
}

// Pin moves this consumer to a version, and keeps it there until [Consumer.Unpin].
func (c *Consumer) Pin(ctx context.Context, version uint64) error {
	return c.request(ctx, lines.Format("pin", strconv.FormatUint(version, 10)), func(err error) {
		if err == nil {
			c.pinned.Store(version)
		}
	})
}

// Unpin ends the pin and refreshes. If the agent got the request, the pin has ended even if that refresh fails.
func (c *Consumer) Unpin(ctx context.Context) error {
	return c.request(ctx, "unpin\n", func(err error) {
		if !errors.Is(err, errAgentLost) {
			c.pinned.Store(0)
		}
	})
}

// ReportProblem complains about the current version, so that its rollout is aborted. That needs a [Name].
// Only the first complaint about a version counts. It never waits for the agent.
func (c *Consumer) ReportProblem(message string) {
	c.update(func() {
		if state := c.State(); !c.complaint.isRecent(state) {
			line := lines.Format("problem", strconv.FormatUint(state.version, 10), shortened(message))
			c.complaint = complaint{state.content, line, time.Now()}
			c.connection.send(line)
		}
	})
}

// Close leaves the fleet and stops following. States and records stay valid. The error is always nil.
func (c *Consumer) Close() error {
	c.beginClosing()
	// A listener or a test of the program may never return.
	await(c.closed, leavePatience+2*endPatience)
	leavers.remove(c)
	return nil
}

func (c *Consumer) beginClosing() { c.closeOnce.Do(func() { close(c.closing) }) }

// request sends a line to the agent. then gets the result, also after ctx has ended.
func (c *Consumer) request(ctx context.Context, line string, then func(error)) error {
	select {
	case c.requests <- struct{}{}:
	case <-ctx.Done():
		return ctx.Err()
	}
	result := make(chan error, 1)
	go func() {
		err := error(errAgentLost)
		if connection := c.current(); connection != nil {
			err = <-connection.request(line)
		}
		then(err)
		<-c.requests
		result <- err
	}()
	select {
	case err := <-result:
		if err != nil && c.isClosing() {
			return ErrClosed
		}
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (c *Consumer) current() *connection {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	return c.connection
}

func (c *Consumer) update(change func()) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	change()
}

func (c *Consumer) isClosing() bool {
	select {
	case <-c.closing:
		return true
	default:
		return false
	}
}

// shortened keeps a message of the program well below the longest line that an agent reads.
func shortened(message string) string {
	return message[:min(len(message), 4096)]
}
