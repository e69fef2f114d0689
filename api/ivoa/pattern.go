package ivoa

import (
	"fmt"
	"path"
	"slices"
	"strings"
)

// AnyDepth in a pattern stands for any number of directories, including none.
const AnyDepth = "**"

// MatchName reports whether one name matches one part of a pattern, as in a shell: wildcards don't
// match a leading dot. The error is that of a malformed pattern.
func MatchName(pattern, name string) (bool, error) {
	matches, err := path.Match(strings.ReplaceAll(pattern, "[!", "[^"), name)
	if err != nil {
		return false, fmt.Errorf("%q is not a valid pattern", Clip(pattern))
	}
	return matches && (!strings.HasPrefix(name, ".") || strings.HasPrefix(pattern, ".")), nil
}

// QuotePattern returns the pattern that matches only this path.
func QuotePattern(name string) string {
	return strings.NewReplacer(`\`, `\\`, "*", `\*`, "?", `\?`, "[", `\[`, "!", `\!`).Replace(name)
}

// Pattern is a shell pattern for the paths below a directory.
type Pattern struct {
	parts              []string
	files, directories bool // can match
}

// ParsePattern reads a pattern. One that ends with a slash matches only directories, and one that ends with ** or **/* only
// files. **.fits is short for **/*.fits.
func ParsePattern(text string) (p Pattern, err error) {
	bare, onlyDirectories := strings.CutSuffix(text, "/")
	parts := strings.Split(bare, "/")
	for i, part := range parts {
		if strings.HasPrefix(part, AnyDepth) {
			if p.parts = append(p.parts, AnyDepth); part == AnyDepth && i < len(parts)-1 {
				continue
			}
			part = part[1:]
		}
		if strings.Contains(strings.ReplaceAll(part, `\*`, "_"), AnyDepth) {
			return p, fmt.Errorf("%q is not a valid pattern: put ** between slashes, as in images/**/*.fits", Clip(text))
		}
		if _, err := MatchName(part, ""); err != nil {
			return p, err
		}
		p.parts = append(p.parts, part)
	}
	p.files = !onlyDirectories
	p.directories = onlyDirectories || !slices.Equal(p.parts[max(0, len(p.parts)-2):], []string{AnyDepth, "*"})
	return p, nil
}

// DirEntry is an entry of a directory that a Pattern searches.
type DirEntry struct {
	Name            string
	Directory, Link bool
}

// Find returns the matching paths in the order of list, which is first called with "". Paths of directories end with a
// slash. A directory that matches, such as a Measurement Set, isn't searched. As in bash, ** passes neither hidden
// directories nor links.
func (p Pattern) Find(list func(dir string) ([]DirEntry, error)) ([]string, error) {
	return p.find(list, "", p.expect(nil, 0))
}

// Covers reports whether a file, or a directory above the file, matches.
func (p Pattern) Covers(file string) bool {
	found, _ := p.Find(func(dir string) ([]DirEntry, error) {
		name, _, isDirectory := strings.Cut(file[len(dir):], "/")
		return []DirEntry{{Name: name, Directory: isDirectory}}, nil
	})
	return len(found) > 0
}

// find searches a directory whose entries may match the parts at some positions.
func (p Pattern) find(list func(string) ([]DirEntry, error), dir string, positions []int) (found []string, err error) {
	entries, err := list(dir)
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		switch next, matches := p.step(positions, e); {
		case matches && e.Directory && p.directories:
			found = append(found, dir+e.Name+"/")
		case matches && !e.Directory && p.files:
			found = append(found, dir+e.Name)
		case e.Directory && len(next) > 0:
			below, err := p.find(list, dir+e.Name+"/", next)
			if err != nil {
				return nil, err
			}
			found = append(found, below...)
		}
	}
	return found, nil
}

// step returns the positions for the entries below e, and whether e matches the last part.
func (p Pattern) step(positions []int, e DirEntry) (next []int, last bool) {
	for _, i := range positions {
		switch matches, _ := MatchName(p.parts[i], e.Name); { // ParsePattern has checked it
		case !matches:
		case i == len(p.parts)-1:
			last = true
		case p.parts[i] != AnyDepth:
			next = p.expect(next, i+1)
		case !e.Link:
			next = p.expect(next, i)
		}
	}
	return next, last
}

// expect adds a position to ascending ones, and those that follow it if ** matches nothing.
func (p Pattern) expect(positions []int, i int) []int {
	for ; len(positions) == 0 || positions[len(positions)-1] < i; i++ {
		if positions = append(positions, i); p.parts[i] != AnyDepth {
			break
		}
	}
	return positions
}
