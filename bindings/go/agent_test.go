package hollowcast_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"hollowcast"
)

// noted returns an option for an agent that runs some shell code first, and a function for the ids of its processes.
func noted(h history, code string) (hollowcast.Option, func() []int) {
	script := h.file("agent", "#!/bin/sh\necho $$ >>\"$0.pids\"\n"+code+"\nexec \"$HOLLOWCAST_PROGRAM\" \"$@\"\n")
	equal(h.T, os.Chmod(script, 0o700), nil)
	return hollowcast.Agent(script), func() (ids []int) {
		text, _ := os.ReadFile(script + ".pids")
		for word := range strings.FieldsSeq(string(text)) {
			id, _ := strconv.Atoi(word)
			ids = append(ids, id)
		}
		return ids
	}
}

func isRunning(id int) bool { return syscall.Kill(id, 0) == nil }

func oneItem(t *testing.T) history { return newHistory(t).publish(`{"id":1}`, "--key=id") }

func TestConsumersShareAChildAndWaitForNoOtherListener(t *testing.T) {
	h := oneItem(t)
	agent, ids := noted(h, "")
	entered, resume := make(chan bool), make(chan bool)
	slow := h.open(agent, hollowcast.OnChange(func(old, _ *hollowcast.State) {
		if old != nil {
			entered <- true
			<-resume
		}
	}))
	quick := h.open(agent)
	_, err := hollowcast.Open(t.Context(), h.url, agent, hollowcast.StateDirectory(filepath.Join(h.folder, "state")), hollowcast.Types("Typo"))
	contains(t, err, "no type Typo")
	h.publish(`{"id":2}`)
	result := make(chan error)
	go func() { result <- slow.Refresh(t.Context()) }()
	<-entered
	equal(t, refreshed(t, quick).Version(), 2)
	until(t, "a status during the listener", func() bool { return slow.Status().Newest == 2 })
	close(resume)
	equal(t, <-result, nil)

	equal(t, slow.Close(), nil)
	equal(t, quick.Refresh(t.Context()), nil)
	equal(t, len(ids()), 1)
	equal(t, quick.Close(), nil)
	until(t, "the end of the agent", func() bool { return !isRunning(ids()[0]) })
}

func TestAChildHasTheDirectoryOfItsConsumer(t *testing.T) {
	t.Setenv("HOLLOWCAST_STATE_DIR", t.TempDir())
	for count := 1; count <= 2; count++ {
		t.Chdir(newHistory(t).publish(numbered(count), "--key=id").folder)
		consumer, err := hollowcast.Open(t.Context(), "items")
		equal(t, err, nil)
		t.Cleanup(func() { _ = consumer.Close() })
		equal(t, consumer.State().Table("Item").Len(), count)
	}
}

func TestAChildThatIsSilentFromTheStartIsReplaced(t *testing.T) {
	h := oneItem(t)
	agent, ids := noted(h, `mkdir "$0.once" 2>&- && exec sleep 600`)
	failures := make(chan error, 100)
	consumer := h.open(agent, hollowcast.Tick(150*time.Millisecond), hollowcast.OnFailure(func(err error) { failures <- err }))
	contains(t, <-failures, "has not answered")
	equal(t, consumer.State().Version(), 1)
	equal(t, isRunning(ids()[0]), false)
}

func TestAFrozenChildIsReportedAndReplaced(t *testing.T) {
	h := oneItem(t)
	agent, ids := noted(h, "")
	failures := make(chan error, 100)
	consumer := h.open(agent, hollowcast.Name("shop"), hollowcast.Tick(150*time.Millisecond), hollowcast.OnFailure(func(err error) { failures <- err }))
	other := h.open(agent, hollowcast.OnFailure(func(error) {}))
	equal(t, syscall.Kill(ids()[0], syscall.SIGSTOP), nil)
	for range 10_000 {
		consumer.ReportProblem(strings.Repeat("too dear ", 100))
	}
	err := consumer.Refresh(t.Context())
	equal(t, errors.Is(err, hollowcast.ErrUnavailable), true)
	contains(t, <-failures, "has not answered")
	until(t, "the complaint", func() bool { return strings.Contains(h.run("fleet"), "too dear") })
	h.publish(`{"id":2}`)
	until(t, "a new agent", func() bool { return other.Refresh(t.Context()) == nil })
	equal(t, other.State().Version(), 2)
	equal(t, isRunning(ids()[0]), false)
}

func TestALongListenerIsNoHang(t *testing.T) {
	h := oneItem(t)
	agent, ids := noted(h, "")
	const tick = 150 * time.Millisecond
	consumer := h.open(agent, hollowcast.Tick(tick), hollowcast.OnChange(func(_, _ *hollowcast.State) { time.Sleep(25 * tick) }))
	equal(t, consumer.Refresh(t.Context()), nil)
	equal(t, len(ids()), 1)
}

func TestClosingEndsAFrozenChild(t *testing.T) {
	h := oneItem(t)
	agent, ids := noted(h, "")
	consumers := []*hollowcast.Consumer{h.open(agent), h.open(agent), h.open(agent)}
	equal(t, syscall.Kill(ids()[0], syscall.SIGSTOP), nil)
	for _, consumer := range consumers {
		equal(t, consumer.Close(), nil)
	}
	until(t, "the end of the agent", func() bool { return !isRunning(ids()[0]) })
	equal(t, len(ids()), 1)
}

func TestDamagedFilesHealWithTheNextVersion(t *testing.T) {
	for _, damage := range []func(string) error{
		os.Remove,
		func(path string) error { return errors.Join(os.Chmod(path, 0o600), os.Truncate(path, 0)) },
	} {
		h := newHistory(t).publish(numbered(3000), "--key=id")
		consumer := h.open()
		// Truncating a file while the background check reads it would end the agent.
		until(t, "the seals of the rows and the keys", func() bool {
			seals, _ := filepath.Glob(filepath.Join(h.folder, "state", "segments", "*.seal"))
			return len(seals) >= 2
		})
		paths, _ := filepath.Glob(filepath.Join(h.folder, "state", "segments", "*.seg"))
		equal(t, len(paths) > 0, true)
		for _, path := range paths {
			equal(t, damage(path), nil)
		}
		h.publish(numbered(3001))
		equal(t, item(refreshed(t, consumer), 2999).Field("n").Int(), 4)
	}
}

// puppet is an agent on a socket whose lines a test chooses.
type puppet struct {
	*testing.T
	net.Conn
	listener     net.Listener
	input        *bufio.Scanner
	folder, view string
	consumer     *hollowcast.Consumer
}

// newPuppet returns when its consumer shows the sample of format 1.
func newPuppet(t *testing.T, options ...hollowcast.Option) *puppet {
	p := &puppet{T: t, folder: t.TempDir()}
	equal(t, os.CopyFS(p.folder, os.DirFS("../../integration/corpus/sample")), nil)
	view, err := os.ReadFile(filepath.Join(p.folder, "view.txt"))
	equal(t, err, nil)
	p.view = string(view)
	p.listener, err = net.Listen("unix", filepath.Join(p.folder, "s"))
	equal(t, err, nil)
	t.Setenv("HOLLOWCAST_AGENT", p.listener.Addr().String())
	opened := make(chan *hollowcast.Consumer)
	go func() {
		consumer, _ := hollowcast.Open(t.Context(), "sample", append(options, hollowcast.OnFailure(func(error) {}))...)
		opened <- consumer
	}()
	p.accept()
	p.say(p.view, "ok")
	p.say("done\n", "")
	p.consumer = <-opened
	t.Cleanup(func() { _, _, _ = p.listener.Close(), p.Close(), p.consumer.Close() })
	return p
}

func (p *puppet) accept() {
	var err error
	p.Conn, err = p.listener.Accept()
	equal(p.T, err, nil)
	equal(p.T, p.SetDeadline(time.Now().Add(time.Minute)), nil)
	p.input = bufio.NewScanner(p.Conn)
	p.say("", "start")
}

// say sends lines, and waits for one with a verb unless that is "".
func (p *puppet) say(text, verb string) {
	p.Helper()
	_, _ = p.Write([]byte(text))
	for verb != "" && p.input.Scan() {
		if strings.Fields(p.input.Text())[0] == verb {
			return
		}
	}
	equal(p.T, verb, "")
}

// replace gives each file of the sample a new inode, and returns their size.
func (p *puppet) replace() (size int64) {
	paths, _ := filepath.Glob(filepath.Join(p.folder, "segments", "*"))
	for _, path := range paths {
		bytes, _ := os.ReadFile(path)
		equal(p.T, errors.Join(os.Remove(path), os.WriteFile(path, bytes, 0o600)), nil)
		size += int64(len(bytes))
	}
	return size
}

func TestOpenReturnsTheRecordedVersionAtItsDeadline(t *testing.T) {
	p := newPuppet(t)
	ctx, expire := context.WithCancel(t.Context())
	opened := make(chan *hollowcast.Consumer)
	go func() {
		// The listener runs when the state is shown.
		consumer, _ := hollowcast.Open(expiring{ctx}, "sample", hollowcast.OnFailure(func(error) {}),
			hollowcast.OnChange(func(_, _ *hollowcast.State) { expire() }))
		opened <- consumer
	}()
	first := p.Conn
	p.accept()
	p.say(p.view, "ok")
	consumer := <-opened
	equal(t, consumer != nil, true)
	equal(t, consumer.State().Version(), p.consumer.State().Version())

	// The consumer outlives an agent that never finished its start.
	equal(t, p.Close(), nil)
	p.accept()
	_, _, _, _ = p.listener.Close(), p.Close(), first.Close(), consumer.Close()
}

// expiring is a context whose cancellation counts as its deadline.
type expiring struct{ context.Context }

func (e expiring) Err() error {
	if e.Context.Err() == nil {
		return nil
	}
	return context.DeadlineExceeded
}

func TestRefreshesThatTimeOutLeaveOneRequestRunning(t *testing.T) {
	p := newPuppet(t)
	for range 10 {
		brief, cancel := context.WithTimeout(t.Context(), 5*time.Millisecond)
		equal(t, p.consumer.Refresh(brief), context.DeadlineExceeded)
		cancel()
	}
	p.say("", "refresh")
	p.say("done\n", "")
	// The next request is the pin, so no other refresh was waiting.
	pinned := make(chan error)
	go func() { pinned <- p.consumer.Pin(t.Context(), 1) }()
	for p.input.Scan() && !strings.HasPrefix(p.input.Text(), "pin ") {
		equal(t, p.input.Text() == "refresh", false)
	}
	p.say("done\n", "")
	equal(t, <-pinned, nil)
}

func TestReplacedFilesAreMappedAgainAndReleasedOnDemand(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	puppets := []*puppet{newPuppet(t), newPuppet(t), newPuppet(t)}
	var size int64
	for _, p := range puppets {
		size = p.replace()
		for range 2 {
			p.say(p.view+"done\n", "ok")
			equal(t, p.consumer.Status().MappedBytes, 2*size)
		}
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	for _, p := range puppets {
		p.say("release\n", "")
	}
	for _, p := range puppets {
		p.say("", "released")
		equal(t, p.consumer.Status().MappedBytes, size)
	}
	runtime.ReadMemStats(&after)
	// A consumer notes its view after the answer, which can call for a second collection.
	equal(t, after.NumForcedGC-before.NumForcedGC <= 2, true)

	paths, _ := filepath.Glob(filepath.Join(puppets[0].folder, "segments", "*"))
	equal(t, os.Truncate(paths[0], 8), nil)
	puppets[0].say(puppets[0].view, "failed")
}

func TestManyOldMappingsAreCollectedForTheProcess(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	puppets := []*puppet{newPuppet(t), newPuppet(t)}
	var size int64
	// The sample has 8 files, so neither consumer alone retires 2,000.
	for _, p := range puppets {
		for range 130 {
			size = p.replace()
			p.say(p.view, "ok")
		}
	}
	until(t, "a collection", func() bool { return puppets[0].consumer.Status().MappedBytes == size })
}

func TestASilentSidecarIsLeft(t *testing.T) {
	const tick = 50 * time.Millisecond
	p := newPuppet(t, hollowcast.Tick(tick))
	p.say("metrics\nfamily hollowcast_refresh_failing gauge a%0Ab\nsample hollowcast_refresh_failing 0 dataset %22a%5C\nend\n", "")
	p.say("", "detach")
	p.accept()
	var text strings.Builder
	equal(t, hollowcast.WriteMetrics(&text, p.consumer), nil)
	equal(t, text.String(), `# HELP hollowcast_refresh_failing a\nb
# TYPE hollowcast_refresh_failing gauge
hollowcast_refresh_failing{dataset="\"a\\"} 1
`)
	p.say("", "detach")
}

func TestMetricsOfSeveralConsumers(t *testing.T) {
	h := oneItem(t)
	first, second := h.open(), h.open(hollowcast.MetricsName("my items"))
	h.publish(numbered(3))
	refreshed(t, second)
	var text strings.Builder
	equal(t, hollowcast.WriteMetrics(&text, first, second, first), nil)
	for _, part := range []string{
		"# TYPE hollowcast_dataset_version gauge\n" + `hollowcast_dataset_version{dataset="items"} 1` + "\n" +
			`hollowcast_dataset_version{dataset="my items"} 2` + "\n#",
		`hollowcast_dataset_records{dataset="my items",type="Item"} 3`,
		"# TYPE hollowcast_refresh_duration_seconds histogram\n",
		`hollowcast_refresh_duration_seconds_bucket{dataset="my items",le="+Inf"}`,
	} {
		contains(t, &text, part)
		equal(t, strings.Count(text.String(), part), 1)
	}
}

func TestTheStateDirectoryWithoutAHome(t *testing.T) {
	h := oneItem(t)
	for _, name := range []string{"HOME", "XDG_CACHE_HOME", "HOLLOWCAST_STATE_DIR"} {
		t.Setenv(name, "")
		equal(t, os.Unsetenv(name), nil)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	_, err := hollowcast.Open(ctx, h.url)
	contains(t, err, "option StateDirectory")
	h.open()
	files, _ := filepath.Glob(filepath.Join(h.folder, "state", "segments", "*"))
	equal(t, len(files) > 0, true)
}

// TestAsService is the program that TestLeaveOnSignal stops.
func TestAsService(t *testing.T) {
	folder, mode := os.Getenv("SERVICE_FOLDER"), os.Getenv("SERVICE_MODE")
	if folder == "" {
		t.Skip("another test runs this one")
	}
	h := history{t, filepath.Join(folder, "items"), folder}
	handled := make(chan os.Signal, 1)
	if mode == "handler" {
		signal.Notify(handled, syscall.SIGTERM)
	}
	first, second := h.open(hollowcast.Name("shop"), hollowcast.LeaveOnSignal()), h.open(hollowcast.Name("till"), hollowcast.LeaveOnSignal())
	if mode == "closed" {
		_, _ = first.Close(), second.Close()
	}
	fmt.Println("ready")
	<-handled
	until(t, "both leaving", func() bool {
		return first.Refresh(t.Context()) == hollowcast.ErrClosed && second.Refresh(t.Context()) == hollowcast.ErrClosed
	})
	os.Exit(7)
}

func TestLeaveOnSignal(t *testing.T) {
	h := oneItem(t)
	for _, trial := range []struct {
		mode   string
		signal syscall.Signal
		end    string
	}{
		{"", syscall.SIGTERM, "signal: terminated"}, {"", syscall.SIGINT, "signal: interrupt"},
		{"handler", syscall.SIGTERM, "exit status 7"}, {"closed", syscall.SIGTERM, "signal: terminated"},
	} {
		if signal.Ignored(trial.signal) {
			// A shell ignores SIGINT for its jobs in the background, and children inherit that.
			continue
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		service := exec.CommandContext(ctx, os.Args[0], "-test.run=^TestAsService$", "-test.timeout=1m")
		service.Env = append(os.Environ(), "SERVICE_FOLDER="+h.folder, "SERVICE_MODE="+trial.mode)
		output, _ := service.StdoutPipe()
		equal(t, service.Start(), nil)
		line, _ := bufio.NewReader(output).ReadString('\n')
		equal(t, line, "ready\n")
		members := func() int { return strings.Count(h.run("fleet"), "shop") + strings.Count(h.run("fleet"), "till") }
		until(t, "both reports", func() bool { return trial.mode == "closed" || members() >= 2 })
		equal(t, service.Process.Signal(trial.signal), nil)
		equal(t, fmt.Sprint(service.Wait()), trial.end)
		equal(t, members(), 0)
	}
}
