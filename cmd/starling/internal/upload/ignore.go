package upload

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
	"mvdan.cc/sh/v3/pattern"

	"starling/federation/text"
	"starling/node/data/tree"
)

// IgnoreFile names what is left out of its directory, in the syntax of .gitignore.
const IgnoreFile = ".starlingignore"

// rule is one line of an IgnoreFile.
type rule struct {
	dir         string // of the file, below the top of the tree
	glob        glob
	anchored    bool // it matches the path below dir, and not a name at any depth
	directories bool // it matches nothing else
	negated     bool
}

// rules are those of a directory and of all above it, the outer first.
type rules []rule

// ignore reports whether a path is left out: the last rule that matches decides.
func (all rules) ignore(path string, directory bool) bool {
	for _, r := range slices.Backward(all) {
		_, subject := tree.Split(path)
		if r.anchored {
			subject = strings.TrimPrefix(path[len(r.dir):], "/")
		}
		if (directory || !r.directories) && r.glob.matches(subject) {
			return !r.negated
		}
	}
	return false
}

// readRules reads the IgnoreFile of a directory, as editors save it.
func readRules(file, dir string) (rules, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	if text, _, err = transform.Bytes(unicode.BOMOverride(transform.Nop), text); err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	all, err := parseRules(string(text), dir)
	if err != nil {
		return nil, fmt.Errorf("%s:%w", file, err)
	}
	return all, nil
}

func parseRules(file, dir string) (all rules, err error) {
	for i, line := range strings.Split(strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(file), "\n") {
		text := strings.TrimRight(line, " ")
		if backslashes := len(text) - len(strings.TrimRight(text, `\`)); backslashes%2 == 1 && text != line {
			text += " "
		}
		if text == "" || text[0] == '#' {
			continue
		}
		r := rule{dir: dir}
		text, r.negated = strings.CutPrefix(text, "!")
		text, r.directories = strings.CutSuffix(text, "/")
		r.anchored = strings.Contains(text, "/")
		if r.glob, err = compileGlob(strings.TrimPrefix(strings.TrimPrefix(text, "./"), "/")); err != nil {
			return nil, fmt.Errorf("%d: %q is no pattern: %w", i+1, line, err)
		}
		all = append(all, r)
	}
	return all, nil
}

// glob has a regular expression for each name of a path; nil stands for **.
type glob []*regexp.Regexp

var hasOpenBracket = text.Pattern(`^(?:[^\\]|\\.)*\[[^\]]*$`)

func compileGlob(text string) (g glob, err error) {
	for name := range strings.SplitSeq(text, "/") {
		if name == "**" {
			if len(g) == 0 || g[len(g)-1] != nil {
				g = append(g, nil)
			}
			continue
		}
		if hasOpenBracket().MatchString(name) { // a shell takes it literally, and what she meant to keep back would be sent
			return nil, errors.New("its [ has no ]")
		}
		expression, err := pattern.Regexp(name, pattern.EntireString)
		if err != nil {
			return nil, err
		}
		compiled, err := regexp.Compile(expression)
		if err != nil {
			return nil, err
		}
		g = append(g, compiled)
	}
	return g, nil
}

func (g glob) matches(path string) bool {
	if len(g) == 0 || path == "" {
		return len(g) == 0 && path == ""
	}
	name, rest, _ := strings.Cut(path, "/")
	if g[0] == nil { // any number of directories; at the end, all that is inside
		return len(g) == 1 || g[1:].matches(path) || g.matches(rest)
	}
	return g[0].MatchString(name) && g[1:].matches(rest)
}
