package kubernetestest

import (
	"bytes"
	"cmp"
	"net/http"
	"strconv"
	"sync"
	"time"

	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// journal is what a container has printed, as its machine keeps it.
type journal struct {
	mu     sync.Mutex
	file   *logFile // the newest
	closed bool
	ahead  time.Duration // of the real clock
	news   chan struct{} // closed at the next change
}

type logFile struct {
	entries []entry
	size    int
}

func newJournal() *journal { return &journal{file: &logFile{}, news: make(chan struct{})} }

func (j *journal) change(do func()) {
	j.mu.Lock()
	defer j.mu.Unlock()
	do()
	close(j.news)
	j.news = make(chan struct{})
}

func (j *journal) close() { j.change(func() { j.closed = true }) }

// Rotate begins a new file for the log of every pod.
func (c *Cluster) Rotate() {
	for _, found := range c.logs.Range {
		j := found.(*journal)
		j.change(func() { j.file = &logFile{} })
	}
}

// AdvanceClock dates what pods print from now on later.
func (c *Cluster) AdvanceClock(by time.Duration) {
	for _, found := range c.logs.Range {
		j := found.(*journal)
		j.change(func() { j.ahead += by })
	}
}

// entry is a line, or a part of one that is long.
type entry struct {
	at   time.Time
	text []byte
}

// Bounds of what is kept: as kubelets and containerd have them.
const (
	longestEntry = 16 << 10
	longestLog   = 10 << 20
)

func (j *journal) add(text []byte) {
	if len(text) == 0 {
		return
	}
	at := time.Now() // before the lock, as in containerd: times needn't rise across the two streams
	j.change(func() {
		if j.file.size > longestLog {
			j.file = &logFile{}
		}
		j.file.entries, j.file.size = append(j.file.entries, entry{at.Add(j.ahead), bytes.Clone(text)}), j.file.size+len(text)
	})
}

// stream is what a container prints to one of its streams.
type stream struct {
	log        *journal
	rest       []byte
	seen, skip int // bytes that came, and of these how many come once more
}

func (s *stream) Write(text []byte) (int, error) {
	old := min(s.skip, len(text))
	s.skip -= old
	s.seen += len(text) - old
	s.rest = append(s.rest, text[old:]...)
	for {
		end := bytes.IndexByte(s.rest, '\n') + 1
		if end == 0 || end > longestEntry {
			end = longestEntry
		}
		if len(s.rest) < end {
			return len(text), nil
		}
		s.log.add(s.rest[:end])
		s.rest = s.rest[end:]
	}
}

// end adds what has no end of a line.
func (s *stream) end() {
	s.log.add(s.rest)
	s.rest = nil
}

// log answers with what a pod's container has printed.
func (c *Cluster) log(w http.ResponseWriter, r *http.Request, name string) {
	found, has := c.logs.Load(name)
	if !has {
		fail(w, http.StatusBadRequest, meta.StatusReasonBadRequest, "container is waiting to start: ContainerCreating")
		return
	}
	query := r.URL.Query()
	since, err := time.Parse(time.RFC3339, query.Get("sinceTime"))
	if err != nil && query.Get("sinceTime") != "" {
		fail(w, http.StatusBadRequest, meta.StatusReasonBadRequest, err.Error())
		return
	}
	old, begins := false, true
	c.set(func() { old = c.old })
	found.(*journal).serve(r, old, func(entries []entry) {
		if tail, err := strconv.Atoi(query.Get("tailLines")); err == nil {
			entries = entries[max(0, len(entries)-tail):]
		}
		for _, e := range entries {
			stamped := begins || old
			begins = bytes.HasSuffix(e.text, []byte("\n")) // a kubelet notes this also for an entry that it skips
			if e.at.Before(since) {
				continue
			}
			if stamped && query.Get("timestamps") == "true" {
				_, _ = w.Write([]byte(e.at.UTC().Format("2006-01-02T15:04:05.000000000Z07:00 ")))
			}
			_, _ = w.Write(e.text)
			if query.Get("follow") == "true" && c.lags() {
				_ = http.NewResponseController(w).Flush()
				c.rest()
			}
		}
		_ = http.NewResponseController(w).Flush()
	})
}

// serve sends the newest file, and to a follower what comes later. stay keeps the follower with that file.
func (j *journal) serve(r *http.Request, stay bool, send func([]entry)) {
	var file *logFile
	for sent := 0; ; {
		j.mu.Lock()
		file = cmp.Or(file, j.file)
		entries, newest, closed, news := file.entries[sent:], j.file, j.closed, j.news
		j.mu.Unlock()
		send(entries)
		if sent += len(entries); file != newest && !stay {
			file, sent = nil, 0 // whichever is the newest by now
			continue
		}
		if closed || r.URL.Query().Get("follow") != "true" {
			return
		}
		select {
		case <-news:
		case <-r.Context().Done():
			return
		}
	}
}
