//go:build !unix

package secretfile

import "io/fs"

// lent reports whether a file is lent by the system; elsewhere nothing is.
func lent(fs.FileInfo) bool { return false }
