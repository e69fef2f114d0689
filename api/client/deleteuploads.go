package client

import (
	"context"
	"net/http"
)

// DeletedUploads is what DeleteUploads has deleted, and what stays.
type DeletedUploads struct {
	DeletedFiles int   `json:"deletedFiles"`
	DeletedBytes int64 `json:"deletedBytes"`
	KeptFiles    int   `json:"keptFiles"`
	KeptBytes    int64 `json:"keptBytes"`
}

// DeleteUploads deletes the user's uploads that no session needs.
func (c *Client) DeleteUploads(ctx context.Context) (*DeletedUploads, error) {
	deleted := new(DeletedUploads)
	return deleted, c.read(ctx, call{method: http.MethodDelete, path: "/uploads"}, deleted)
}
