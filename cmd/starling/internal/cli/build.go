package cli

import (
	"regexp"
	"runtime/debug"
)

// nextRelease is the one that is being developed. docs/operate/upgrade.md lists all.
const nextRelease = "v0.9.0"

// Version is that of the release, or the next one's with the commit that the program was built of.
func Version() string {
	module := ""
	if info, ok := debug.ReadBuildInfo(); ok {
		module = info.Main.Version
	}
	return versionOf(module, Built("vcs.revision"), Built("vcs.modified") == "true")
}

// released is the version of a module whose commit has a tag; Go makes longer ones for all others.
var released = regexp.MustCompile(`^v[0-9]+\.[0-9]+\.[0-9]+$`)

var pseudoVersionCommit = regexp.MustCompile(`[0-9a-f]{12}$`)

func versionOf(module, commit string, modified bool) string {
	if released.MatchString(module) {
		return module
	}
	if commit == "" { // as after `go install`
		commit = pseudoVersionCommit.FindString(module)
	}
	if commit == "" {
		return nextRelease + "-dev"
	}
	if commit = commit[:min(12, len(commit))]; modified {
		commit += ".changes"
	}
	return nextRelease + "-dev+" + commit
}

// Built is what the compiler has noted of how the program was built, "" where it
// has not.
func Built(key string) string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return ""
	}
	for _, s := range info.Settings {
		if s.Key == key {
			return s.Value
		}
	}
	return ""
}
