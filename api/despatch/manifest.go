package despatch

import "strings"

// ProtocolManifest is the version from which on nodes read a Completion's Manifest.
const ProtocolManifest = 4

// Roles of the two files that carry a manifest's tree to the node.
const (
	RoleManifest = "manifest"
	RolePack     = "pack"
)

// MaxListed is how many files an attempt may list one by one, in its updates and its completion
// together. More need a Manifest.
const MaxListed = 10_000

// Manifest describes all results of an attempt as a tree: any number of files, with directories,
// links, modes and times. docs/executor.md has the format. With a manifest, the outputs among a
// completion's Files are for the history alone.
type Manifest struct {
	// File is the manifest itself. An executor that sends its files sends it with RoleManifest.
	File File `json:"file"`
	// Pack is the content of the small files in one piece, sent with RolePack.
	Pack *File `json:"pack,omitempty"`
	// Changes lists what the program has changed in Despatch.Tracked. It is sent with RoleManifest too.
	Changes *File `json:"changes,omitempty"`
	// Places say where the files lie that are not sent: each Name is a directory of the tree, or
	// "" for all of it, with its Location and Storage. The last one that holds a file counts.
	Places []File `json:"places,omitempty"`
	// Unlisted is how many results the completion's Files lack: links, empty directories, and
	// files beyond MaxListed.
	Unlisted int64 `json:"unlisted,omitzero"`
}

// PlaceOf returns the place of a file of the manifest, and its path there.
func (m Manifest) PlaceOf(path string) (place File, within string) {
	within = path
	for _, p := range m.Places {
		if rest, below := strings.CutPrefix(path+"/", p.Name+"/"); below {
			place, within = p, strings.TrimSuffix(rest, "/")
		} else if p.Name == "" {
			place, within = p, path
		}
	}
	return place, within
}

// CodeResults is the code of a Failure whose results are incomplete.
const CodeResults = 608
