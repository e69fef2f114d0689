package skahatest

import (
	"context"
	"fmt"
	"strconv"
	"time"
)

// session is one of a platform's. Its platform's lock is held for what changes.
type session struct {
	platform             *Platform
	id, user, name, kind string
	image                string
	job                  *job
	cores, memory, gpus  int64
	made                 time.Time

	began, ended time.Time
	failed       bool
	log          log
	// leave ends its wait, or kills its program; ask lets that save what it has.
	leave context.CancelFunc
	ask   func()
}

// run performs the session.
func (s *session) run(ctx context.Context) {
	p := s.platform
	p.mu.Lock()
	queue, stuck := p.Queue, p.Stuck
	p.mu.Unlock()
	if stuck {
		<-ctx.Done()
		return
	}
	select {
	case <-time.After(queue):
	case <-ctx.Done():
		return
	}
	if s.kind != "headless" { // it serves its page until it is deleted
		p.mu.Lock()
		s.began = time.Now()
		p.mu.Unlock()
		<-ctx.Done()
		return
	}
	c := &container{session: s, booked: s.memory * gib}
	p.mu.Lock() // or a deletion would take a session that runs for one that waits, and kill it
	err := c.start()
	s.began, s.ask = time.Now(), c.ask
	if p.Killed {
		s.leave()
	}
	p.mu.Unlock()
	if err == nil {
		err = c.wait(ctx)
	} else {
		fmt.Fprintln(&s.log, err)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	s.ended, s.failed = time.Now(), err != nil
}

// end gives a session's program a time to end.
func (s *session) end(grace time.Duration) {
	if s.ask == nil || !s.ended.IsZero() {
		s.leave()
		return
	}
	s.ask()
	time.AfterFunc(grace, s.leave)
}

func (s *session) over() bool { return !s.ended.IsZero() }

// forgotten reports whether it has ended long ago.
func (s *session) forgotten() bool { return s.over() && time.Since(s.ended) > s.platform.Keep }

func (s *session) status() string {
	switch {
	case s.began.IsZero():
		return "Pending"
	case !s.over():
		return "Running"
	case time.Since(s.ended) < s.platform.Ending: // the pod is no longer ready, and the Job still counts it as active
		return "Pending"
	case s.failed:
		return "Failed"
	case s.platform.Old:
		return "Succeeded"
	}
	return "Completed"
}

// record is what is told of it. What is absent is left out, or <none> where the platform is
// old.
func (s *session) record() map[string]any {
	r := map[string]any{
		"id": s.id, "userid": s.user, "runAsUID": strconv.Itoa(theUser), "runAsGID": strconv.Itoa(theUser), "image": s.image, "type": s.kind, "status": s.status(), "name": s.name,
		"startTime": instant(s.made), "expiryTime": instant(s.made.Add(14 * 24 * time.Hour)), "connectURL": "",
		"requestedCPUCores": fmt.Sprint(s.cores), "requestedRAM": fmt.Sprintf("%d.00", s.memory), "requestedGPUCores": fmt.Sprint(s.gpus), "isFixedResources": true,
	}
	if s.kind != "headless" && !s.began.IsZero() {
		r["connectURL"] = fmt.Sprintf("%s/session/%s/%s/lab/tree/arc/home/%s?token=%[3]s", s.platform.server.URL, s.kind, s.id, s.user)
	}
	if s.platform.Old && s.kind == "headless" {
		r["requestedRAM"], r["connectURL"], r["ramInUse"], r["cpuCoresInUse"] = fmt.Sprint(s.memory, "G"), "not-applicable", "<none>", "<none>"
	}
	return r
}

// instant writes a time as Java does, without seconds that are zero.
func instant(t time.Time) string {
	if t = t.UTC(); t.Second() == 0 {
		return t.Format("2006-01-02T15:04Z")
	}
	return t.Format("2006-01-02T15:04:05Z")
}

// Evict ends all pods as a drain does: with SIGTERM, and SIGKILL after the grace period. Their
// sessions stay listed, and the pods' events are gone with the pods.
func (p *Platform) Evict() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, s := range p.sessions {
		s.end(p.Grace)
	}
}
