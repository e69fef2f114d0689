package upload

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"golang.org/x/term"
)

// Input says when a program gets the standard input of this one.
type Input int

const (
	// IfMeant: where that is a file that nobody has read from yet, or where an argument
	// of the command is - or /dev/stdin. So a loop that reads a list keeps its list:
	//
	//	while read x; do starling run -- …; done < list
	IfMeant Input = iota
	// Always, unless it is a terminal.
	Always
)

// Of returns what a command is to read; nil: nothing.
func (i Input) Of(stdin io.Reader, command []string) io.Reader {
	file, real := stdin.(*os.File)
	if stdin == nil || real && (file == nil || term.IsTerminal(int(file.Fd()))) {
		return nil
	}
	if i == Always || slices.Contains(command, "-") || slices.Contains(command, "/dev/stdin") {
		return stdin
	}
	if !real {
		return nil
	}
	info, err := file.Stat()
	if err != nil || !info.Mode().IsRegular() {
		return nil
	}
	if at, err := file.Seek(0, io.SeekCurrent); err != nil || at != 0 {
		return nil
	}
	return stdin
}

// maxInput bounds what is read of a pipe, far above what any node takes.
const maxInput = 64 << 30

// ReadInput makes a parcel of what a program is to read. Of a pipe all is read first, into a
// file that has no name. Nothing to read is a parcel without bytes.
func ReadInput(in io.Reader, name string) (Parcel, error) {
	p := Parcel{Name: name, Label: "the standard input"}
	file, from, size, err := wholeFile(in)
	if err != nil {
		return p, fmt.Errorf("read the standard input: %w", err)
	}
	p.Bytes = size
	p.Open = func() (io.ReadSeekCloser, error) {
		// Others may read on.
		return section{io.NewSectionReader(file, from, size), io.NopCloser(nil)}, nil
	}
	return p, nil
}

// section is a part of a file.
type section struct {
	*io.SectionReader
	io.Closer
}

func wholeFile(in io.Reader) (file *os.File, from, size int64, err error) {
	if file, ok := in.(*os.File); ok {
		if info, err := file.Stat(); err == nil && info.Mode().IsRegular() {
			at, err := file.Seek(0, io.SeekCurrent)
			return file, at, max(info.Size()-at, 0), err
		}
	}
	file, err = os.CreateTemp("", "starling-input-")
	if err != nil {
		return nil, 0, 0, err
	}
	if err := os.Remove(file.Name()); err != nil {
		return nil, 0, 0, errors.Join(err, file.Close())
	}
	size, err = io.Copy(file, io.LimitReader(in, maxInput+1))
	if err == nil && size > maxInput {
		err = fmt.Errorf("it is larger than %d GiB", maxInput>>30)
	}
	return file, 0, size, err
}
