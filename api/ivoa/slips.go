package ivoa

import (
	"bytes"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"
)

// Slips are characters that look right to people and are wrong to parsers: what text
// has that was copied from a web page or a word processor. Parsers complain of
// what comes of them, often elsewhere.

// isQuote reports whether a character is a quotation mark of print.
func isQuote(r rune) bool { return strings.ContainsRune("“”„‟‘’‚‛", r) }

// isVeiled reports whether a character looks like a space and is none to parsers.
func isVeiled(r rune) bool { return r > unicode.MaxASCII && unicode.IsSpace(r) }

const (
	veiledSpace = "a no-break space stands where a space belongs: replace it"
	fence       = "the line with ``` belongs to the text around the document: remove it"
	curlyQuote  = "%c is no quotation mark here: use \" or '"
)

// unveil makes ordinary spaces of the no-break ones with which lines are indented:
// nobody can have meant those.
func unveil(body []byte) []byte {
	if !bytes.Contains(body, []byte("\u00a0")) {
		return body
	}
	lines := bytes.SplitAfter(body, []byte("\n"))
	for i, line := range lines {
		text := bytes.TrimLeft(line, " \u00a0")
		if indentation := line[:len(line)-len(text)]; len(indentation) > 0 {
			lines[i] = append(bytes.ReplaceAll(indentation, []byte("\u00a0"), []byte(" ")), text...)
		}
	}
	return bytes.Join(lines, nil)
}

// slipInYAML finds what the parser's error at a line comes from, in that line or one
// beside it: it counts from 0 at times, and from 1 at others. Line 0: nothing is found.
func slipInYAML(body []byte, near int) (line int, message string) {
	lines := bytes.Split(body, []byte("\n"))
	for _, at := range []int{near, near + 1, near - 1} {
		if at < 1 || at > len(lines) {
			continue
		}
		text := string(lines[at-1])
		if strings.HasPrefix(strings.TrimSpace(text), "```") {
			return at, fence
		}
		if indentation := text[:len(text)-len(strings.TrimLeft(text, " \t"))]; strings.Contains(indentation, "\t") {
			return at, "the line is indented with a tab: use spaces"
		}
		if strings.ContainsFunc(text, isVeiled) {
			return at, veiledSpace
		}
		if i := strings.IndexFunc(text, isQuote); i >= 0 {
			quote, _ := utf8.DecodeRuneInString(text[i:])
			return at, fmt.Sprintf(curlyQuote, quote)
		}
	}
	return 0, ""
}

// slipInScalar finds what makes another text of one without quotes than was meant.
func slipInScalar(y *yaml.Node) error {
	if y.Style != 0 || y.Value == "" {
		return nil
	}
	first, _ := utf8.DecodeRuneInString(y.Value)
	last, _ := utf8.DecodeLastRuneInString(y.Value)
	switch {
	case isVeiled(first) || isVeiled(last):
		return &SyntaxError{Message: veiledSpace}
	case isQuote(first):
		return &SyntaxError{Message: fmt.Sprintf(curlyQuote, first)}
	}
	return nil
}

// isForPeople reports whether a property's text is for people to read, in which print's
// quotation marks and spaces are as good as any.
func isForPeople(name string) bool { return name == "name" || name == "description" }

// slipInMember finds a name and a value that no space parts: {min:4} is a name of five
// characters without a value.
func slipInMember(name, value *yaml.Node) error {
	before, after, found := strings.Cut(name.Value, ":")
	if !found || after == "" || name.Style != 0 || value.Kind != yaml.ScalarNode || value.Value != "" || value.Style != 0 {
		return nil
	}
	return &SyntaxError{Message: fmt.Sprintf("a space is missing after %q", Clip(before)+":")}
}

// slipInNumber finds a decimal comma, which in braces parts a number in two: {max: 2,5} is a max of 2,
// and a name 5 without a value. Before is the value in front of the name.
func slipInNumber(before, name, value *yaml.Node) error {
	if before.Kind != yaml.ScalarNode || before.Style != 0 || !isJSONNumber(before.Value) || strings.ContainsAny(before.Value, ".eE") ||
		name.Style != 0 || strings.Trim(name.Value, "0123456789") != "" ||
		value.Kind != yaml.ScalarNode || value.Value != "" || value.Style != 0 {
		return nil
	}
	write := before.Value + "." + name.Value
	if len(name.Value) == 3 && strings.Trim(before.Value, "-0") != "" { // a thousand, to many
		write += " or " + before.Value + name.Value
	}
	return &SyntaxError{Message: fmt.Sprintf("%s,%s is no number: write %s", Clip(before.Value), Clip(name.Value), Clip(write))}
}

// slipInJSON finds what the parser's error at an offset comes from; "" where that is
// something else.
func slipInJSON(body []byte, offset int) string {
	after := bytes.TrimLeft(body[max(0, min(offset, len(body))):], " \t\r\n")
	r, _ := utf8.DecodeRune(after)
	switch {
	case len(after) == len(bytes.TrimSpace(body)) && unicode.IsLetter(r):
		return "this is no JSON; YAML has the Content-Type application/yaml"
	case r == '/' || r == '#':
		return "JSON has no comments: remove it, or send the request as YAML, with #"
	case r == ',':
		if next := bytes.TrimSpace(after[1:]); len(next) > 0 && (next[0] == '}' || next[0] == ']') {
			return fmt.Sprintf("a comma stands before %c: remove it", next[0])
		}
	case r == '`':
		return fence
	case r == '\'':
		return "JSON has text in double quotes, not in single ones"
	case isQuote(r):
		return fmt.Sprintf("%c is no quotation mark here: use \"", r)
	case isVeiled(r):
		return veiledSpace
	}
	return ""
}
