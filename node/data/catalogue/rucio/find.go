package rucio

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"starling/api/ivoa"
	"starling/node/data/catalogue"
	"starling/node/data/catalogue/internal/service"
)

// Find implements catalogue.Catalogue. Rucio's list of replicas silently leaves out the files that have
// no available one, so it is compared with the list of files.
func (c *Client) Find(ctx context.Context, d ivoa.DataResource, as catalogue.Tokens) ([]ivoa.FoundFile, error) {
	asked, err := c.asked(d)
	if err != nil {
		return nil, err
	}
	files, err := c.find(ctx, asked, as)
	switch kind := service.Refused(err).Kind; {
	case kind == "DataIdentifierNotFound" || kind == "ScopeNotFound":
		return nil, catalogue.Unknown("%s doesn't know %s", c.api.Title(), asked)
	case errors.Is(err, errUnreadable):
		return nil, fmt.Errorf("what %s says of %s: %w", c.api.Title(), asked, err)
	}
	return files, err
}

func (c *Client) find(ctx context.Context, asked did, as catalogue.Tokens) ([]ivoa.FoundFile, error) {
	missing := map[did]bool{}
	err := stream(ctx, c, as, get("dids/"+pathOf(asked)+"/files"), distinct(func(f file) error {
		missing[f.did] = true
		return nil
	}))
	if err != nil {
		return nil, err
	}
	if len(missing) == 0 {
		return nil, catalogue.Unknown("%s has no files in %s", asked, c.api.Title())
	}
	total := len(missing)
	files := make([]ivoa.FoundFile, 0, total)
	err = c.replicas(ctx, as, []did{asked}, func(f file) error {
		found, err := c.found(f, asked)
		if len(found.Copies) > 0 {
			files = append(files, found)
			delete(missing, f.did)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	if len(missing) > 0 {
		return nil, incomplete(asked, total, missing)
	}
	return files, nil
}

// maxNamed is how many missing files a message names.
const maxNamed = 5

// incomplete names the files that have no available replica.
func incomplete(asked did, total int, missing map[did]bool) error {
	const advice = "ask those who manage the data"
	if missing[asked] {
		return catalogue.Incomplete("%s has no available replica; %s", asked, advice)
	}
	names := make([]string, 0, len(missing))
	for f := range missing {
		names = append(names, f.String())
	}
	slices.Sort(names)
	names = names[:min(len(names), maxNamed)]
	for i, name := range names {
		names[i] = fmt.Sprintf("%.300q", name)
	}
	list := strings.Join(names, ", ")
	if more := len(missing) - len(names); more > 0 {
		list += fmt.Sprintf(" and %d more", more)
	}
	return catalogue.Incomplete("%s has no available replica of %d of its %d files (%s); %s, or name only the files that you need",
		asked, len(missing), total, list, advice)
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

// replicas calls take for each file that the identifiers stand for. Unknown identifiers are no error.
func (c *Client) replicas(ctx context.Context, as catalogue.Tokens, of []did, take func(file) error) error {
	return stream(ctx, c, as, post("replicas/list", query{DIDs: of, Schemes: service.StorageSchemes(), Near: c.Near}), distinct(take))
}
