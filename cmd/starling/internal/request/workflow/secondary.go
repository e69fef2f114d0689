package workflow

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// In CWL, files can have others beside them that go with them, such as an index. A document gives
// these by patterns: a text that is added to the file's name, once an extension has been cut off
// for each ^ at the beginning.

// findPatterns finds the patterns of a document.
func findPatterns(value any, patterns map[string]bool) {
	switch value := value.(type) {
	case []any:
		for _, one := range value {
			findPatterns(one, patterns)
		}
	case map[string]any:
		for member, one := range value {
			if member == "secondaryFiles" {
				addPatterns(one, patterns)
			}
			findPatterns(one, patterns)
		}
	}
}

// addPatterns reads secondaryFiles, in any form that CWL knows.
func addPatterns(value any, patterns map[string]bool) {
	switch value := value.(type) {
	case string:
		patterns[strings.TrimSuffix(value, "?")] = true // one that may be missing
	case []any:
		for _, one := range value {
			addPatterns(one, patterns)
		}
	case map[string]any:
		addPatterns(value["pattern"], patterns)
	}
}

// addSecondaries adds the files that go with the data, as far as they are here. Only an engine can
// evaluate an expression, so for that all files go along whose names begin alike.
func (r *finder) addSecondaries() error {
	listings := map[string][]string{}
	for _, path := range r.data {
		for pattern := range r.patterns {
			names := []string{applyPattern(pattern, path)}
			if strings.Contains(pattern, "$") {
				names = namesakes(path, listings)
			}
			for _, name := range names {
				if _, err := r.add(name); err != nil && !absent(err) && !errors.Is(err, syscall.ENOTDIR) {
					return err
				}
			}
		}
	}
	return nil
}

func applyPattern(pattern, path string) string {
	for strings.HasPrefix(pattern, "^") {
		pattern, path = pattern[1:], strings.TrimSuffix(path, filepath.Ext(path))
	}
	return filepath.Clean(path + pattern)
}

// namesakes are the files beside one whose names begin with its name, or with its stem and a dot.
// Listings are the sorted names of the directories that have been read.
func namesakes(path string, listings map[string][]string) (found []string) {
	dir, base := filepath.Split(path)
	if listings[dir] == nil {
		entries, _ := os.ReadDir(dir) // the engine names a secondary file that is missing
		for _, e := range entries {
			listings[dir] = append(listings[dir], e.Name())
		}
	}
	stem, _, _ := strings.Cut(base, ".")
	if stem == "" {
		stem = base
	}
	first, _ := slices.BinarySearch(listings[dir], stem)
	for _, name := range listings[dir][first:] {
		if !strings.HasPrefix(name, stem) {
			break
		}
		if strings.HasPrefix(name, stem+".") || strings.HasPrefix(name, base) {
			found = append(found, dir+name)
		}
	}
	return found
}
