package rucio

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"starling/node/data/catalogue"
)

// mostLine bounds one line of an answer, in bytes.
const mostLine = 1 << 20

// errUnreadable is an answer that isn't as Rucio's should be.
var errUnreadable = errors.New("it can't be read")

// eachLine reads an answer with a document in every line. One that breaks off may end properly for
// HTTP, where a proxy is in between, but hardly with a whole line.
func eachLine[T any](from io.Reader, take func(T) error) error {
	lines := bufio.NewScanner(from)
	lines.Buffer(nil, mostLine)
	lines.Split(func(data []byte, end bool) (int, []byte, error) {
		if i := bytes.IndexByte(data, '\n'); i >= 0 {
			return i + 1, data[:i], nil
		}
		if end && len(data) > 0 {
			return 0, nil, fmt.Errorf("%w: %w", errUnreadable, catalogue.ErrBrokeOff)
		}
		return 0, nil, nil
	})
	for lines.Scan() {
		var document T
		if err := json.Unmarshal(lines.Bytes(), &document); err != nil {
			return fmt.Errorf("%w: %w", errUnreadable, err)
		}
		if err := take(document); err != nil {
			return err
		}
	}
	if errors.Is(lines.Err(), bufio.ErrTooLong) {
		return fmt.Errorf("%w: it has a line of more than %d MiB", errUnreadable, mostLine>>20)
	}
	return lines.Err()
}
