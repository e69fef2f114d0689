package site

import (
	"path/filepath"
	"strings"

	"starling/node/store"
)

// Disk names a place with room of its own for results: Sent, or a directory on the file system of some areas.
type Disk string

// Sent has the results that executors send to the node.
const Sent Disk = "uploads"

// Unlimited is the room of a disk that can't be measured, in bytes.
const Unlimited = 1 << 60

// DiskOf is where the results of an executor's jobs lie.
func (n *Node) DiskOf(e *store.Executor) Disk {
	if e.Registration.Shared != nil {
		return n.diskOfArea(n.Shared.Directory)
	}
	if !e.BuiltIn {
		return Sent
	}
	return n.diskOfArea(n.BatchAreas[e.Registration.Name])
}

// diskOfArea takes all areas in the data directory for one disk, those in the shared directory for another,
// and any other for a disk of its own.
func (n *Node) diskOfArea(area string) Disk {
	if area == "" || n.Data == "" || strings.HasPrefix(area, n.Data+string(filepath.Separator)) {
		return Disk(filepath.Clean(n.Data))
	}
	if n.Shared.Directory != "" && strings.HasPrefix(area, n.Shared.Directory+string(filepath.Separator)) {
		return Disk(n.Shared.Directory)
	}
	return Disk(area)
}

// FreeForResults measures how many more bytes of results each disk can take.
func (n *Node) FreeForResults() map[Disk]int64 {
	free := map[Disk]int64{}
	disks := map[Disk]string{}
	for _, area := range n.Areas {
		disks[n.diskOfArea(area)] = string(n.diskOfArea(area))
	}
	if n.Owner != nil {
		disks[n.diskOfArea(n.Shared.Directory)] = n.Shared.Directory
	}
	for disk, dir := range disks {
		if bytes, err := onPath(n, dir, "free space", n.freeIn, Disk(dir)); err == nil { // else the last measure stands
			free[disk] = bytes
		}
	}
	if n.Uploads != nil && n.Uploads.Space > 0 { // without any, jobs that send nothing still run
		free[Sent] = n.Uploads.Left()
	}
	return free
}
