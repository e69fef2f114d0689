package config

import (
	"fmt"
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
	// For a node that runs as another account: the Unix socket at which the executor on its machine serves it the
	// directory. Only these two name it. Default: none; the node uses the directory itself.
	Socket string `key:"socket" example:"/run/starling-executor/shared.sock"`
	// For that executor: the node's account, by name or number. No other is served.
	NodeUser string `key:"nodeUser"`
	// The room in each home there. 0: userFiles.perUser and userFiles.perProposal apply.
	Quota Size `key:"quota" min:"0" max:"1000PiB"`
	// Homes that have another: [{owner: "proposal:P-7", quota: 200TiB}].
	Quotas []HomeQuota `key:"quotas"`

	separate bool
}

// HomeQuota is the room in one home.
type HomeQuota struct {
	// user:NAME or proposal:ID.
	Owner string `key:"owner"`
	// Above it, the home takes no new files and no new jobs that write to it.
	Quota Size `key:"quota" min:"0" max:"1000PiB"`
}

// QuotaOf returns the quota of a home, and the key that sets it; "" if none does.
func (s Shared) QuotaOf(owner string) (quota Size, key string) {
	if i := slices.IndexFunc(s.Quotas, func(q HomeQuota) bool { return q.Owner == owner }); i >= 0 {
		return s.Quotas[i].Quota, "shared.quotas"
	}
	if s.Quota > 0 {
		return s.Quota, "shared.quota"
	}
	return 0, ""
}

// BySocket reports whether this is a node that reaches the directory only through the socket.
func (s Shared) BySocket() bool { return s.Socket != "" && !s.separate }

// Separate reports whether the configuration is that of an executor outside a node.
func (s Shared) Separate() bool { return s.separate }

// DevShared is the name of the shared directory in the data directory of a node with --dev.
const DevShared = "shared"

// devShared is the shared directory of a node with --dev. One that has run without it stays so, and can be rolled back.
func (c *Config) devShared() string {
	data, err := filepath.Abs(c.Data)
	onThisMachine := !slices.ContainsFunc(c.Executors, func(name string) bool { return name == "slurm" || name == "kubernetes" || name == "skaha" })
	if err != nil || !onThisMachine {
		return ""
	}
	dir := filepath.Join(data, DevShared)
	if slices.ContainsFunc(c.openDirectories(), func(open string) bool { return holds(open, dir) }) {
		return ""
	}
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
		k.want(c.Shared.Socket == "" && c.Shared.Quota == 0 && len(c.Shared.Quotas) == 0, key, "is missing, and the other keys of shared need it")
		return
	}
	const maxSocket = 107 // bytes, as in sockaddr_un
	if socket := c.Shared.Socket; socket != "" {
		k.want(filepath.IsAbs(socket) && len(socket) <= maxSocket, "shared.socket", "must be an absolute path of at most %d bytes", maxSocket)
		k.want(!holds(dir, socket), "shared.socket", "lies in shared.directory, which the node can't enter")
	}
	seen := map[string]bool{}
	for i, q := range c.Shared.Quotas {
		key := fmt.Sprintf("shared.quotas[%d].owner", i)
		k.homeOwner(key, q.Owner)
		k.want(!seen[q.Owner], key, "%s has two quotas; keep one", q.Owner)
		seen[q.Owner] = true
	}
	k.want(filepath.IsAbs(dir) && filepath.Clean(dir) == dir && dir != "/", key, "must be an absolute path without a slash at its end, as /lustre/starling is")
	data, _ := filepath.Abs(c.Data)
	k.want(!holds(dir, data), key, "holds the data directory %s, whose keys must stay outside", data)
	for _, own := range []struct{ key, dir string }{{"slurm", c.Executor.Slurm.Directory}, {"kubernetes", c.Executor.Kubernetes.Directory}} {
		k.want(own.dir == "" || !holds(own.dir, dir), key, "must lie outside executor.%s.directory, where the executor deletes what is old", own.key)
	}
	kube := c.Executor.Kubernetes
	k.want(!slices.Contains(kube.DataClaims, DataClaim{Claim: kube.Claim, Directory: dir}), key, "needs another claim than executor.kubernetes.claim, where the executor deletes what is old")
	for _, other := range c.openDirectories() {
		k.want(!holds(other, dir), key, "lies in %s, where all users would see each other's files (stores, executor.process.visible)", other)
	}
}

// openDirectories are those in which all users can read.
func (c *Config) openDirectories() []string {
	open := slices.Clone(c.Executor.Process.Visible)
	for _, s := range c.Stores {
		if s.Directory != "" {
			open = append(open, s.Directory)
		}
	}
	return open
}

func (k checker) exemptHomes(owners []string) {
	for i, owner := range owners {
		k.homeOwner(fmt.Sprintf("userFiles.exemptHomes[%d]", i), owner)
	}
}

func (k checker) homeOwner(key, owner string) {
	kind, name, _ := strings.Cut(owner, ":")
	k.want((kind == "user" || kind == "proposal") && name != "", key,
		"%q has no home: write user:NAME or proposal:ID", owner)
}

func holds(dir, path string) bool {
	below, err := filepath.Rel(dir, path)
	return err == nil && filepath.IsLocal(below)
}
