package sessions

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"starling/cmd/starling/internal/display"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/node/data/tree"
)

// Results that match a pattern are downloaded into one directory, wherever they lie in a job or in the runs of an array.

// matchResult finds the first file or directory on a path that matches a pattern. It returns the path from there on, and the
// directories above; "" if nothing matches.
func matchResult(pattern, name string) (above, from string) {
	names, wanted := strings.Split(path.Clean(name), "/"), strings.Split(path.Clean(pattern), "/")
	fits := func(pattern, name string) bool {
		matches, _ := ivoa.MatchName(pattern, name) // checkMatches reports a malformed pattern
		return matches || pattern == name
	}
	for end := len(wanted); end <= len(names); end++ {
		if slices.EqualFunc(wanted, names[end-len(wanted):end], fits) {
			return path.Join(names[:end-1]...), path.Join(names[end-1:]...)
		}
	}
	return "", ""
}

// checkMatches fails if a pattern matches nothing, or if two results would get one name. The names of an array's results
// begin with an index.
func checkMatches(patterns []string, list *client.FileList, ofArray bool) error {
	var names []string
	for _, f := range list.Files {
		names = append(names, f.Name)
	}
	for _, o := range list.Others {
		names = append(names, o.Name)
	}
	sources := map[string]string{} // by the name in the directory
	for _, pattern := range patterns {
		if _, err := ivoa.MatchName(pattern, ""); err != nil {
			return cli.Usage("--get: %v", err)
		}
		isFound := false
		for _, name := range names {
			index := ""
			if ofArray {
				index, name, _ = strings.Cut(name, "/")
			}
			above, from := matchResult(pattern, name)
			if from == "" {
				continue
			}
			top, _, _ := strings.Cut(from, "/")
			source := path.Join(index, above, top)
			if other := sources[top]; other != "" && other != source {
				return fmt.Errorf("%s and %s would both be saved as %s, so nothing was downloaded: narrow the pattern, or use --all, which keeps their directories",
					tree.Printable(other), tree.Printable(source), tree.Printable(top))
			}
			sources[top], isFound = source, true
		}
		if index, name, isOfRun := strings.Cut(pattern, "/"); !isFound && ofArray && isOfRun && strings.Trim(index, "0123456789") == "" {
			return cli.Usage("for a file of one run, add the index to the job's name: starling files JOB_%s --get %s", index, display.ShellWord(name))
		}
		if !isFound {
			return fmt.Errorf("the job has no file %q; omit --get to list its files", pattern)
		}
	}
	return nil
}

// placeMatches is the place function of a downloader for those results.
func placeMatches(patterns []string) func(*tree.Writer, *tree.Entry) string {
	return func(_ *tree.Writer, e *tree.Entry) string {
		for _, pattern := range patterns {
			if _, from := matchResult(pattern, e.Path); from != "" {
				return from
			}
		}
		return ""
	}
}
