package crate

import (
	"cmp"
	"fmt"
	"net/url"
	"strconv"
	"strings"
	"time"

	"starling/api/ivoa"
)

// Archive lists an uploaded directory, or a part of one. It has all that it takes to build the upload again from
// copies of its files.
type Archive struct {
	Members []Member `json:"members,omitempty"`
	// Unlisted says why its members aren't known.
	Unlisted string `json:"unlisted,omitempty"`
}

// Member is a file if it has a SHA256, a link if it has a Target, and otherwise a directory.
type Member struct {
	Path     Path     `json:"path"`
	Mode     uint32   `json:"mode,omitzero"`
	Modified FileTime `json:"modified,omitzero"`
	Bytes    int64    `json:"bytes,omitzero"`
	SHA256   string   `json:"sha256,omitempty"`
	Target   Path     `json:"target,omitempty"`
}

// FileTime keeps its nanoseconds between nodes, whose answers round a time.Time to milliseconds.
type FileTime struct{ time.Time }

// Path is escaped in JSON, since file names need not be UTF-8.
type Path string

// MarshalText implements encoding.TextMarshaler.
func (p Path) MarshalText() ([]byte, error) { return []byte(escape(string(p))), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (p *Path) UnmarshalText(text []byte) error {
	plain, err := url.PathUnescape(string(text))
	*p = Path(plain)
	return err
}

// Size estimates the bytes of a member in JSON.
func (m Member) Size() int { return 160 + len(m.Path) + len(m.Target) }

// ArchiveAt returns the SHA-256 of the uploaded archive at a location, or "" if it has something else.
func ArchiveAt(location ivoa.Location) string {
	if f, uploaded := location.Upload(); uploaded && f.Directory() {
		return f.SHA256
	}
	return ""
}

const (
	linkType      = "inode/symlink"
	directoryType = "inode/directory"
)

func memberPrefix(archive string) string { return "#upload-" + archive[:16] + "/" }

// addMembers lists the content of an input that is an uploaded archive.
func (e *encoder) addMembers(input *entity, sum string) {
	if first, listed := e.listedBy[sum]; listed { // under another name
		input.IsBasedOn = refs{first}
		return
	}
	e.listedBy[sum] = ref{input.ID}
	archive := cmp.Or(e.archives[sum], &Archive{Unlisted: "its site has not made a list, or does not answer"})
	if archive.Unlisted != "" {
		input.Description = "the files of " + input.Name + " are not listed: " + archive.Unlisted
		return
	}
	input.CollectionSize = new(len(archive.Members))
	for _, m := range archive.Members {
		member := e.fileEntity(memberPrefix(sum)+escape(string(m.Path)), File{Name: string(m.Path), Bytes: m.Bytes, SHA256: m.SHA256})
		member.DateModified = m.Modified.UTC().Format(time.RFC3339Nano)
		member.AdditionalProperty = refs{e.addValue("mode", fmt.Sprintf("%04o", m.Mode))}
		if m.Target != "" {
			member.Type, member.EncodingFormat, member.Text = "CreativeWork", linkType, escape(string(m.Target))
		} else if m.SHA256 == "" {
			member.Type, member.EncodingFormat = "CreativeWork", directoryType
		}
		input.HasPart = append(input.HasPart, e.add(member))
	}
}

// archive is the inverse of addMembers.
func (g graph) archive(input node, sum string) (*Archive, error) {
	if input.CollectionSize == nil {
		why, _ := input.Description.(string)
		return &Archive{Unlisted: cmp.Or(why, "this crate does not list the files of uploaded directories")}, nil
	}
	if *input.CollectionSize != len(input.HasPart) {
		return nil, fmt.Errorf("the crate lists %d of the %d files of %.200q", len(input.HasPart), *input.CollectionSize, input.ID)
	}
	archive := new(Archive)
	for _, part := range input.HasPart {
		m, valid := g.member(g[part.ID], sum)
		if !valid {
			return nil, fmt.Errorf("the crate's description of %.200q is missing or damaged", part.ID)
		}
		archive.Members = append(archive.Members, m)
	}
	return archive, nil
}

func (g graph) member(n node, archive string) (m Member, valid bool) {
	path, valid := strings.CutPrefix(n.ID, memberPrefix(archive))
	if !valid || len(n.AdditionalProperty) == 0 {
		return m, false
	}
	mode, badMode := strconv.ParseUint(fmt.Sprint(g[n.AdditionalProperty[0].ID].Value), 8, 9)
	size, badSize := strconv.ParseUint(fmt.Sprint(cmp.Or(n.ContentSize, any("0"))), 10, 60)
	modified, badTime := time.Parse(time.RFC3339Nano, n.DateModified)
	m = Member{Mode: uint32(mode), Modified: FileTime{modified}, Bytes: int64(size), SHA256: n.SHA256}
	err := cmp.Or(badMode, badSize, badTime, m.Path.UnmarshalText([]byte(path)), m.Target.UnmarshalText([]byte(n.Text)))
	return m, err == nil
}
