package hollowcast

import (
	"fmt"
	"math"
	"os"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
	"weak"
)

const (
	// Old mappings cause no garbage collection, however large they are. Beyond these limits, one is forced.
	mostRetiredBytes = 64 << 20
	mostRetiredFiles = 2000
	collectionPause  = time.Second
	// sharedFor is how long a collection answers the demands of further agents, if nothing was retired since.
	sharedFor = 250 * time.Millisecond
)

// process has the mappings of all consumers, because collections and the system's limit on mappings are shared too.
var process = collector{regions: map[weak.Pointer[mapping]]region{}}

// maxMappings returns vm.max_map_count. Only Linux has that limit.
var maxMappings = sync.OnceValue(func() int64 {
	text, _ := os.ReadFile("/proc/sys/vm/max_map_count")
	limit, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64)
	if err != nil {
		return math.MaxInt64
	}
	return limit
})

// collector unmaps the files that nothing refers to.
type collector struct {
	// mapped counts all files, and shown those of the current states of open consumers. The others are retired.
	mapped, shown usage
	// views counts the changes of shown.
	views atomic.Int64
	// isWatching is set while a goroutine waits to check the limits.
	isWatching atomic.Bool

	regionsMutex sync.Mutex
	regions      map[weak.Pointer[mapping]]region

	// mutex is held during a collection. The fields below it describe the last one.
	mutex          sync.Mutex
	collectedAt    time.Time
	collectedViews int64
}

// region is what is left of a mapping when that is unreachable.
type region struct {
	bytes []byte
	used  *usage
}

// usage counts mapped files.
type usage struct {
	files, bytes atomic.Int64
}

func (u *usage) add(sign int64, bytes []byte) {
	u.files.Add(sign)
	u.bytes.Add(sign * int64(len(bytes)))
}

// admit fails if files take seven eighths of the limit on mappings, even after a collection. The runtime
// needs the rest, and ends the process if it gets none.
func (c *collector) admit(limit int64) error {
	isFull := func() bool { return c.mapped.files.Load() >= limit-limit/8 }
	if isFull() {
		c.release()
	}
	if isFull() {
		return fmt.Errorf("this process may have %d mappings, one for each file in use: "+
			"raise the limit (sysctl vm.max_map_count) and restart, or keep fewer datasets and old states", limit)
	}
	return nil
}

func (c *collector) adopt(file *mapping, used *usage) {
	key := weak.Make(file)
	c.regionsMutex.Lock()
	defer c.regionsMutex.Unlock()
	c.regions[key] = region{file.bytes, used}
	c.mapped.add(1, file.bytes)
	used.add(1, file.bytes)
	runtime.AddCleanup(file, c.unmap, key)
}

func (c *collector) unmap(key weak.Pointer[mapping]) {
	c.regionsMutex.Lock()
	defer c.regionsMutex.Unlock()
	c.unmapLocked(key)
}

func (c *collector) unmapLocked(key weak.Pointer[mapping]) {
	if gone, ok := c.regions[key]; ok {
		delete(c.regions, key)
		_ = syscall.Munmap(gone.bytes)
		c.mapped.add(-1, gone.bytes)
		gone.used.add(-1, gone.bytes)
	}
}

// show notes that a consumer has replaced a state. Either may be nil.
func (c *collector) show(old, next *State) {
	for sign, state := range map[int64]*State{-1: old, 1: next} {
		if state != nil {
			for _, file := range state.files {
				c.shown.add(sign, file.bytes)
			}
		}
	}
	c.views.Add(1)
	if c.isOverLimit() && !c.isWatching.Swap(true) {
		go c.watch()
	}
}

func (c *collector) retiredFiles() int64 { return c.mapped.files.Load() - c.shown.files.Load() }

// isOverLimit tells whether the retired files are many, or half as large as the current states.
func (c *collector) isOverLimit() bool {
	shown := c.shown.bytes.Load()
	return c.mapped.bytes.Load()-shown > max(shown/2, mostRetiredBytes) || c.retiredFiles() > mostRetiredFiles
}

// watch collects twice after the last view, since requests may still use the old state at the first time. What
// survives the second is kept on purpose.
func (c *collector) watch() {
	views := c.views.Load()
	for left := 2; left > 0 && c.isOverLimit(); left-- {
		time.Sleep(collectionPause)
		if now := c.views.Load(); now != views {
			views, left = now, 2
		}
		if c.isOverLimit() {
			c.release()
		}
	}
	if c.isWatching.Store(false); c.views.Load() != views && c.isOverLimit() && !c.isWatching.Swap(true) {
		go c.watch()
	}
}

// release returns when all retired files that nothing refers to are unmapped.
func (c *collector) release() {
	views, askedAt := c.views.Load(), time.Now()
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if c.retiredFiles() <= 0 || c.collectedViews >= views && askedAt.Sub(c.collectedAt) < sharedFor {
		return
	}
	c.collectedViews = c.views.Load()
	runtime.GC()
	// The cleanups run later, and may wait behind those of the program.
	c.regionsMutex.Lock()
	defer c.regionsMutex.Unlock()
	for key := range c.regions {
		if key.Value() == nil {
			c.unmapLocked(key)
		}
	}
	c.collectedAt = time.Now()
}
