package wire

// EvenIfNeeded is the query parameter that deletes or moves something although a job needs it.
const EvenIfNeeded = "evenIfNeeded"

// DeleteResults are the parameters of a request that deletes the results of a session.
type DeleteResults struct {
	// Siblings adds the results that its site has of the other ended runs or steps of its array or workflow.
	Siblings     bool
	EvenIfNeeded bool
}

// DeletedResults is the answer to DELETE /sessions/{uuid}/results.
type DeletedResults struct {
	Jobs  int   `json:"jobs"`
	Bytes int64 `json:"bytes"`
	// Messages name files that stay.
	Messages []string `json:"messages,omitempty"`
}
