package wire

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/federation/text"
)

// PathChange is the path of a string-value update whose value is a Change in JSON. One update has all of it, so that a
// job can't start with a part.
const PathChange = "/request"

// Change is what a job asks for in place of what it was submitted with. Zero fields stay as they are.
type Change struct {
	// Cores and Memory are those of each machine. Memory and Storage are in GiB.
	Cores    *ivoa.Range         `json:"cores,omitempty"`
	Memory   *ivoa.Range         `json:"memory,omitempty"`
	Storage  *ivoa.Range         `json:"storage,omitempty"`
	Duration string              `json:"duration,omitempty"` // ISO 8601
	Sites    []identity.NodeName `json:"sites,omitempty"`
	// MaxCost is in the currency of the job's present limit. If AsRequested, it is in that of the site that first took the job, as
	// in a request.
	MaxCost     float64 `json:"maxCost,omitzero"`
	AsRequested bool    `json:"maxCostAsRequested,omitzero"`
}

// IsZero reports whether it changes nothing.
func (c Change) IsZero() bool {
	return c.Cores == nil && c.Memory == nil && c.Storage == nil && c.Duration == "" && len(c.Sites) == 0 && c.MaxCost == 0
}

// Update returns the update that asks for the change.
func (c Change) Update() *ivoa.StringValueUpdate {
	value, _ := json.Marshal(c) // numbers and texts can't fail
	return &ivoa.StringValueUpdate{Target: ivoa.Target{Kind: ivoa.KindStringValueUpdate, Path: PathChange}, Value: string(value)}
}

// maxSites is as many as the header of a request can name.
const maxSites = 256

// Check says what is malformed. Whether the amounts can be had, the sites say.
func (c Change) Check() error {
	for _, r := range []*ivoa.Range{c.Cores, c.Memory, c.Storage} {
		if r != nil && r.Min == nil && r.Max == nil {
			return errors.New("an amount needs a min or a max")
		}
	}
	if c.MaxCost < 0 {
		return errors.New("a cost limit can't be negative")
	}
	if len(c.Sites) > maxSites {
		return fmt.Errorf("name at most %d sites", maxSites)
	}
	if d, err := ivoa.ParseDuration(c.Duration); c.Duration != "" && (err != nil || d <= 0) {
		return fmt.Errorf("%.40q is no duration; write it as PT2H", c.Duration)
	}
	return nil
}

// Over returns the sizes, the duration and the cost limit of this change on top of an earlier one. Sites are an option of the job.
func (c Change) Over(earlier Change) Change {
	return Change{
		Cores: cmp.Or(c.Cores, earlier.Cores), Memory: cmp.Or(c.Memory, earlier.Memory), Storage: cmp.Or(c.Storage, earlier.Storage),
		Duration: cmp.Or(c.Duration, earlier.Duration), MaxCost: cmp.Or(c.MaxCost, earlier.MaxCost),
	}
}

// String lists the new values for people.
func (c Change) String() string {
	var parts []string
	amount := func(name string, r *ivoa.Range, unit string) {
		switch {
		case r == nil:
		case r.Min != nil && (r.Max == nil || *r.Max == *r.Min):
			parts = append(parts, fmt.Sprintf("%s %d%s", name, *r.Min, unit))
		case r.Max != nil:
			parts = append(parts, fmt.Sprintf("%s %d to %d%s", name, *cmp.Or(r.Min, new(int64(1))), *r.Max, unit))
		}
	}
	amount("cores", c.Cores, "")
	amount("memory", c.Memory, " GiB")
	amount("storage", c.Storage, " GiB")
	if d, err := ivoa.ParseDuration(c.Duration); err == nil {
		parts = append(parts, "run time "+text.Duration(d))
	}
	for _, site := range c.Sites {
		parts = append(parts, "site "+string(site))
	}
	if c.MaxCost > 0 { // last, so that a currency can follow
		parts = append(parts, "cost limit "+strconv.FormatFloat(c.MaxCost, 'f', -1, 64))
	}
	return strings.Join(parts, ", ")
}
