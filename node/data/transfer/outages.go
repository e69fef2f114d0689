package transfer

import (
	"maps"
	"net/url"
	"sync"
	"time"
)

const (
	// outageMemory is how long a server counts as down. After that, one fetch waits for it again.
	outageMemory = time.Minute
	// triesInOutage leaves room for one chance failure.
	triesInOutage = 2
)

// outages remembers the servers that have failed all tries of a fetch. Jobs keep their cores while they fetch, so those
// that need such a server give up early, and wait for their next attempts in the queue.
type outages struct {
	mu    sync.Mutex
	until map[string]time.Time // by host and port
}

func serverOf(location string) string {
	u, err := url.Parse(location)
	if err != nil {
		return ""
	}
	return u.Host
}

func (o *outages) has(server string, now time.Time) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return now.Before(o.until[server])
}

func (o *outages) begin(server string, now time.Time) {
	o.mu.Lock()
	defer o.mu.Unlock()
	maps.DeleteFunc(o.until, func(_ string, until time.Time) bool { return !now.Before(until) })
	if _, known := o.until[server]; !known {
		o.until[server] = now.Add(outageMemory)
	}
}

func (o *outages) end(server string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	delete(o.until, server)
}
