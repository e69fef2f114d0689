package work

import (
	"context"
	"os"
	"path/filepath"
	"time"

	"starling/node/data/tree"
)

// sweepEvery is how often what has been kept long enough is removed.
const sweepEvery = time.Hour

// renewalTime is how long results in the shared directory stay after a start. The node renews those that jobs need,
// which it may not have been able to do while this executor was down.
const renewalTime = 2 * time.Minute

// sweep removes old attempts, at once and then every hour, and storage when its
// time is up.
func (a *Area) sweep(ctx context.Context) {
	renewed := time.Now().Add(renewalTime)
	for {
		pause := sweepEvery
		a.noteSweep()
		for _, root := range a.Roots() {
			if wait := time.Until(renewed); root == a.Shared && wait > 0 {
				pause = wait
				continue
			}
			a.sweepOnce(ctx, root, time.Now().Add(-a.Retention))
		}
		if !time.Now().Before(renewed) {
			for area, retention := range a.retiredAreas() {
				a.sweepOnce(ctx, area, time.Now().Add(-retention))
			}
		}
		if next := a.sweepStorage(ctx, time.Now()); !next.IsZero() {
			pause = min(pause, max(0, time.Until(next)))
		}
		if a.Tidy != nil {
			a.Tidy(ctx)
		}
		timer := time.NewTimer(pause)
		select {
		case <-timer.C:
		case <-a.soon:
		case <-ctx.Done():
		}
		timer.Stop()
		if ctx.Err() != nil {
			return
		}
	}
}

// ImagesDir, beside the directories of attempts, has the images that their containers share.
const ImagesDir = "images"

// sweepSoon has the sweeper look again: something is to be removed earlier than
// it knew.
func (a *Area) sweepSoon() {
	select {
	case a.soon <- struct{}{}:
	default:
	}
}

// sweepOnce removes every attempt that was settled before a time, or died
// before it had a state.
func (a *Area) sweepOnce(ctx context.Context, root string, before time.Time) {
	defer a.sweepEnvironments(ctx, root, before)
	attempts, err := os.ReadDir(root)
	if err != nil {
		a.Logger.Error("outputs that have been kept long enough can't be found", "error", err)
		return
	}
	for _, attempt := range attempts {
		if ctx.Err() != nil {
			return
		}
		isAttempt := attempt.IsDir() && attempt.Name() != storageDir && attempt.Name() != ImagesDir && attempt.Name() != EnvironmentsDir
		if !isAttempt || !due(root, attempt, before) {
			continue
		}
		if err := tree.RemoveAll(filepath.Join(root, attempt.Name())); err != nil {
			a.Logger.Error("outputs that have been kept long enough can't be removed", "error", err)
		}
	}
}

// due reports whether an attempt is to be removed. Settling renames a file, and
// so is the last thing that changes the directory.
func due(root string, attempt os.DirEntry, before time.Time) bool {
	info, err := attempt.Info()
	return err == nil && info.ModTime().Before(before) && !Dir(filepath.Join(root, attempt.Name())).Open()
}
