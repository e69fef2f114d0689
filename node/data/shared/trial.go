package shared

import (
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"starling/node/data/tree"
)

// Try does in the directory what jobs need, and says what this machine lacks for that; "" if nothing.
func Try(dir string) string {
	lacks := missingOptions(mountOf(dir))
	file := filepath.Join(dir, Jobs, ".trial-"+rand.Text())
	defer os.Remove(file)
	defer os.Remove(file + ".link")
	if err := os.WriteFile(file, []byte("trial\n"), 0o600); err != nil {
		lacks = append(lacks, fmt.Sprintf("no file can be written (%v)", tree.Cause(err)))
	} else if err := os.Link(file, file+".link"); err != nil {
		lacks = append(lacks, fmt.Sprintf("hard links don't work (%v), so containers get copies of files in homes", tree.Cause(err)))
	}
	return strings.Join(lacks, "; ")
}

// DelaysTimes reports whether a directory's file system may show late that another machine has changed a file.
func DelaysTimes(dir string) bool {
	kind, _ := mountOf(dir)
	return delaysTimes(kind)
}

// delaysTimes can't tell a GPFS with exact times from another: the kernel doesn't list nomtime.
func delaysTimes(kind string) bool { return kind == "gpfs" }

// missingOptions judges those of a mount. The kernel doesn't list the defaults.
func missingOptions(kind string, options map[string]string) (lacks []string) {
	if !strings.HasPrefix(kind, "nfs") {
		return nil
	}
	has := func(name string) bool { _, found := options[name]; return found }
	isShort := func(name string) bool { return options[name] == "0" || options[name] == "1" }
	if !isShort("acdirmax") || !isShort("acregmax") {
		lacks = append(lacks, "mount it with actimeo=1 on all machines, or a step can miss the files of the step before")
	}
	if has("nocto") {
		lacks = append(lacks, "mount it without nocto, or a job can read old data")
	}
	if has("soft") || has("softerr") {
		lacks = append(lacks, "mount it with hard, or a stall fails running programs")
	}
	return lacks
}
