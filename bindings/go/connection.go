package hollowcast

import (
	"sync"
	"sync/atomic"
	"time"

	"hollowcast/internal/lines"
)

const (
	// Silence is counted in ticks, so that a pause of this process counts as only one.
	ticksBetweenPings = 5
	ticksOfSilence    = 20
	// leavePatience is longer than an agent waits for the store when its reader leaves.
	leavePatience = 6 * time.Second
	// pongPatience is how long a consumer that leaves waits for a sign of life.
	pongPatience = 2 * time.Second
	// mostFailures is the number of failures that wait for a slow listener.
	mostFailures = 100
)

var (
	errAgentLost  = &failure{ErrUnavailable, "the agent has ended"}
	errAgentHangs = &failure{ErrUnavailable, "the agent has not answered for 20 s"}
)

// connection is one conversation with an agent.
type connection struct {
	link *link
	// prefix begins each line if the link is shared.
	prefix string
	// note gets each message at once, and tells whether that is all. It must not wait.
	note func(message []lines.Line) bool
	// block has the lines of a view or of metrics before their end.
	block []lines.Line
	// waits has the requests whose results come in any order.
	waits waits
	// silence counts the ticks since the last line.
	silence atomic.Int32
	// arrived wakes the follower, and ended is closed when the agent is no longer needed.
	arrived, ended chan struct{}

	mutex sync.Mutex
	// messages wait for the follower, and reason tells why no others will come.
	messages [][]lines.Line
	reason   error
	// waiting has a channel for each request without a result, the oldest first.
	waiting []chan<- error
	isOver  bool
}

func (c *connection) send(text string) { c.link.send(prefixed(c.prefix, text)) }

// request sends lines that have a result.
func (c *connection) request(text string) <-chan error {
	result := make(chan error, 1)
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if c.isOver {
		result <- errAgentLost
		return result
	}
	c.waiting = append(c.waiting, result)
	c.send(text)
	return result
}

// finish passes a result to the oldest request.
func (c *connection) finish(err error) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if len(c.waiting) > 0 {
		c.waiting[0] <- err
		c.waiting = c.waiting[1:]
	}
}

// receive takes a line from the link.
func (c *connection) receive(line lines.Line) {
	c.silence.Store(0)
	switch verb := line[0]; {
	case verb == "pong":
		// It has only to end the silence.
	case verb == "close" && c.link.isShared:
		// The last conversation waits for the end of the lines.
		go c.end(errAgentLost)
	case verb == "view" || verb == "metrics" || c.block != nil && verb != "end":
		c.block = append(c.block, line)
	default:
		message := c.block
		if c.block = nil; message == nil {
			message = []lines.Line{line}
		}
		if !c.note(message) {
			c.mutex.Lock()
			defer c.mutex.Unlock()
			if verb != "failure" || len(c.messages) < mostFailures {
				c.messages = append(c.messages, message)
			}
			wake(c.arrived)
		}
	}
}

// next waits for a line or a view. After the last one, it returns why the conversation has ended.
func (c *connection) next() ([]lines.Line, error) {
	for ; ; <-c.arrived {
		c.mutex.Lock()
		messages, reason := c.messages, c.reason
		if len(messages) > 0 {
			c.messages = append([][]lines.Line(nil), messages[1:]...)
		}
		c.mutex.Unlock()
		if len(messages) > 0 {
			return messages[0], nil
		} else if reason != nil {
			return nil, reason
		}
	}
}

// watch ends the conversation when the agent hangs or the consumer closes.
func (c *connection) watch(closing <-chan struct{}, tick time.Duration) {
	ticker := time.NewTicker(tick)
	defer ticker.Stop()
	for ticks := 1; ; ticks++ {
		select {
		case <-c.ended:
			return
		case <-closing:
			c.leave()
			return
		case <-ticker.C:
		}
		if ticks%ticksBetweenPings == 0 {
			c.ping()
		}
		if c.silence.Add(1) <= ticksOfSilence {
			continue
		}
		if c.link.folder == "" {
			c.link.fail(errAgentHangs)
		} else {
			c.send("detach\n")
			c.end(errAgentHangs)
		}
	}
}

func (c *connection) ping() {
	now := time.Now()
	c.link.askedAt.CompareAndSwap(nil, &now)
	c.send("ping\n")
}

// leave waits until the agent has left the fleet. The patience for one that hangs is shared by all its consumers.
func (c *connection) leave() {
	c.ping()
	c.send("leave\n")
	for begun := time.Now(); !await(c.ended, 50*time.Millisecond); {
		askedAt := c.link.askedAt.Load()
		if time.Since(begun) > leavePatience || askedAt != nil && time.Since(*askedAt) > pongPatience {
			c.end(errAgentHangs)
		}
	}
}

// end ends the conversation. The follower still gets the messages that have arrived.
func (c *connection) end(reason error) {
	c.mutex.Lock()
	isFirst := c.reason == nil
	if isFirst {
		c.reason = reason
	}
	c.mutex.Unlock()
	if isFirst {
		wake(c.arrived)
		c.link.remove(c)
		close(c.ended)
	}
}

// close ends the conversation, and fails all requests.
func (c *connection) close() {
	c.end(errAgentLost)
	<-c.ended
	c.waits.close()
	c.mutex.Lock()
	defer c.mutex.Unlock()
	for _, result := range c.waiting {
		result <- errAgentLost
	}
	c.waiting, c.isOver = nil, true
}
