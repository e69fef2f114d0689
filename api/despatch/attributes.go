package despatch

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// AttributeGPUModel is the attribute that names the models of an executor's GPUs.
const AttributeGPUModel = "gpu-model"

// Bounds of the attributes of an executor.
const (
	MaxAttributes      = 50  // names
	MaxAttributeValues = 100 // of one name
	MaxAttribute       = 100 // bytes of a name or a value
)

// CheckAttributes says why a node would refuse attributes; nil: it wouldn't.
func CheckAttributes(attributes map[string][]string) error {
	if len(attributes) > MaxAttributes {
		return fmt.Errorf("%d attributes; at most %d", len(attributes), MaxAttributes)
	}
	for name, values := range attributes {
		if err := checkWord("name", name); err != nil {
			return err
		}
		if len(values) == 0 || len(values) > MaxAttributeValues {
			return fmt.Errorf("attribute %s has %d values; it has 1 to %d", name, len(values), MaxAttributeValues)
		}
		for _, value := range values {
			if err := checkWord("value", value); err != nil {
				return fmt.Errorf("attribute %s: %w", name, err)
			}
		}
	}
	return nil
}

func checkWord(what, word string) error {
	switch {
	case len(word) > MaxAttribute || !utf8.ValidString(word) || strings.ContainsFunc(word, unicode.IsControl) || len(pieces(word)) == 0:
		return fmt.Errorf("%.40q is no %s of an attribute: it is a line of at most %d bytes, with a letter or a digit", word, what, MaxAttribute)
	case strings.Contains(word, ",") || what == "name" && strings.Contains(word, "="):
		return fmt.Errorf("%.40q is no %s of an attribute: it has a comma or =", word, what)
	}
	return nil
}

// Matching returns the values of an attribute that are what somebody wants: all words of that
// are in the value, whatever their case, as whole words. Of several wants with commas between
// them, any will do. A100 is "NVIDIA A100-SXM4-40GB", and A10 isn't.
func Matching(attributes map[string][]string, name, wanted string) (matching []string) {
	for known, values := range attributes {
		if !SameAttribute(known, name) {
			continue
		}
		for _, value := range values {
			if slices.ContainsFunc(strings.Split(wanted, ","), func(one string) bool { return matches(value, one) }) {
				matching = append(matching, value)
			}
		}
	}
	slices.Sort(matching)
	return slices.Compact(matching)
}

// SameAttribute reports whether two names of attributes are the same to people, as gpu_model and
// GPU-Model are.
func SameAttribute(a, b string) bool {
	return slices.EqualFunc(pieces(a), pieces(b), func(x, y piece) bool { return x.text == y.text })
}

// matches reports whether a value has all words of what is wanted.
func matches(value, wanted string) bool {
	there := pieces(value)
	words := strings.FieldsFunc(wanted, func(r rune) bool { return unicode.IsSpace(r) || r == '-' || r == '_' })
	found := false
	for _, word := range words {
		want := pieces(word)
		if len(want) == 0 {
			continue
		}
		if !contain(there, want) {
			return false
		}
		found = true
	}
	return found
}

// piece is a run of letters, or one of digits.
type piece struct {
	text        string
	first, last bool // of its word
}

// pieces cuts a text where letters and digits meet, so that RTX4090 is RTX 4090.
func pieces(text string) (list []piece) {
	class := func(r rune) int {
		switch {
		case unicode.IsDigit(r):
			return 1
		case unicode.IsLetter(r) || unicode.IsMark(r):
			return 2
		}
		return 0
	}
	before := 0
	inVersion := false // after a digit and a dot: 6.1 is no word of 5.6.1
	for _, r := range strings.ToLower(text) {
		is := class(r)
		switch {
		case is == 0 && before != 0:
			list[len(list)-1].last = true
		case is != 0 && is != before:
			list = append(list, piece{first: before == 0 && !(inVersion && is == 1)})
		}
		if is != 0 {
			list[len(list)-1].text += string(r)
		}
		inVersion = before == 1 && r == '.'
		before = is
	}
	if before != 0 {
		list[len(list)-1].last = true
	}
	return list
}

// contain reports whether pieces have others in a row that begin and end with a word.
func contain(there, want []piece) bool {
	for i := 0; i+len(want) <= len(there); i++ {
		row := there[i : i+len(want)]
		if row[0].first && row[len(row)-1].last && slices.EqualFunc(row, want, func(x, y piece) bool { return x.text == y.text }) {
			return true
		}
	}
	return false
}
