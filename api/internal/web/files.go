package web

import (
	"net/url"
	"strings"
	"time"

	"starling/federation/identity"
)

// FileList is what GET /sessions/{uuid}/files answers.
type FileList struct {
	Files      []ListedFile  `json:"files"`
	Others     []ListedOther `json:"others,omitempty"`
	Attempt    string        `json:"attempt,omitempty"`
	Open       bool          `json:"open,omitzero"` // the attempt has not ended
	TotalFiles int64         `json:"totalFiles,omitzero"`
	TotalBytes int64         `json:"totalBytes,omitzero"`
	Next       string        `json:"next,omitempty"`
}

// ListedOther is a link, an empty directory, or something that could not be kept.
type ListedOther struct {
	Name   string `json:"name"`
	Kind   string `json:"kind"`
	Target string `json:"target,omitempty"`
	Reason string `json:"reason,omitempty"`
}

// ListedFile is a file with where to get it.
type ListedFile struct {
	Name     string    `json:"name"`
	URL      string    `json:"url"`
	Bytes    int64     `json:"bytes"`
	SHA256   string    `json:"sha256,omitempty"`
	Modified time.Time `json:"modified,omitzero"`
	Open     bool      `json:"open,omitempty"`
}

// AttemptParameter names, in a query, the attempt whose files are meant.
const AttemptParameter = "attempt"

// FilePath is where a file is to be had, of the same attempt as what was asked for.
func FilePath(session identity.UUID, name string, asked *url.URL) string {
	at := "/sessions/" + session.String() + "/files/" + Escape(name)
	if attempt := asked.Query().Get(AttemptParameter); attempt != "" {
		at += "?" + url.Values{AttemptParameter: {attempt}}.Encode()
	}
	return at
}

// Escape makes a file's name part of a path, keeping its slashes.
func Escape(name string) string {
	parts := strings.Split(name, "/")
	for i, part := range parts {
		parts[i] = url.PathEscape(part)
	}
	return strings.Join(parts, "/")
}

const PlainText = "text/plain; charset=utf-8"

// SandboxPolicy keeps a browser from doing anything with a user's file but showing
// or saving it: the files are anybody's, and this origin is ours.
const SandboxPolicy = "sandbox; default-src 'none'; frame-ancestors 'none'"
