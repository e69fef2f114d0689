package crate

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"slices"
)

// Include adds copies of a job's uploads to a crate's metadata. Their names are paths in the crate's directory.
func Include(metadata []byte, files []File) ([]byte, error) {
	type extended struct {
		entity
		Rest jsontext.Value `json:",embed"` // from a newer node
	}
	var document struct {
		Context jsontext.Value `json:"@context"`
		Graph   []extended     `json:"@graph"`
	}
	if err := json.Unmarshal(metadata, &document); err != nil {
		return nil, err
	}
	root := slices.IndexFunc(document.Graph, func(e extended) bool { return e.ID == rootID })
	if root < 0 {
		return nil, errors.New("the crate has no root")
	}
	for _, f := range files {
		file := plainFile(escape(f.Name), f)
		file.Description = "A copy of a file that was uploaded for the job."
		document.Graph = append(document.Graph, extended{entity: *file})
		document.Graph[root].HasPart = append(document.Graph[root].HasPart, ref{file.ID})
	}
	text, err := json.Marshal(document, jsontext.WithIndent(" "), jsontext.AllowInvalidUTF8(true))
	return append(text, '\n'), err
}
