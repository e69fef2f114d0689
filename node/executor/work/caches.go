package work

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"starling/node/data/shared"
	"starling/node/data/tree"
	"starling/node/executor/installer"
)

// Where programs run in their users' copies, the installer's run leaves its build in its user's own directory. The executor
// gets only the manifests, and treats them as environments.

// Caches says where a user keeps images and environments, and by what rules.
type Caches struct {
	Directory        string  `json:"directory"`
	Space            int64   `json:"space,omitzero"`
	RetentionSeconds float64 `json:"retentionSeconds,omitzero"`
}

// CachesIn returns the area's rules for a user's directory; nil if there is none.
func (a *Area) CachesIn(dir string) *Caches {
	if dir == "" {
		return nil
	}
	return &Caches{Directory: dir, Space: a.Python.Space, RetentionSeconds: a.Retention.Seconds()}
}

// IsInstallers reports whether a name in an attempt's directory is one that the installer's run needs.
func IsInstallers(name string) bool {
	return name == buildDir || name == projectDir || name == scriptDir
}

// Manifests maps the files that an installation leaves in a copy to their paths in the executor's directory.
func (a *Attempt) Manifests() map[string]string {
	if a.State.Action != installID {
		return nil
	}
	all := map[string]string{buildDir + ".json": a.Dir.Join(buildDir, installer.ManifestFile)}
	if a.State.Projects != "" {
		all[projectDir+".json"] = a.Dir.Join(projectDir, installer.ManifestFile)
	}
	return all
}

func (a *Attempt) findUsersEnvironments(c Caches) error {
	a.Root, a.Python.Space, a.Retention = c.Directory, c.Space, time.Duration(c.RetentionSeconds*float64(time.Second))
	a.environments = newEnvironments()
	s := a.State
	for _, dir := range []*string{&s.Packages, &s.Previous, &s.Project} {
		if *dir != "" {
			*dir = filepath.Join(c.Directory, EnvironmentsDir, filepath.Base(*dir))
		}
	}
	if !a.hasPackages() {
		return nil
	}
	shared.Refresh(c.Directory, EnvironmentsDir)
	if _, err := os.Stat(s.Packages); err != nil {
		return fmt.Errorf("the job's Python packages are gone from %s: %w; submit it again", filepath.Dir(s.Packages), reason(err))
	}
	return nil
}

// cacheBuilds also makes room, since only this makes the cache grow.
func (a *Attempt) cacheBuilds() error {
	ctx := context.Background()
	for name, manifest := range a.Manifests() {
		if err := os.WriteFile(a.Dir.Join(name), installer.ReadRegular(manifest), 0o600); err != nil {
			return fmt.Errorf("the packages can't be kept: %w", err)
		}
	}
	if project := a.State.Project; project != "" && installer.ReadRegular(filepath.Join(project, installer.ManifestFile)) == nil {
		_ = tree.RemoveAll(project) // a purge has left the directory, and the new build gets its name
	}
	if _, err := a.moveBuilds(ctx); err != nil {
		return err
	}
	a.sweepEnvironments(ctx, a.Root, time.Now().Add(-a.Retention))
	return nil
}
