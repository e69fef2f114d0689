package tree

// HardLinks recognises the files that a walk meets under several names. Its zero value is ready for use.
type HardLinks struct {
	unseen map[inode]uint64 // how many names of a file
}

type inode struct{ device, number uint64 }

// Visit reports whether this is the first name of a file that the walk meets, and whether it is the last that it has.
func (l *HardLinks) Visit(file *Node) (first, last bool) {
	id := inode{uint64(file.Stat.Dev), file.Stat.Ino}
	unseen, seen := l.unseen[id]
	if !seen {
		unseen = uint64(file.Stat.Nlink)
	}
	if unseen <= 1 {
		delete(l.unseen, id)
		return !seen, true
	}
	if l.unseen == nil {
		l.unseen = map[inode]uint64{}
	}
	l.unseen[id] = unseen - 1
	return !seen, false
}
