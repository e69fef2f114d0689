package web

import (
	"bytes"
	"cmp"
	"encoding/json/jsontext"
	"fmt"

	"starling/api/ivoa"
)

// CheckJSON refuses a document that nests too deep, has too many values, or has a list or an
// object with more than limits.Entries entries. It builds no values: decoded, the three bytes
// "{}," can take hundreds. Syntax errors are left to whoever decodes the document.
func CheckJSON(body []byte, limits ivoa.Limits) error {
	var entries []int // so far, of each open list and object
	values := 1
	for i := 0; i < len(body); i++ {
		switch body[i] {
		case '"':
			for i++; i < len(body) && body[i] != '"'; i++ {
				if body[i] == '\\' {
					i++
				}
			}
			continue
		case '}', ']':
			entries = entries[:max(0, len(entries)-1)]
			continue
		case '{', '[':
			if entries = append(entries, 0); len(entries) > limits.Depth {
				return Invalid("", fmt.Sprintf("the document nests deeper than %d levels", limits.Depth))
			}
			if rest := bytes.TrimLeft(body[i+1:], " \t\r\n"); len(rest) > 0 && (rest[0] == '}' || rest[0] == ']') {
				continue
			}
		case ',':
			if len(entries) == 0 {
				return nil
			}
		default:
			continue
		}
		// An entry begins here.
		last := len(entries) - 1
		if entries[last]++; entries[last] > limits.Entries {
			at := openAt(body[:i])
			return Invalid(at, fmt.Sprintf("%s has more than %d entries; send fewer", cmp.Or(at, "the document"), limits.Entries))
		}
		if values++; values > limits.Values {
			return Invalid("", fmt.Sprintf("the document has more than %d values; send fewer", limits.Values))
		}
	}
	return nil
}

// openAt is the JSON pointer of the list or object whose entry ends a document's prefix.
func openAt(prefix []byte) string {
	in := jsontext.NewDecoder(bytes.NewBuffer(prefix), jsontext.AllowDuplicateNames(true))
	for {
		if _, err := in.ReadToken(); err != nil {
			return Clip(string(in.StackPointer().Parent()))
		}
	}
}
