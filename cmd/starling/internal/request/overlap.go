package request

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"

	"starling/cmd/starling/internal/upload"
)

// checkOverlaps refuses a run's own directory if another upload of that name has different versions of its files. Nodes
// take the two for archives of one directory, and would unpack one over the other.
func (b *builder) checkOverlaps(ctx context.Context, grouped bool) {
	const allRuns = -1
	type place struct {
		path string
		run  int
	}
	mounts := map[string]string{}
	for _, r := range b.readings {
		for _, name := range r.names {
			mounts[name] = r.at
		}
	}
	directories := map[place][]*upload.Source{}
	for _, d := range b.deliveries {
		if d.Source == nil || d.Source.Dir == "" {
			continue
		}
		at := place{path.Join(mounts[d.to.Name()], d.Name), allRuns}
		if d.Source.Run != nil {
			at.run = *d.Source.Run
		}
		directories[at] = slices.Compact(append(directories[at], d.Source))
	}
	for at, own := range directories {
		for i, one := range own {
			others := directories[place{at.path, allRuns}]
			if !grouped || at.run == allRuns { // in a group, nodes rename them
				others = slices.Concat(own[i+1:], others)
			}
			for _, other := range others {
				if b.err == nil && one.Dir != other.Dir && haveConflict(ctx, one.Dir, other.Dir) {
					b.wrong("--data", fmt.Errorf("%s and %s would both be %s: add :/path to one of them", one.Label, other.Label, at.path))
				}
			}
		}
	}
}

// haveConflict reports whether two directories have different files at one path. The upload reports what can't be read.
func haveConflict(ctx context.Context, one, other string) (found bool) {
	checksum := func(file string) string {
		sum, _ := upload.File(file, "", 0).SHA256(ctx)
		return sum
	}
	_ = fs.WalkDir(os.DirFS(one), ".", func(name string, _ fs.DirEntry, _ error) error {
		first, second := filepath.Join(one, name), filepath.Join(other, name)
		found = found || isRegular(first) && isRegular(second) && checksum(first) != checksum(second)
		return nil
	})
	return found
}
