//go:build linux

package slurm

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
)

// Install copies the program that runs now into a directory that the cluster's machines share,
// and returns where it is. Copies of other versions stay: jobs that wait name them.
func Install(dir string) (path string, err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("copy this program to a directory that the cluster's machines can read: %w", err)
		}
	}()
	own, err := os.Open("/proc/self/exe")
	if err != nil {
		return "", err
	}
	defer own.Close()
	sum := sha256.New()
	if _, err := io.Copy(sum, own); err != nil {
		return "", err
	}
	path = filepath.Join(dir, "starling-"+hex.EncodeToString(sum.Sum(nil)[:6]))
	if _, err := os.Stat(path); err == nil {
		return path, nil
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return "", err
	}
	copied, err := os.CreateTemp(dir, ".starling")
	if err != nil {
		return "", err
	}
	defer os.Remove(copied.Name()) // which is gone when all went well
	if _, err := own.Seek(0, io.SeekStart); err != nil {
		return "", err
	}
	_, err = io.Copy(copied, own)
	if err := errors.Join(err, copied.Chmod(0o755), copied.Sync(), copied.Close()); err != nil {
		return "", err
	}
	return path, os.Rename(copied.Name(), path)
}
