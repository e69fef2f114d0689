//go:build client

package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

// wholeName is the file beside this one that has all commands.
const wholeName = "starling-node"

// startWhole replaces this process with the whole program. It returns only if that fails.
func startWhole() error {
	own, err := os.Executable()
	if err != nil {
		return err
	}
	whole := filepath.Join(filepath.Dir(own), wholeName)
	err = syscall.Exec(whole, os.Args, os.Environ())
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("`%s` needs the program %s beside %s: install it, too", strings.Join(os.Args, " "), wholeName, own)
	}
	return fmt.Errorf("start %s: %w", whole, err)
}
