package jobs

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	"starling/api/internal/web"
)

// submission is the body of POST /v1/jobs.
type submission struct {
	JobID     string `json:"job_id"`
	RequestID string `json:"request_id"`
	Type      string `json:"workflow_type"`
	// TypeVersion is that of the engine with which SRCNet's broker wraps a command. No engine runs here.
	TypeVersion any            `json:"workflow_type_version"`
	Options     map[string]any `json:"workflow_engine_parameters"`
	Params      params         `json:"workflow_params"`
	Hints       map[string]any `json:"data_location_hints"`
	Unknown     map[string]any `json:",embed"`
}

type params struct {
	DIDs       []string `json:"rucio_dids"`
	OutDataset string   `json:"out_dataset"`
	Proposal   string   `json:"accounting_scope"`
	// Notes are the user's own, and are kept with the job.
	Notes map[string]jsontext.Value `json:",embed"`
}

const (
	maxIDBytes = 200
	// maxNotesBytes is small since notes are a label, which is in the node's index of sessions.
	maxNotesBytes = 8 << 10
)

// typePy is the workflow_type that ska-src-ef-broker-client sends. Its options and states differ from astroquery's.
const typePy = "py"

func (s *submission) isPy() bool { return strings.EqualFold(s.Type, typePy) }

// invalid is a 400 whose detail names the parameter, since clients show nothing but the detail.
func invalid(parameter, format string, values ...any) error {
	parameter = web.Clip(parameter)
	return web.Invalid("/"+parameter, strings.ReplaceAll(parameter, "/", ".")+": "+fmt.Sprintf(format, values...))
}

// check finds the errors of a submission outside its options and data, and returns warnings.
func (s *submission) check() (warnings []string, err error) {
	for _, name := range slices.Sorted(maps.Keys(s.Unknown)) {
		if s.Unknown[name] != nil {
			return nil, invalid(name, "Starling doesn't support this member; leave it out")
		}
	}
	switch {
	case s.JobID == "" && s.RequestID == "":
		return nil, invalid("job_id", "it is missing; send a job_id, a request_id or both")
	case s.JobID != "" && !validID(s.JobID):
		return nil, invalid("job_id", "it must fit into a URL: at most %d bytes, without / ? # %% or control characters", maxIDBytes)
	case len(s.RequestID) > maxIDBytes:
		return nil, invalid("request_id", "it has more than %d bytes", maxIDBytes)
	case s.Type != "" && !strings.EqualFold(s.Type, "snakemake") && !s.isPy():
		return nil, invalid("workflow_type", "this API runs commands, for which clients send \"snakemake\" or \"py\"; send a workflow of type %q to /ga4gh/wes/v1", web.Clip(s.Type))
	case len(s.notes()) > maxNotesBytes:
		return nil, invalid("workflow_params", "your own members have more than %d bytes together", maxNotesBytes)
	}
	for _, name := range slices.Sorted(maps.Keys(s.Hints)) {
		if name != "ip_address" && name != "colocated_services" {
			return nil, invalid("data_location_hints/"+name, "there is no such hint")
		}
		if s.Hints[name] != nil {
			warnings = append(warnings, "data_location_hints."+name+" has no effect: each site finds its own nearest replicas")
		}
	}
	if s.Options["--pilot-resource"] != nil {
		warnings = append(warnings, "--pilot-resource has no effect: the job goes to any executor that can run it")
	}
	return warnings, nil
}

// validID reports whether a job_id survives in a URL: the clients don't escape it.
func validID(id string) bool {
	return len(id) <= maxIDBytes && strings.Trim(id, ". ") != "" && !strings.ContainsAny(id, "/?#%") && !strings.ContainsFunc(id, unicode.IsControl)
}

// notes returns the user's own members of workflow_params as a JSON object; "" if there are none.
func (s *submission) notes() string {
	if len(s.Params.Notes) == 0 {
		return ""
	}
	text, _ := json.Marshal(s.Params.Notes, json.Deterministic(true)) // they were read from JSON
	return string(text)
}

// digest identifies the work that a submission asks for. Notes may differ when a job is sent again.
func (s *submission) digest() string {
	dids := slices.Sorted(slices.Values(s.Params.DIDs))
	text, _ := json.Marshal([]any{s.Options, dids, s.Params.OutDataset, s.Params.Proposal}, json.Deterministic(true))
	if s.isPy() { // the same options mean other amounts
		text = append(text, typePy...)
	}
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:16])
}
