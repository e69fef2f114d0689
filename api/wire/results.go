package wire

// DeletedResults is the answer to DELETE /sessions/{uuid}/results.
type DeletedResults struct {
	Jobs  int   `json:"jobs"`
	Bytes int64 `json:"bytes"`
	// Messages name files that stay.
	Messages []string `json:"messages,omitempty"`
}
