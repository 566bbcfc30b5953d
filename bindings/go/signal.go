package hollowcast

import (
	"maps"
	"os"
	"os/signal"
	"slices"
	"sync"
	"syscall"
)

// LeaveOnSignal closes the consumer at SIGTERM or SIGINT, so that an orderly stop does not count as a death (see
// [Name]). When all such consumers have left, the signal is raised again, and ends the process as it would have.
//
// A program that handles these signals should call [Consumer.Close] instead. With this option it gets the signal at
// once, and again after the consumers have left, because Go does not tell whether there is another handler.
func LeaveOnSignal() Option { return func(all *options) { all.leavesOnSignal = true } }

// leavers has the open consumers with [LeaveOnSignal]. The process has a handler only while there are some.
var leavers = signalWatch{consumers: map[*Consumer]bool{}}

type signalWatch struct {
	mutex     sync.Mutex
	consumers map[*Consumer]bool
	signals   chan os.Signal
}

func (w *signalWatch) add(consumer *Consumer) {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	if len(w.consumers) == 0 {
		w.signals = make(chan os.Signal, 1)
		for _, wanted := range []os.Signal{syscall.SIGTERM, syscall.SIGINT} {
			if !signal.Ignored(wanted) {
				signal.Notify(w.signals, wanted)
			}
		}
		go w.await(w.signals)
	}
	w.consumers[consumer] = true
}

func (w *signalWatch) remove(consumer *Consumer) {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	if w.consumers[consumer] {
		if delete(w.consumers, consumer); len(w.consumers) == 0 {
			signal.Stop(w.signals)
			close(w.signals)
		}
	}
}

func (w *signalWatch) await(signals <-chan os.Signal) {
	received, ok := <-signals
	if !ok {
		return
	}
	for consumers := w.all(); len(consumers) > 0; consumers = w.all() {
		for _, consumer := range consumers {
			consumer.beginClosing()
		}
		for _, consumer := range consumers {
			// Unlike Close, this waits for no listener.
			if connection := consumer.current(); connection != nil {
				<-connection.ended
			}
			w.remove(consumer)
		}
	}
	_ = syscall.Kill(os.Getpid(), received.(syscall.Signal))
}

func (w *signalWatch) all() []*Consumer {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	return slices.Collect(maps.Keys(w.consumers))
}
