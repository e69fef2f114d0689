package site

import "cmp"

// DiskNearlyFull returns an error if the disk of the data directory has only its reserve left.
func (n *Node) DiskNearlyFull() error {
	if files := cmp.Or(n.UserFiles, n.Uploads); files != nil {
		return files.Spare()
	}
	return nil
}
