//go:build linux

package sandbox

import (
	"path"

	"golang.org/x/sys/unix"
)

// While the sandbox is made, its root and the machine's lie side by side.
const (
	base    = "/tmp"
	within  = "/new"
	machine = "/machine"
)

// here has calls take paths as they are: AT_FDCWD.
const here = ^uint64(99)

// root makes the root directory that the program sees.
func (b *builder) root() {
	b.add("part the mounts", unix.SYS_MOUNT, 0, b.text("/"), 0, unix.MS_REC|unix.MS_SLAVE, 0)
	b.add("mount a root", unix.SYS_MOUNT, b.text("tmpfs"), b.text(base), b.text("tmpfs"), unix.MS_NOSUID|unix.MS_NODEV, 0)
	for _, dir := range []string{within, machine} {
		b.add("make "+dir, unix.SYS_MKDIRAT, here, b.text(base+dir), 0o755)
	}
	b.add("mount the new root", unix.SYS_MOUNT, b.text(base+within), b.text(base+within), 0, unix.MS_BIND, 0)
	b.add("leave the old root", unix.SYS_PIVOT_ROOT, b.text(base), b.text(base+machine))
	for _, mount := range b.mounts {
		mount()
	}
	b.add("enter the new root", unix.SYS_CHDIR, b.text(within))
	b.add("change to the new root", unix.SYS_PIVOT_ROOT, b.text("."), b.text(".")) // the old one lies on it then
	b.add("remove the old root", unix.SYS_UMOUNT2, b.text("."), unix.MNT_DETACH)
	for _, dir := range b.dirs { // before, a link that an earlier program has left could lead out
		b.mkdirIn("", dir)
	}
}

// mkdir makes a directory, and those above it.
func (b *builder) mkdir(dir string) { b.mkdirIn(within, dir) }

func (b *builder) mkdirIn(root, dir string) {
	if dir == "/" || b.made[dir] {
		return
	}
	b.mkdirIn(root, path.Dir(dir))
	b.made[dir] = true
	b.try(unix.SYS_MKDIRAT, here, b.text(root+dir), 0o755)
}

// bind shows a file or a directory at another place.
func (b *builder) bind(from, to string, isDir bool, attributes uint64) {
	if isDir {
		b.mkdir(to)
	} else {
		b.mkdir(path.Dir(to))
		b.try(unix.SYS_MKNODAT, here, b.text(within+to), unix.S_IFREG|0o444, 0)
	}
	b.add("show "+to, unix.SYS_MOUNT, b.text(from), b.text(within+to), 0, unix.MS_BIND|unix.MS_REC, 0)
	b.protect(to, attributes)
}

// protect sets attributes of what is mounted at a place, and below.
func (b *builder) protect(at string, attributes uint64) {
	b.add("protect "+at, unix.SYS_MOUNT_SETATTR, here, b.text(within+at), unix.AT_RECURSIVE, b.words(attributes, 0, 0, 0), 32)
}

// remountReadOnly leaves the mounts below as they are, as bubblewrap does.
func (b *builder) remountReadOnly(at string) {
	b.add("protect "+at, unix.SYS_MOUNT_SETATTR, here, b.text(within+at), 0, b.words(unix.MOUNT_ATTR_RDONLY, 0, 0, 0), 32)
}

func (b *builder) symlink(target, at string) {
	b.mkdir(path.Dir(at))
	b.add("link "+at, unix.SYS_SYMLINKAT, b.text(target), here, b.text(within+at))
}

// mountNew mounts a file system that is new.
func (b *builder) mountNew(kind, at string, flags uint64, data string) {
	b.mkdir(at)
	b.add("mount "+at, unix.SYS_MOUNT, b.text(kind), b.text(within+at), b.text(kind), unix.MS_NOSUID|flags, b.text(data))
}

func (b *builder) tmpfs(at, size string) {
	data := "mode=0755"
	if size != "" {
		data += ",size=" + size
	}
	b.mountNew("tmpfs", at, unix.MS_NODEV, data)
}

// proc shows the sandbox's processes. What in it acts upon the machine is read-only.
func (b *builder) proc(at string) {
	b.mountNew("proc", at, unix.MS_NODEV|unix.MS_NOEXEC, "")
	for _, name := range []string{"sysrq-trigger", "irq", "bus"} {
		name = at + "/" + name
		b.try(unix.SYS_FACCESSAT, here, b.text(within+name), unix.F_OK)
		b.skip(1, 2) // not every machine has them all
		b.add("keep "+name, unix.SYS_MOUNT, b.text(within+name), b.text(within+name), 0, unix.MS_BIND|unix.MS_REC, 0)
		b.protect(name, unix.MOUNT_ATTR_RDONLY)
	}
}

// dev makes the devices that every program may have.
func (b *builder) dev(at string) {
	b.tmpfs(at, "")
	for _, name := range []string{"null", "zero", "full", "random", "urandom", "tty"} {
		b.bind(machine+"/dev/"+name, at+"/"+name, false, unix.MOUNT_ATTR_NOSUID)
	}
	for _, link := range [][2]string{
		{"/proc/self/fd/0", "stdin"}, {"/proc/self/fd/1", "stdout"}, {"/proc/self/fd/2", "stderr"}, {"/proc/self/fd", "fd"}, {"/proc/kcore", "core"}, {"pts/ptmx", "ptmx"},
	} {
		b.symlink(link[0], at+"/"+link[1])
	}
	b.mkdir(at + "/shm")
	b.mountNew("devpts", at+"/pts", unix.MS_NOEXEC, "newinstance,ptmxmode=0666,mode=620")
}
