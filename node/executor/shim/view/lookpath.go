//go:build linux

package view

import (
	"io/fs"
	"os"
	"path"
)

// LookPath finds a program as a shell would that has this working directory and PATH.
func LookPath(name, cwd, searchPath string) (string, error) {
	if dir, _ := path.Split(name); dir != "" {
		if !path.IsAbs(name) {
			name = path.Join(cwd, name)
		}
		return name, executable(name)
	}
	err := wrap("find", name, fs.ErrNotExist)
	for _, dir := range split(searchPath, ':') {
		if !path.IsAbs(dir) {
			continue
		}
		file := path.Join(dir, name)
		if e := executable(file); e == nil {
			return file, nil
		} else if !os.IsNotExist(e) {
			err = e
		}
	}
	return "", err
}

func executable(file string) error {
	info, err := os.Stat(file)
	if err != nil {
		return err
	}
	if info.IsDir() || info.Mode()&0o111 == 0 {
		return wrap("run", file, fs.ErrPermission)
	}
	return nil
}

// split is strings.Split, which this package can't import.
func split(text string, separator byte) (parts []string) {
	start := 0
	for i := range len(text) {
		if text[i] == separator {
			parts, start = append(parts, text[start:i]), i+1
		}
	}
	return append(parts, text[start:])
}
