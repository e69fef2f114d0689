package tree

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"strconv"
	"strings"
	"time"
)

// An entry is one line of a manifest, with single spaces between its fields:
//
//	KIND MODE TIME SIZE SHA256 OFFSET PATH [KEY=VALUE …]
//
// TIME is seconds.nanoseconds since 1970. A TIME or SHA256 that is unknown is "-". The keys are
// target, reason, alias, was and partial; others are ignored. In PATH and VALUE, bytes other than
// printable ASCII, spaces and % are written as %XX.

func appendLine(line []byte, e Entry) []byte {
	line = append(line, byte(e.Kind), ' ')
	line = append(strconv.AppendUint(line, uint64(e.Mode.Perm()), 8), ' ')
	if e.Modified.IsZero() {
		line = append(line, '-')
	} else {
		line = fmt.Appendf(line, "%d.%09d", e.Modified.Unix(), e.Modified.Nanosecond())
	}
	line = append(strconv.AppendInt(append(line, ' '), e.Size, 10), ' ')
	line = append(append(line, cmp.Or(e.SHA256, "-")...), ' ')
	line = append(strconv.AppendInt(line, e.Offset, 10), ' ')
	line = appendEscaped(line, e.Path)
	for _, field := range [][2]string{{" target=", e.Target}, {" reason=", e.Reason}, {" alias=", e.Alias}, {" was=", e.Was}} {
		if field[1] != "" {
			line = appendEscaped(append(line, field[0]...), field[1])
		}
	}
	if e.Partial {
		line = append(line, " partial=true"...)
	}
	return append(line, '\n')
}

func appendEscaped(line []byte, text string) []byte {
	for _, b := range []byte(text) {
		if b <= ' ' || b > '~' || b == '%' {
			line = fmt.Appendf(line, "%%%02X", b)
			continue
		}
		line = append(line, b)
	}
	return line
}

// maxSize bounds sizes and offsets, in bytes, so that sums over MaxEntries can be checked.
const maxSize = 1 << 60

func parseLine(line string) (e Entry, err error) {
	fields := strings.Split(line, " ")
	if len(fields) < 7 || len(fields[0]) != 1 || !strings.Contains("fdlo", fields[0]) {
		return e, errors.New("want KIND MODE TIME SIZE SHA256 OFFSET PATH")
	}
	e.Kind = Kind(fields[0][0])
	mode, badMode := strconv.ParseUint(fields[1], 8, 9)
	modified, badTime := parseTime(fields[2])
	size, badSize := strconv.ParseUint(fields[3], 10, 60)
	offset, badOffset := strconv.ParseUint(fields[5], 10, 60)
	path, badPath := url.PathUnescape(fields[6])
	if err := cmp.Or(badMode, badTime, badSize, badOffset, badPath, CheckPath(path)); err != nil {
		return e, err
	}
	e.Mode, e.Modified, e.Size, e.Offset, e.Path = fs.FileMode(mode), modified, int64(size), int64(offset), path
	if fields[4] != "-" {
		if e.SHA256 = fields[4]; !IsChecksum(e.SHA256) {
			return e, errors.New("a SHA-256 has 64 hexadecimal digits in lower case")
		}
	}
	for _, field := range fields[7:] {
		if err := e.set(field); err != nil {
			return e, err
		}
	}
	if e.Kind != File && e.Size != 0 || (e.Kind == Link) != (e.Target != "") {
		return e, errors.New("only a file has a size, and a link has a target")
	}
	return e, nil
}

func (e *Entry) set(field string) error {
	key, escaped, _ := strings.Cut(field, "=")
	value, err := url.PathUnescape(escaped)
	switch key {
	case "target":
		e.Target = value
	case "reason":
		e.Reason = value
	case "alias":
		e.Alias = value
	case "was":
		e.Was = value
	case "partial":
		e.Partial = value == "true"
	}
	return err
}

func parseTime(text string) (time.Time, error) {
	if text == "-" {
		return time.Time{}, nil
	}
	whole, fraction, _ := strings.Cut(text, ".")
	seconds, badSeconds := strconv.ParseInt(whole, 10, 64)
	nanoseconds, badFraction := strconv.ParseUint((fraction + "000000000")[:9], 10, 32)
	return time.Unix(seconds, int64(nanoseconds)), cmp.Or(badSeconds, badFraction)
}

// IsChecksum reports whether a text is a SHA-256 in lower-case hexadecimal.
func IsChecksum(text string) bool {
	return len(text) == 64 && strings.Trim(text, "0123456789abcdef") == ""
}
