package rucio

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"

	"starling/api/ivoa"
	"starling/federation/catalogue"
	"starling/federation/catalogue/internal/service"
)

// ErrRefused is why a file can't be kept, however often it is sent.
var ErrRefused = errors.New("the file can't be kept")

// Upload is a file that is to be kept, and where.
type Upload struct {
	Element string // the storage element (RSE) that is to have it
	Scope   string
	Name    string // within the scope; may have slashes
	Dataset string // of the same scope, that it becomes a part of; empty: none
	Bytes   int64
	// Open reads the file from its beginning. It is called more than once: for every attempt to send
	// it, and for a checksum where there is a file of the same name.
	Open func() (io.ReadCloser, error)
}

func (u Upload) did() did     { return did{Scope: u.Scope, Name: u.Name} }
func (u Upload) dataset() did { return did{Scope: u.Scope, Name: u.Dataset} }

// keeping is the comment of rules for results.
const keeping = "results of starling"

// Upload writes a file to a storage element, registers it, and has Rucio keep it there. To repeat it
// is no mistake: what has been done is not done again. The error is ErrRefused where that is no help.
// Storage elements may take minutes to answer after a large file: HTTP must wait for them.
func (c *Client) Upload(ctx context.Context, as catalogue.Tokens, u Upload) error {
	named := u.did()
	if !named.Usable() {
		return fmt.Errorf("%w: %.200q can't be a name in Rucio", ErrRefused, named)
	}
	there, err := c.has(ctx, as, u)
	if err == nil && !there {
		err = c.store(ctx, as, u)
	}
	var keep demand
	if err == nil {
		keep, err = c.demand(ctx, as, u.Element, keeping)
	}
	switch {
	case err != nil:
	case u.Dataset == "":
		_, err = c.rule(ctx, as, named, keep)
	default:
		err = c.attach(ctx, as, u, keep)
	}
	// A token that has expired is another one at the next attempt.
	if refusal := service.Refused(err); refusal.Status != 0 && !refusal.Passing() && refusal.Kind != "CannotAuthenticate" {
		return fmt.Errorf("%w: %w", ErrRefused, err)
	}
	return err
}

// has reports whether the storage element has the file already.
func (c *Client) has(ctx context.Context, as catalogue.Tokens, u Upload) (bool, error) {
	files, err := c.replicas(ctx, u.did(), as)
	if errors.Is(err, catalogue.ErrUnknown) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	same := files[0].did == u.did() && files[0].Bytes == u.Bytes
	if same {
		sums, err := u.sums()
		if err != nil {
			return false, err
		}
		same = !slices.ContainsFunc(service.Checksums(files[0].Adler32, files[0].MD5), func(sum ivoa.Checksum) bool { return sum != sums[sum.Type] })
	}
	if !same {
		return false, fmt.Errorf("%w: there are other data called %s already; choose another name", ErrRefused, u.did())
	}
	return slices.ContainsFunc(c.copies(files[0]), func(at ivoa.FoundCopy) bool { return at.Element == u.Element }), nil
}

// store sends the file and registers it.
func (c *Client) store(ctx context.Context, as catalogue.Tokens, u Upload) error {
	to, err := c.destination(ctx, as, u)
	if err != nil {
		return err
	}
	sums, err := c.send(ctx, as, to, u)
	if err != nil {
		return err
	}
	type replica struct {
		did
		Bytes   int64  `json:"bytes"`
		Adler32 string `json:"adler32"`
		MD5     string `json:"md5"`
		State   string `json:"state"` // A: available
	}
	err = c.api.Ask(ctx, as, service.Request{Method: http.MethodPost, Path: "replicas", Body: map[string]any{
		"rse": u.Element, "files": []replica{{u.did(), u.Bytes, sums["adler32"].Value, sums["md5"].Value, "A"}},
	}}, nil)
	if service.Refused(err).Status != http.StatusConflict {
		return err
	}
	// Somebody was faster: it may well have been the same delivery.
	if there, failed := c.has(ctx, as, u); failed != nil || there {
		return failed
	}
	return err
}

// attach makes the file a part of its dataset, and the dataset where there is none.
func (c *Client) attach(ctx context.Context, as catalogue.Tokens, u Upload, keep demand) error {
	type collection struct {
		did
		Type  string   `json:"type,omitempty"`
		Rules []demand `json:"rules,omitempty"`
		DIDs  []did    `json:"dids,omitempty"`
	}
	err := c.api.Ask(ctx, as, service.Request{Method: http.MethodPost, Path: "dids/", Body: []collection{{
		did: u.dataset(), Type: string(ivoa.ObjectDataset), Rules: []demand{keep},
	}}}, nil)
	if err != nil && service.Refused(err).Status != http.StatusConflict { // else there is one
		return err
	}
	err = c.api.Ask(ctx, as, service.Request{Method: http.MethodPost, Path: "dids/attachments", Body: map[string]any{
		"ignore_duplicate": true, "attachments": []collection{{did: u.dataset(), DIDs: []did{u.did()}}},
	}}, nil)
	if kind := service.Refused(err).Kind; kind == "DuplicateContent" || kind == "FileAlreadyExists" {
		return nil
	}
	return err
}
