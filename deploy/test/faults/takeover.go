package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"

	"starling/deploy/test/faults/check"
	"starling/deploy/test/launch"
	"starling/federation/identity"
	"starling/node/store"
)

// stranded is how many sessions are certain to be at a site when it is lost.
const stranded = 8

// loseSite must be the last fault.
const loseSite = "lose-site"

// victim draws a site, and gives it sessions that outlast the fault's beginning.
func (f *federation) victim(ctx context.Context) (site *launch.Site, others []*launch.Site, sessions []string, err error) {
	site = f.Sites[f.random.IntN(len(f.Sites))]
	others = slices.DeleteFunc(slices.Clone(f.Sites), func(s *launch.Site) bool { return s == site })
	if sessions, err = f.load.Occupy(ctx, site.Name, stranded); err == nil {
		err = f.load.AwaitAttempts(ctx, others[0].Name, sessions) // then they are in the log
	}
	return site, others, sessions, err
}

// outlastTakeover cuts a site off until the others have run its sessions. It runs them too.
func outlastTakeover(ctx context.Context, f *federation) (string, error) {
	site, others, sessions, err := f.victim(ctx)
	if err != nil {
		return "", err
	}
	if err := deafen(ctx, true, site, others); err != nil {
		return "", err
	}
	from := f.load.Now()
	err = f.load.AwaitAttempts(ctx, others[0].Name, sessions, "COMPLETED")
	f.cuts = append(f.cuts, check.Cut{Site: site.Name, From: from, To: f.load.Now()})
	return "cut " + site.Name + " off until its work had run elsewhere", errors.Join(err, deafen(context.WithoutCancel(ctx), false, site, others))
}

// killForGood kills a site, waits until the others have run its sessions, and takes it out.
func killForGood(ctx context.Context, f *federation) (string, error) {
	site, others, sessions, err := f.victim(ctx)
	if err != nil {
		return "", err
	}
	f.load.Lose(site.Name)
	if err := site.Node.Kill(ctx); err != nil {
		return "", err
	}
	if err := f.load.AwaitAttempts(ctx, others[0].Name, sessions, "COMPLETED"); err != nil {
		return "", err
	}
	f.lost = site
	return "killed " + site.Name + " for good", until(ctx, func() error { return f.remove(ctx, others[0], site) })
}

// endedAt reads from a dead site's disk which of some sessions had ended there. The record doesn't tell: a session may
// fail, or be cancelled, without an attempt that counts.
func endedAt(site *launch.Site, sessions map[string]bool) (map[string]bool, error) {
	disk, err := store.Open(store.Options{Path: filepath.Join(site.Data, "sessions.db")})
	if err != nil {
		return nil, err
	}
	ended := map[string]bool{}
	err = disk.View(func(tx *store.Tx) error {
		for session := range sessions {
			id, err := identity.ParseUUID(session)
			if err != nil {
				return err
			}
			s, err := tx.Session(id)
			if err != nil {
				return err
			}
			if s != nil && store.Accepted(s) && store.Terminal(s.Phase) && !s.Custody.Gone {
				ended[session] = true
			}
		}
		return nil
	})
	return ended, errors.Join(err, disk.Close())
}

// remove does what `starling nodes remove` does.
func (f *federation) remove(ctx context.Context, at, site *launch.Site) error {
	token, err := f.Token("faults", launch.Operators)
	if err != nil {
		return err
	}
	answer, err := at.API(token, 0).Do(ctx, http.MethodDelete, "/federation/nodes/"+site.Name, nil, nil)
	if answer.Status >= http.StatusBadRequest {
		return fmt.Errorf("take %s out: %d: %s", site.Name, answer.Status, answer.Body)
	}
	return err
}

// living are the sites that weren't killed for good.
func (f *federation) living() []*launch.Site {
	return slices.DeleteFunc(slices.Clone(f.Sites), func(s *launch.Site) bool { return s == f.lost })
}
