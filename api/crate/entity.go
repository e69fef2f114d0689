package crate

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"path"
	"strings"
	"time"
)

// The ids by which Decode finds its way.
const (
	rootID    = "./"
	requestID = "#request"
	optionsID = "#options"
	linksID   = "#links"
	printedID = "#printed"
	jobPrefix = "urn:uuid:"
	gapPrefix = "#gap-"
	// An unpinned input or image may differ in a rerun without being noticed.
	unpinnedPrefix = "#unpinned-"
)

// entity is a node of a crate's graph, with the properties of all types that are used.
type entity struct {
	ID             string `json:"@id"`
	Type           string `json:"@type"`
	AdditionalType refs   `json:"additionalType,omitzero"`
	ConformsTo     refs   `json:"conformsTo,omitzero"`
	Name           string `json:"name,omitempty"`
	AlternateName  string `json:"alternateName,omitempty"`
	Description    string `json:"description,omitempty"`
	Identifier     string `json:"identifier,omitempty"`
	Version        string `json:"version,omitempty"`
	DatePublished  string `json:"datePublished,omitempty"`
	DateModified   string `json:"dateModified,omitempty"`
	License        refs   `json:"license,omitzero"`
	Author         refs   `json:"author,omitzero"`
	About          refs   `json:"about,omitzero"`

	ActionStatus   string `json:"actionStatus,omitempty"`
	Error          string `json:"error,omitempty"`
	StartTime      string `json:"startTime,omitempty"`
	EndTime        string `json:"endTime,omitempty"`
	Agent          refs   `json:"agent,omitzero"`
	Location       refs   `json:"location,omitzero"`
	Instrument     refs   `json:"instrument,omitzero"`
	ContainerImage refs   `json:"containerImage,omitzero"`
	Environment    refs   `json:"environment,omitzero"`
	ResourceUsage  refs   `json:"resourceUsage,omitzero"`
	Object         refs   `json:"object,omitzero"`
	Result         refs   `json:"result,omitzero"`

	Registry           string `json:"registry,omitempty"`
	Tag                string `json:"tag,omitempty"`
	ContentSize        string `json:"contentSize,omitempty"`
	CollectionSize     *int   `json:"collectionSize,omitzero"`
	SHA256             string `json:"sha256,omitempty"`
	AdditionalProperty refs   `json:"additionalProperty,omitzero"`
	EncodingFormat     string `json:"encodingFormat,omitempty"`
	Text               string `json:"text,omitempty"`
	Value              any    `json:"value,omitzero"`
	UnitText           string `json:"unitText,omitempty"`

	SoftwareRequirements refs   `json:"softwareRequirements,omitzero"`
	DownloadURL          string `json:"downloadUrl,omitempty"`

	IsBasedOn refs `json:"isBasedOn,omitzero"`
	HasPart   refs `json:"hasPart,omitzero"`
	Mentions  refs `json:"mentions,omitzero"`
	Comment   refs `json:"comment,omitzero"`
}

// timestamp writes a time in the only form that the community's validator takes; "" for the zero time.
func timestamp(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format("2006-01-02T15:04:05.000-07:00")
}

// mediaType goes by a file's extension. Package mime would answer differently at each site.
func mediaType(name string) string {
	switch extension := strings.ToLower(path.Ext(name)); extension {
	case ".fits", ".json", ".pdf", ".xml":
		return "application/" + extension[1:]
	case ".vot":
		return "application/x-votable+xml"
	case ".csv":
		return "text/csv"
	case ".txt", ".log":
		return "text/plain"
	case ".png":
		return "image/png"
	}
	return "application/octet-stream"
}

type ref struct {
	ID string `json:"@id"`
}

// refs are references to entities. Compacted JSON-LD has a single one without brackets.
type refs []ref

// MarshalJSONTo implements json.MarshalerTo.
func (r refs) MarshalJSONTo(out *jsontext.Encoder) error {
	if len(r) == 1 {
		return json.MarshalEncode(out, r[0])
	}
	return json.MarshalEncode(out, []ref(r))
}

// UnmarshalJSONFrom implements json.UnmarshalerFrom.
func (r *refs) UnmarshalJSONFrom(in *jsontext.Decoder) error {
	if in.PeekKind() == '{' {
		*r = make(refs, 1)
		return json.UnmarshalDecode(in, &(*r)[0])
	}
	return json.UnmarshalDecode(in, (*[]ref)(r))
}
