package stageout

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"strings"

	"starling/api/crate"
	"starling/api/ivoa"
	"starling/node/data/tree"
	"starling/node/problem"
	"starling/node/store"
)

// crateRetries is how many rounds wait for a site that has a part of the provenance: about four minutes.
const crateRetries = 8

// addCrates has a plan send an RO-Crate's metadata into each directory, after the results.
func (svc *Service) addCrates(ctx context.Context, s *store.Session, r *round, p *plan) error {
	lineage, final, err := svc.provenance.ForDelivery(ctx, s)
	if err != nil {
		return err
	}
	gaps := lineage.AllGaps()
	if !final && s.Delivery.Failures < crateRetries {
		return problem.New(problem.CodeUnavailable, "the crate is incomplete: %s", gaps[0])
	}
	var targets []ivoa.Location
	sent := map[ivoa.Location][]string{} // the directories that go to each target
	for _, to := range p.sendings {
		if strings.HasSuffix(to.Path, "/") && (to.Literal || to.Wildcard() < 0) {
			if sent[to.Location] = append(sent[to.Location], to.Path); len(sent[to.Location]) == 1 {
				targets = append(targets, to.Location)
			}
		}
	}
	p.results.crates = map[string][]byte{}
	for _, target := range targets {
		text, err := lineage.Encode(layoutOf(sent[target]))
		if err != nil {
			return err
		}
		e := tree.Entry{Path: crate.FileName, Kind: tree.File, Mode: 0o644, Size: int64(len(text)), SHA256: fmt.Sprintf("%x", sha256.Sum256(text))}
		p.results.crates[e.SHA256] = text
		p.crates = append(p.crates, Parcel{Entry: e, Location: target.Below(crate.FileName), root: target})
	}
	if s.Delivery.Files == 0 && (len(gaps) > 0 || len(targets) == 0) {
		svc.during(s.ID, r, func(s *store.Session, _ *store.Delivery) {
			if len(targets) == 0 {
				store.Tell(s, svc.Now(), ivoa.LevelWarn, "no crate is sent, since the job sends no directory; `starling provenance` prints it")
			} else {
				store.Tell(s, svc.Now(), ivoa.LevelWarn, "the crate is incomplete: {reason}", "reason", listed(gaps[:1], len(gaps)))
			}
		})
	}
	return nil
}

// layoutOf is that of a target which gets the content of some directories.
func layoutOf(directories []string) crate.Layout {
	return func(name string) string {
		for _, dir := range directories {
			if rest, below := strings.CutPrefix("/"+name, dir); below {
				return rest
			}
		}
		return ""
	}
}

// Open implements Results, and also opens the crates.
func (r *results) Open(e tree.Entry) (io.ReadSeekCloser, error) {
	text, isCrate := r.crates[e.SHA256]
	if !isCrate {
		return r.Results.Open(e)
	}
	return struct {
		io.ReadSeeker
		io.Closer
	}{bytes.NewReader(text), io.NopCloser(nil)}, nil
}
