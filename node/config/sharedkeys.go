package config

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Shared is the directory that a site's machines share.
type Shared struct {
	// Homes, results and kept storage lie here, so that jobs use them without a copy. The node and each
	// executor name it, by the same absolute path. It belongs to the account that runs jobs, and is made if
	// its parent is there. Default: none; for a new node with --dev, shared in its data directory.
	Directory string `key:"directory" example:"/lustre/starling"`

	separate bool
}

// Separate reports whether the configuration is that of an executor outside a node.
func (s Shared) Separate() bool { return s.separate }

// devShared is the shared directory of a node with --dev. One that has run without it stays so, and can be rolled back.
func (c *Config) devShared() string {
	data, err := filepath.Abs(c.Data)
	onThisMachine := !slices.ContainsFunc(c.Executors, func(name string) bool { return name == "slurm" || name == "kubernetes" || name == "skaha" })
	if err != nil || !onThisMachine {
		return ""
	}
	dir := filepath.Join(data, "shared")
	entries, _ := os.ReadDir(data)
	_, absent := os.Stat(dir)
	if absent != nil && slices.ContainsFunc(entries, func(e os.DirEntry) bool { return strings.HasSuffix(e.Name(), ".db") }) {
		return ""
	}
	return dir
}

func (k checker) shared(c *Config) {
	const key = "shared.directory"
	dir := c.Shared.Directory
	if dir == "" {
		return
	}
	k.want(filepath.IsAbs(dir) && filepath.Clean(dir) == dir && dir != "/", key, "must be an absolute path without a slash at its end, as /lustre/starling is")
	data, _ := filepath.Abs(c.Data)
	k.want(!holds(dir, data), key, "holds the data directory %s, whose keys must stay outside", data)
	for _, own := range []struct{ key, dir string }{{"slurm", c.Executor.Slurm.Directory}, {"kubernetes", c.Executor.Kubernetes.Directory}} {
		k.want(own.dir == "" || !holds(own.dir, dir), key, "must lie outside executor.%s.directory, where the executor deletes what is old", own.key)
	}
	kube := c.Executor.Kubernetes
	k.want(!slices.Contains(kube.DataClaims, DataClaim{Claim: kube.Claim, Directory: dir}), key, "needs another claim than executor.kubernetes.claim, where the executor deletes what is old")
	open := slices.Clone(c.Executor.Process.Visible)
	for _, s := range c.Stores {
		open = append(open, s.Directory)
	}
	for _, other := range open {
		k.want(other == "" || !holds(other, dir), key, "lies in %s, where all users would see each other's files (stores, executor.process.visible)", other)
	}
}

func holds(dir, path string) bool {
	below, err := filepath.Rel(dir, path)
	return err == nil && filepath.IsLocal(below)
}
