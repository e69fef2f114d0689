package ivoa

import (
	"encoding/json/jsontext"
	"math"
	"strconv"
	"strings"
)

// Unlimited is for what this program wrote itself.
var Unlimited = Limits{Bytes: math.MaxInt, Depth: math.MaxInt, Entries: math.MaxInt, Values: math.MaxInt}

// AppendNode appends a tree as JSON.
func AppendNode(out []byte, n *Node) []byte {
	switch n.Form {
	case BoolForm:
		return strconv.AppendBool(out, n.Text[0]|0x20 == 't')
	case NumberForm:
		return append(out, n.Number...)
	case TextForm:
		return appendText(out, n.Text)
	case ListForm:
		out = append(out, '[')
		for i := range n.Items {
			if i > 0 {
				out = append(out, ',')
			}
			out = AppendNode(out, &n.Items[i])
		}
		return append(out, ']')
	case ObjectForm:
		out = append(out, '{')
		for i := range n.Items {
			if i > 0 {
				out = append(out, ',')
			}
			out = append(appendText(out, n.Names[i]), ':')
			out = AppendNode(out, &n.Items[i])
		}
		return append(out, '}')
	default:
		return append(out, "null"...)
	}
}

// appendText appends a JSON string; bytes that aren't UTF-8 become U+FFFD.
func appendText(out []byte, s string) []byte {
	if isSimple(s) {
		return append(append(append(out, '"'), s...), '"')
	}
	out, _ = jsontext.AppendQuote(out, s)
	return out
}

// isSimple reports whether text needs no escapes, as almost all of ours.
func isSimple(s string) bool {
	for i := range len(s) {
		if c := s[i]; c < ' ' || c > '~' || c == '"' || c == '\\' {
			return false
		}
	}
	return true
}

// appendFloat appends the shortest number that reads back as f. One with an
// exponent has a point and a sign too, without which YAML 1.1 takes it for text.
func appendFloat(out []byte, f float64) []byte {
	if abs := math.Abs(f); abs == 0 || abs >= 1e-6 && abs < 1e21 {
		return strconv.AppendFloat(out, f, 'f', -1, 64)
	}
	text := strconv.FormatFloat(f, 'e', -1, 64)
	if mantissa, exponent, _ := strings.Cut(text, "e"); !strings.Contains(mantissa, ".") {
		text = mantissa + ".0e" + exponent
	}
	return append(out, text...)
}
