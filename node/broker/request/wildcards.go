package request

import (
	"regexp"
	"strings"

	"mvdan.cc/sh/v3/pattern"

	"starling/api/ivoa"
	"starling/node/data/tree"
)

// HasWildcards reports whether the sending's path is a pattern.
func (s Sending) HasWildcards() bool { return s.Wildcard() >= 0 && !s.Literal }

// Matcher tells which results a sending with wildcards selects. With deep, a directory that matches is sent whole.
func (s Sending) Matcher(deep bool) (func(tree.Entry) bool, error) {
	wildcards, directories := strings.CutSuffix(strings.TrimPrefix(s.Path, "/"), "/")
	if s.ExtendedGlob {
		return extendedMatcher(wildcards, directories)
	}
	return matcher(wildcards, directories, deep)
}

// matcher tells the entries that match a pattern, or lie in a directory that does. A pattern for
// directories matches nothing else; any other matches directories only if deep is set.
func matcher(wildcards string, directories, deep bool) (func(tree.Entry) bool, error) {
	expression, err := pattern.Regexp(wildcards, pattern.Filenames|pattern.EntireString|pattern.NoGlobStar)
	if err != nil {
		return nil, err
	}
	matches, err := regexp.Compile(expression)
	if err != nil {
		return nil, err
	}
	names := strings.Count(wildcards, "/") + 1
	return func(e tree.Entry) bool {
		parts := strings.SplitN(e.Path, "/", names+1)
		if len(parts) > names {
			return (directories || deep) && matches.MatchString(e.Path[:len(e.Path)-len(parts[names])-1])
		}
		return (!directories || e.Kind == tree.Directory || e.Kind == tree.Omitted) && matches.MatchString(e.Path)
	}, nil
}

// extendedMatcher is matcher for a pattern whose matches may lie at any depth.
func extendedMatcher(wildcards string, directories bool) (func(tree.Entry) bool, error) {
	glob, err := ivoa.ExtendedGlob(wildcards)
	return func(e tree.Entry) bool {
		name := e.Path
		if directories && e.Kind != tree.Directory && e.Kind != tree.Omitted {
			name, _ = tree.Split(name)
		}
		for name != "" && !glob.MatchString(name) {
			name, _ = tree.Split(name)
		}
		return name != ""
	}, err
}
