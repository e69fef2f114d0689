package request

import (
	"fmt"
	"os"
	"path"
	"slices"
	"strings"
)

// LikelyMistakes returns warnings for inputs and outputs that are valid, but rarely meant.
func (w *Wish) LikelyMistakes() (warnings []string) {
	fileTypes := []string{".fits", ".txt", ".csv", ".cat", ".png", ".pdf", ".json", ".log", ".out", ".h5", ".npy"}
	for _, out := range w.Outputs {
		if !outputTo().MatchString(out) && (isRegular(out) || !exists(out) && slices.Contains(fileTypes, strings.ToLower(path.Ext(out)))) {
			warnings = append(warnings, fmt.Sprintf("--output: %s will be a directory; without --output, the files that the\nprogram writes where it starts are kept", out))
		}
	}
	for _, input := range w.Data {
		file, at := splitMount(input)
		name, suffix, _ := strings.Cut(file, ":")
		switch {
		case exists(input):
		case isRegular(file) && path.Base(at) == path.Base(file) && file != input:
			warnings = append(warnings, fmt.Sprintf("--data: the place after the colon is a directory, so the file will be at %s", path.Join(at, path.Base(file))))
		case exists(name) && slices.Contains([]string{"ro", "rw", "keep", "rw:keep", "rw,keep", "keep,rw"}, strings.ToLower(suffix)):
			warnings = append(warnings, fmt.Sprintf("--data: %s is taken for a dataset of a catalogue; for your own data\nwrite %s, %[2]s:rw or %[2]s:/PATH:rw,keep", file, name))
		}
	}
	return warnings
}

func isRegular(name string) bool {
	info, err := os.Stat(name)
	return err == nil && info.Mode().IsRegular()
}
