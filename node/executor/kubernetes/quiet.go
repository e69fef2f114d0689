package kubernetes

import (
	"sync"
	"time"

	"starling/node/executor/kubernetes/kube"
)

// maxQuiet is the longest pause between two requests for the log of a program that runs.
const maxQuiet = 30 * time.Second

// quiet spares the API server: the longer a program has printed nothing, the more seldom its log is
// asked for, and its pod is looked up only once.
type quiet struct {
	mu   sync.Mutex
	logs map[string]quietLog // by job
}

type quietLog struct {
	pod          *kube.Pod
	size         int64
	since, asked time.Time // when it had this size first, and last
}

// due reports whether a job's log is to be asked for, and returns its pod if that is known to run.
func (q *quiet) due(job string, now time.Time) (pod *kube.Pod, due bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	l := q.logs[job]
	return l.pod, now.Sub(l.asked) >= min(l.asked.Sub(l.since)/2, maxQuiet)
}

// note keeps how much a program that runs has printed.
func (q *quiet) note(job string, pod *kube.Pod, size int64, now time.Time) {
	q.mu.Lock()
	defer q.mu.Unlock()
	l, known := q.logs[job]
	if !known || l.size != size {
		l = quietLog{pod: pod, size: size, since: now}
	}
	if l.asked = now; q.logs == nil {
		q.logs = map[string]quietLog{}
	}
	q.logs[job] = l
}

// forget has a job's pod and log asked for the next time.
func (q *quiet) forget(job string) {
	q.mu.Lock()
	defer q.mu.Unlock()
	delete(q.logs, job)
}
