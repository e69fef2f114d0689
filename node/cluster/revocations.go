package cluster

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/federation/membership"
)

// revocations are the certificates that are revoked. They are safe for concurrent use.
type revocations struct {
	log     *slog.Logger
	shown   func(node string) (fingerprints []string) // to this node, the last one last
	changed func()                                    // ends the connections of those that were added
	read    atomic.Bool                               // what there was before this node started

	mu            sync.RWMutex
	byFingerprint map[string]accounting.RevokeCertificate
	recorded      []string // the fingerprints that the record has
}

// apply takes the revocations from the record, whenever that has others: before this
// node speaks to anybody, and then before anybody hears that it has applied one.
func (r *revocations) apply(view accounting.View) {
	r.mu.Lock()
	known := r.recorded
	r.mu.Unlock()
	recorded := ledger.RevokedFingerprints(view)
	if slices.Equal(recorded, known) {
		return
	}
	list, err := ledger.Revocations(view)
	if err != nil {
		r.log.Error("the record's revocations can't be read; those known before still hold", "error", err)
		return
	}
	r.add(list...)
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, fingerprint := range known {
		if !slices.Contains(recorded, fingerprint) {
			r.log.Warn("a node's certificate is reinstated", "node", r.byFingerprint[fingerprint].Node, "certificate", fingerprint)
			delete(r.byFingerprint, fingerprint)
		}
	}
	r.recorded = recorded
}

// add keeps certificates out from now on, and ends their connections. Those that are
// known already stay: what this node was told itself may not be in the record yet.
func (r *revocations) add(list ...accounting.RevokeCertificate) {
	r.mu.Lock()
	if r.byFingerprint == nil {
		r.byFingerprint = map[string]accounting.RevokeCertificate{}
	}
	for _, one := range list {
		if _, known := r.byFingerprint[string(one.Fingerprint)]; !known {
			level := slog.LevelInfo // of old, which somebody has read then
			if r.read.Load() {
				level = slog.LevelWarn
			}
			r.log.Log(context.Background(), level, "a node's certificate is revoked", "node", one.Node, "certificate", one.Fingerprint, "by", one.By, "reason", one.Reason)
		}
		r.byFingerprint[string(one.Fingerprint)] = one
	}
	r.mu.Unlock()
	r.changed()
}

// why is why a certificate is good for nothing any more. Another node shows it to its
// operator.
func (r *revocations) why(fingerprint string) (why string, is bool) {
	r.mu.RLock()
	one, is := r.byFingerprint[fingerprint]
	r.mu.RUnlock()
	if !is {
		return "", false
	}
	why = fmt.Sprintf("%s's certificate (%.16s...) was revoked on %s; with another, which starling keygen node makes, it is welcome",
		one.Node, one.Fingerprint, one.Time.Time().Format(time.DateOnly))
	if one.Reason != "" {
		why += ". Reason: " + one.Reason
	}
	return why, true
}

// list is all of them, by node and time.
func (r *revocations) list() []accounting.RevokeCertificate {
	r.mu.RLock()
	defer r.mu.RUnlock()
	list := slices.AppendSeq([]accounting.RevokeCertificate{}, maps.Values(r.byFingerprint))
	slices.SortFunc(list, func(a, b accounting.RevokeCertificate) int {
		return strings.Compare(fmt.Sprint(a.Node, "\x00", a.Time, a.Fingerprint), fmt.Sprint(b.Node, "\x00", b.Time, b.Fingerprint))
	})
	return list
}

// excludes reports whether a node is out: by the certificate that it has shown, or else
// by the one that it says that it has.
func (r *revocations) excludes(node, announced string) bool {
	if shown := r.shown(node); announced == "" && len(shown) > 0 {
		announced = shown[len(shown)-1]
	}
	r.mu.RLock()
	defer r.mu.RUnlock()
	for fingerprint, one := range r.byFingerprint {
		if string(one.Node) == node && (announced == "" || strings.HasPrefix(fingerprint, announced)) {
			return true
		}
	}
	return false
}

// admit reports whether a member is one to speak to.
func (r *revocations) admit(m membership.Member) bool {
	if m.State != membership.Alive {
		return false
	}
	said, _ := readNote(m.Note)
	return !r.excludes(m.Name, said.Certificate)
}
