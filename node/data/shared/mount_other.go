//go:build !linux

package shared

func cachesNames(string) bool { return false }

func nfsOptions(string) map[string]string { return nil }
