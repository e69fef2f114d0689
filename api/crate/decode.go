package crate

import (
	"bytes"
	"cmp"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"slices"
	"strings"

	"starling/api/ivoa"
	"starling/api/submit"
)

// Summary is what a client reads of a crate.
type Summary struct {
	Job     string
	Request []byte            // empty if the job can't be repeated
	Results map[string]string // the SHA-256 of each, or "", by the name that `starling files` lists
	// Links have their targets, and Printed the SHA-256 of standard outputs. They are nil if the crate doesn't record them.
	Links, Printed map[string]string
	Options        submit.Options      // only AllowedOptions
	Archives       map[string]*Archive // by their SHA-256
	// Gaps say what the crate lacks, and Unpinned what may differ in a rerun without being noticed.
	Gaps, Unpinned []string
}

// node is what Decode reads of an entity.
type node struct {
	ID                 string `json:"@id"`
	Identifier         any    `json:"identifier"`
	Description        any    `json:"description"`
	Text               string `json:"text"`
	Value              any    `json:"value"`
	AlternateName      string `json:"alternateName"`
	SHA256             string `json:"sha256"`
	ContentSize        any    `json:"contentSize"`
	CollectionSize     *int   `json:"collectionSize"`
	DateModified       string `json:"dateModified"`
	AdditionalProperty refs   `json:"additionalProperty"`
	About              refs   `json:"about"`
	Result             refs   `json:"result"`
	IsBasedOn          any    `json:"isBasedOn"`
	HasPart            refs   `json:"hasPart"`
}

// graph has the nodes by their ids.
type graph map[string]node

// Decode reads a crate's metadata. Other tools may have reordered it, and added to it.
func Decode(metadata []byte) (*Summary, error) {
	var document struct {
		Graph []jsontext.Value `json:"@graph"`
	}
	if err := json.Unmarshal(bytes.TrimPrefix(metadata, []byte("\ufeff")), &document); err != nil {
		return nil, fmt.Errorf("not an RO-Crate: %w", err)
	}
	if len(document.Graph) == 0 {
		return nil, errors.New("not an RO-Crate: it has no @graph")
	}
	s, nodes := &Summary{Results: map[string]string{}, Archives: map[string]*Archive{}}, graph{}
	for _, value := range document.Graph {
		var n node
		if json.Unmarshal(value, &n) != nil { // another tool's entity
			continue
		}
		switch nodes[n.ID] = n; {
		case strings.HasPrefix(n.ID, gapPrefix):
			s.Gaps = append(s.Gaps, n.Text)
		case strings.HasPrefix(n.ID, unpinnedPrefix):
			s.Unpinned = append(s.Unpinned, n.Text)
		}
	}
	about := nodes[rootID].About
	first := slices.IndexFunc(about, func(r ref) bool { return strings.HasPrefix(r.ID, jobPrefix) })
	if first < 0 {
		return nil, errors.New("this RO-Crate does not describe a job of Starling")
	}
	s.Job, s.Request = strings.TrimPrefix(about[first].ID, jobPrefix), []byte(nodes[requestID].Text)
	for _, result := range nodes[about[first].ID].Result {
		file := nodes[result.ID]
		if file.AlternateName == "" {
			return nil, fmt.Errorf("the crate names the result %.200q, but does not describe it", result.ID)
		}
		s.Results[file.AlternateName] = file.SHA256
	}
	if err := json.Unmarshal([]byte(cmp.Or(nodes[optionsID].Text, "{}")), &s.Options); err != nil {
		return nil, fmt.Errorf("the crate's options can't be read: %w", err)
	}
	s.Options, s.Links, s.Printed = AllowedOptions(s.Options), nodes.outputs(linksID), nodes.outputs(printedID)
	for _, n := range nodes {
		location, _ := n.Identifier.(string)
		if sum := ArchiveAt(ivoa.ParseLocation(location)); sum != "" && n.IsBasedOn == nil {
			archive, err := nodes.archive(n, sum)
			if err != nil {
				return nil, err
			}
			s.Archives[sum] = archive
		}
	}
	return s, nil
}

// DecodeRequest reads the request of a Job or a Summary.
func DecodeRequest(text []byte) (*ivoa.ExecutionRequest, error) {
	request := new(ivoa.ExecutionRequest)
	_, err := ivoa.Decode(ivoa.JSON, text, ivoa.Limits{Bytes: len(text), Entries: len(text), Values: len(text)}, request)
	return request, err
}
