package shared

import (
	"path/filepath"
	"strings"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"
)

func cachesNames(dir string) bool {
	var system unix.Statfs_t
	return unix.Statfs(dir, &system) == nil && (system.Type == unix.NFS_SUPER_MAGIC || system.Type == unix.FUSE_SUPER_MAGIC)
}

// nfsOptions returns those of a directory's mount; nil unless that is NFS.
func nfsOptions(dir string) (options map[string]string) {
	dir, _ = filepath.EvalSymlinks(dir)
	mounts, _ := procfs.GetMounts()
	longest := 0
	for _, m := range mounts {
		if _, holds := Below(m.MountPoint, dir); !holds || len(m.MountPoint) < longest {
			continue
		}
		longest, options = len(m.MountPoint), nil
		if strings.HasPrefix(m.FSType, "nfs") {
			options = m.SuperOptions
		}
	}
	return options
}
