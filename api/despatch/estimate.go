package despatch

import (
	"context"
	"net/url"
	"time"
)

// Shape is what a batch system needs to know of a job to say when it would start.
type Shape struct {
	// ID is the node's name for it, which the Estimate repeats.
	ID string `json:"id"`
	// Resources, Attributes, Queue and WalltimeSeconds are those that the Despatch would have.
	Resources       Capacity            `json:"resources"`
	Attributes      map[string][]string `json:"attributes,omitempty"`
	Queue           Queue               `json:"queue,omitzero"`
	WalltimeSeconds float64             `json:"walltimeSeconds"`
	// Machines is how many machines have the Resources each; 0 counts as 1.
	Machines int `json:"machines,omitzero"`
	// NotBefore is the earliest start that the user wants; zero: now.
	NotBefore time.Time `json:"notBefore,omitzero"`
}

// Estimate answers a Shape. With neither Start nor Refusal it says that the executor doesn't
// know, and the node goes by the registration.
type Estimate struct {
	ID string `json:"id"`
	// Start is when such a job would start if it were submitted now.
	Start time.Time `json:"start,omitzero"`
	// Refusal is why the batch system would never run it, in one sentence for the user.
	Refusal string `json:"refusal,omitempty"`
	// Away says that the refusal lasts only while machines are out of service. Accepted jobs wait for them.
	Away bool `json:"away,omitzero"`
}

// Estimates is the body of a request for shapes: the answers to those of the last request.
type Estimates struct {
	Estimates []Estimate `json:"estimates"`
}

// Shapes answers Estimates.
type Shapes struct {
	Shapes []Shape `json:"shapes"`
}

// Estimate sends estimates, and waits up to wait for the next shapes that users ask for. It is
// for executors whose registration was answered with Registered.Estimates.
func (c *Client) Estimate(ctx context.Context, executor string, estimates []Estimate, wait time.Duration) ([]Shape, error) {
	var answer Shapes
	_, err := c.post(ctx, "/executors/"+url.PathEscape(executor)+"/estimates?wait="+waitParameter(wait), Estimates{estimates}, &answer)
	return answer.Shapes, err
}
