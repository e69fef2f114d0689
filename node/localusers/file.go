package localusers

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"sync"
)

// file is localUsers.map. It is read for each job, since no time of a file shows all changes, and parsed when it has changed.
type file struct {
	path string

	mu      sync.Mutex
	text    []byte
	entries entries
	err     error
}

func (f *file) read(context.Context, string, string) (entries, error) {
	text, err := f.content()
	if err != nil {
		return nil, err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if !bytes.Equal(text, f.text) {
		f.text = text
		f.entries, f.err = parse(f.path, text)
	}
	return f.entries, f.err
}

func (f *file) content() ([]byte, error) {
	opened, err := os.Open(f.path)
	if err != nil {
		return nil, err
	}
	defer opened.Close()
	info, err := opened.Stat()
	if err != nil {
		return nil, err
	}
	if info.Mode()&0o002 != 0 {
		return nil, fmt.Errorf("anybody can write %s; run: chmod o-w %[1]s", f.path)
	}
	text, err := io.ReadAll(io.LimitReader(opened, maxBytes+1))
	if err == nil && len(text) == 0 { // as it is for a moment while an editor saves it
		err = fmt.Errorf("%s is empty; write a line for each user, or a comment", f.path)
	}
	return text, err
}

func (f *file) trouble() string {
	if _, err := f.read(context.Background(), "", ""); err != nil {
		return err.Error()
	}
	return ""
}
