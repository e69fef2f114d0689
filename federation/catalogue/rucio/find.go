package rucio

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"

	"starling/api/ivoa"
	"starling/federation/catalogue"
	"starling/federation/catalogue/internal/service"
)

// Find implements catalogue.Catalogue.
func (c *Client) Find(ctx context.Context, d ivoa.DataResource, as catalogue.Tokens) ([]ivoa.FoundFile, error) {
	asked, err := c.asked(d)
	if err != nil {
		return nil, err
	}
	all, err := c.replicas(ctx, asked, as)
	if err != nil {
		return nil, err
	}
	files := make([]ivoa.FoundFile, len(all))
	for i, f := range all {
		if files[i], err = c.found(f, asked); err != nil {
			return nil, err
		}
	}
	return files, nil
}

// query is the body of POST /replicas/list.
type query struct {
	DIDs    []did    `json:"dids"`
	Schemes []string `json:"schemes"`
	// Near counts instead of where the request comes from.
	Near *Place `json:"client_location,omitempty"`
	// Archives would add copies that are only a part of another file.
	Archives bool `json:"resolve_archives"`
}

// replicas lists the files that an identifier stands for.
func (c *Client) replicas(ctx context.Context, of did, as catalogue.Tokens) ([]file, error) {
	q := query{DIDs: []did{of}, Schemes: service.StorageSchemes(), Near: c.Near}
	var files []file
	err := c.api.Read(ctx, as, service.Request{Method: http.MethodPost, Path: "replicas/list", Body: q, Accept: "application/x-json-stream"},
		func(body io.Reader) (err error) {
			files, err = readFiles(body)
			return err
		})
	switch refusal := service.Refused(err); {
	case refusal.Kind == "DataIdentifierNotFound" || refusal.Kind == "ScopeNotFound":
		return nil, catalogue.Unknown("%s doesn't know %s", c.api.Title(), of)
	case errors.Is(err, errUnreadable):
		return nil, fmt.Errorf("what %s says of %s: %w", c.api.Title(), of, err)
	case err == nil && len(files) == 0:
		return nil, catalogue.Unknown("%s has no files in %s", of, c.api.Title())
	}
	return files, err
}
