// Package secretfile decides whether a file is fit to hold a key or a password.
package secretfile

import "io/fs"

// IsPrivate reports whether only a file's owner can read it, or it is root's and readable by a
// group, as Kubernetes mounts secrets.
func IsPrivate(info fs.FileInfo) bool { return info.Mode().Perm()&0o077 == 0 || lent(info) }
