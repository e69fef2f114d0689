package datalink

import (
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"unicode/utf16"
)

// errCut is what is said of rows that end in the middle.
var errCut = errors.New("its last row is cut off")

// unpack reads rows in binary. With marks, each begins with a bit for every column, which is set
// where it has nothing.
func (r *reader) unpack(text string, marks bool) error {
	rest, err := base64.StdEncoding.DecodeString(strings.Join(strings.Fields(text), ""))
	if err != nil {
		return errors.New("its rows are no base64")
	}
	columns, err := columnsOf(r.table.Fields)
	if err != nil {
		return err
	}
	for len(rest) > 0 {
		before := len(rest)
		var absent []byte
		if marks {
			if absent, rest, err = cut(rest, (len(columns)+7)/8); err != nil {
				return err
			}
		}
		row := make([]string, len(columns))
		for i, c := range columns {
			if row[i], rest, err = c.read(rest); err != nil {
				return err
			}
			if marks && absent[i/8]&(0x80>>(i%8)) != 0 {
				row[i] = ""
			}
		}
		if len(rest) == before {
			return errors.New("its rows have no bytes")
		}
		r.table.Rows = append(r.table.Rows, row)
		if err := r.count(1 + len(row)); err != nil {
			return err
		}
	}
	return nil
}

func cut(rest []byte, n int) (part, after []byte, err error) {
	if n < 0 || n > len(rest) {
		return nil, nil, errCut
	}
	return rest[:n], rest[n:], nil
}

// column is how the values of a field are written.
type column struct {
	kind     string
	bytes    int // of one
	count    int
	variable bool // and the count stands before them
}

var sizes = map[string]int{
	"boolean": 1, "unsignedByte": 1, "char": 1, "unicodeChar": 2, "short": 2, "int": 4, "long": 8, "float": 4, "double": 8, "floatComplex": 8, "doubleComplex": 16, "bit": 0,
}

func columnsOf(fields []voField) ([]column, error) {
	all := make([]column, len(fields))
	for i, f := range fields {
		bytes, known := sizes[f.Type]
		if !known {
			return nil, fmt.Errorf("its column %.40q has values of an unknown type", f.Name)
		}
		c := column{kind: f.Type, bytes: bytes, count: 1}
		for part := range strings.SplitSeq(f.Size, "x") {
			if part == "" {
				continue
			}
			if strings.HasSuffix(part, "*") { // in the last part
				c.variable = true
				continue
			}
			n, err := strconv.Atoi(part)
			if err != nil || n < 0 || n > mostCells || c.count*n > mostCells {
				return nil, fmt.Errorf("its column %.40q has arrays of a size that can't be read", f.Name)
			}
			c.count *= n
		}
		all[i] = c
	}
	return all, nil
}

// read reads one cell.
func (c column) read(rest []byte) (text string, after []byte, err error) {
	count := c.count
	if c.variable {
		var length []byte
		if length, rest, err = cut(rest, 4); err != nil {
			return "", nil, err
		}
		if n := binary.BigEndian.Uint32(length); int64(n) <= int64(len(rest))*8 {
			count = int(n)
		} else {
			return "", nil, errCut
		}
	}
	bytes := count * c.bytes
	if c.kind == "bit" {
		bytes = (count + 7) / 8
	}
	part, after, err := cut(rest, bytes)
	if err != nil {
		return "", nil, err
	}
	switch c.kind {
	case "char":
		text, _, _ := strings.Cut(string(part), "\x00")
		return strings.TrimSpace(text), after, nil
	case "unicodeChar":
		units := make([]uint16, count)
		for i := range units {
			units[i] = binary.BigEndian.Uint16(part[2*i:])
		}
		text, _, _ := strings.Cut(string(utf16.Decode(units)), "\x00")
		return strings.TrimSpace(text), after, nil
	case "bit", "floatComplex", "doubleComplex": // nobody here needs them
		return "", after, nil
	}
	values := make([]string, count)
	for i := range values {
		values[i] = c.number(part[i*c.bytes:])
	}
	return strings.Join(values, " "), after, nil
}

// number writes one value as a table in XML has it.
func (c column) number(part []byte) string {
	switch c.kind {
	case "boolean":
		return strings.Trim(string(part[:1]), "\x00 ?")
	case "unsignedByte":
		return strconv.Itoa(int(part[0]))
	case "short":
		return strconv.Itoa(int(int16(binary.BigEndian.Uint16(part))))
	case "int":
		return strconv.Itoa(int(int32(binary.BigEndian.Uint32(part))))
	case "long":
		return strconv.FormatInt(int64(binary.BigEndian.Uint64(part)), 10)
	case "float":
		return strconv.FormatFloat(float64(math.Float32frombits(binary.BigEndian.Uint32(part))), 'g', -1, 32)
	}
	return strconv.FormatFloat(math.Float64frombits(binary.BigEndian.Uint64(part)), 'g', -1, 64)
}
