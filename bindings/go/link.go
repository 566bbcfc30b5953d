package hollowcast

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"hollowcast/internal/launch"
	"hollowcast/internal/lines"
)

const (
	// mostUnsent is the number of bytes that may wait for an agent which does not read.
	mostUnsent = 16 << 20
	// endPatience is how long an agent may take to read its last lines and to end.
	endPatience = time.Second
)

// errNoSocket may pass, since a sidecar can start later.
var errNoSocket = &failure{ErrUnavailable, "the agent in HOLLOWCAST_AGENT does not answer"}

// link is a socket or a child, with its conversations. Its own goroutines read and write, so that the program never
// waits for the agent, nor one consumer for the listeners of another.
type link struct {
	// folder is the state directory of an agent on a socket; "" for a child.
	folder string
	// isShared is true for a child, whose lines begin with the number of their conversation.
	isShared bool
	// askedAt is when the agent got the first ping that no line has followed, or nil.
	askedAt *atomic.Pointer[time.Time]
	// kill closes the socket, or ends the child.
	kill func()
	// cannotRun is set by kill if the dynamic loader has ended the child.
	cannotRun atomic.Pointer[failure]
	// written wakes the writer, and drained is closed after the last line of the agent.
	written, drained chan struct{}

	mutex  sync.Mutex
	unsent []byte
	// conversations has the open ones by their prefix, and is nil when the link has ended.
	conversations map[string]*connection
	count         int
}

// agents has the latest shared child of each command, and the field askedAt of all links to each socket.
var agents = struct {
	sync.Mutex
	children map[string]*link
	askedAt  map[string]*atomic.Pointer[time.Time]
}{children: map[string]*link{}, askedAt: map[string]*atomic.Pointer[time.Time]{}}

// connect begins a conversation with some lines, and returns the channel of their result.
func connect(all *options, conversation *connection, hello string) (<-chan error, error) {
	agents.Lock()
	defer agents.Unlock()
	// A child inherits the working directory and the variables, and both can change.
	directory, _ := os.Getwd()
	key := fmt.Sprintf("%q", [][]string{{all.program, all.stateDirectory, directory}, all.arguments, os.Environ()})
	isShared := all.socket == ""
	if child := agents.children[key]; isShared && child != nil && child.add(conversation) {
		// A higher number must not overtake this one, so the lock covers the first lines.
		return conversation.request(hello), nil
	}
	l := &link{
		isShared: isShared, askedAt: &atomic.Pointer[time.Time]{}, conversations: map[string]*connection{},
		written: make(chan struct{}, 1), drained: make(chan struct{}),
	}
	open := l.startChild
	if all.socket != "" {
		open = l.dial
	}
	input, output, err := open(all)
	if err != nil {
		return nil, err
	}
	if isShared {
		agents.children[key] = l
		l.send("multiplex 1\n")
	}
	l.add(conversation)
	go l.write(output)
	go func() {
		l.read(bufio.NewReader(input))
		agents.Lock()
		defer agents.Unlock()
		if agents.children[key] == l {
			delete(agents.children, key)
		}
	}()
	return conversation.request(hello), nil
}

func (l *link) dial(all *options) (io.Reader, io.WriteCloser, error) {
	socket, err := net.Dial("unix", all.socket)
	if err != nil {
		return nil, nil, fmt.Errorf("%w: %v", errNoSocket, err)
	}
	if agents.askedAt[all.socket] == nil {
		agents.askedAt[all.socket] = l.askedAt
	}
	l.folder, l.askedAt, l.kill = filepath.Dir(all.socket), agents.askedAt[all.socket], func() { _ = socket.Close() }
	return socket, socket, nil
}

func (l *link) startChild(all *options) (io.Reader, io.WriteCloser, error) {
	child := exec.Command(all.program, append([]string{"agent", "--stdio"}, all.arguments...)...)
	child.Stderr = os.Stderr
	if all.stateDirectory != "" {
		child.Env = append(os.Environ(), "HOLLOWCAST_STATE_DIR="+all.stateDirectory)
	}
	output, err := child.StdinPipe()
	if err != nil {
		return nil, nil, err
	}
	input, err := child.StdoutPipe()
	if err != nil {
		return nil, nil, err
	}
	if err := child.Start(); err != nil {
		return nil, nil, fmt.Errorf("cannot start the agent: %w", launch.Explain(child, err))
	}
	l.kill = func() {
		_ = child.Process.Kill()
		reaped := make(chan struct{})
		go func() {
			if _ = child.Wait(); child.ProcessState.ExitCode() == launch.LoaderStatus {
				text := child.Path + " exists but cannot run: a shared library or command is missing (see standard error); " + launch.LoaderAdvice
				l.cannotRun.Store(&failure{errAgentLost, errAgentLost.text + ": " + text})
			}
			close(reaped)
		}()
		// A process that waits for a dead disk outlives SIGKILL.
		await(reaped, endPatience)
	}
	return input, output, nil
}

// add gives a conversation its number, unless the link has ended.
func (l *link) add(conversation *connection) bool {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if l.conversations == nil {
		return false
	}
	if l.count++; l.isShared {
		conversation.prefix = strconv.Itoa(l.count) + " "
	}
	conversation.link, l.conversations[conversation.prefix] = l, conversation
	return true
}

// remove ends a conversation, and the link with the last one.
func (l *link) remove(conversation *connection) {
	if l.isShared {
		conversation.send("close\n")
	}
	l.mutex.Lock()
	delete(l.conversations, conversation.prefix)
	isLast := l.conversations != nil && len(l.conversations) == 0
	if isLast {
		l.conversations = nil
		close(l.written)
	}
	l.mutex.Unlock()
	if isLast {
		await(l.drained, endPatience)
		l.kill()
	}
}

// fail ends the link with all its conversations. The input of a child stays open, or it might blame its readers.
func (l *link) fail(reason error) {
	l.mutex.Lock()
	conversations := l.conversations
	l.conversations = nil
	l.mutex.Unlock()
	if conversations != nil {
		l.kill()
		close(l.written)
	}
	if cause := l.cannotRun.Load(); cause != nil {
		reason = cause
	}
	for _, conversation := range conversations {
		conversation.end(reason)
	}
}

// send queues lines. If the agent is gone, the next read tells.
func (l *link) send(text string) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if l.conversations == nil {
		return
	}
	if l.unsent = append(l.unsent, text...); len(l.unsent) > mostUnsent {
		go l.fail(errAgentHangs)
	}
	wake(l.written)
}

func (l *link) write(output io.WriteCloser) {
	for range l.written {
		l.mutex.Lock()
		text := l.unsent
		l.unsent = nil
		l.mutex.Unlock()
		_, _ = output.Write(text)
	}
	_ = output.Close()
}

func (l *link) read(input *bufio.Reader) {
	defer close(l.drained)
	for {
		line, err := lines.Read(input)
		if err != nil {
			l.fail(errAgentLost)
			return
		}
		l.askedAt.Store(nil)
		prefix := ""
		if l.isShared {
			prefix, line = line[0]+" ", line[1:]
		}
		l.mutex.Lock()
		conversation := l.conversations[prefix]
		l.mutex.Unlock()
		if conversation != nil && len(line) > 0 {
			conversation.receive(line)
		}
	}
}

// prefixed puts a prefix before each line.
func prefixed(prefix, text string) string {
	return prefix + strings.ReplaceAll(strings.TrimSuffix(text, "\n"), "\n", "\n"+prefix) + "\n"
}

// wake fills a channel that has room for one.
func wake(sleeper chan<- struct{}) {
	select {
	case sleeper <- struct{}{}:
	default:
	}
}

// await tells whether a channel is closed within a limit.
func await(done <-chan struct{}, limit time.Duration) bool {
	select {
	case <-done:
		return true
	case <-time.After(limit):
		return false
	}
}
