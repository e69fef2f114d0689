//go:build !linux

package tree

import "os"

func reflink(int, *os.File) bool { return false }
