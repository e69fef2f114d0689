package client

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"starling/api/ivoa"
	"starling/api/wire"
)

// StoreList is the homes and stores that a user has at a node.
type StoreList struct {
	Node   string `json:"node"`
	Stores []struct {
		Name       string `json:"name"`
		Proposal   string `json:"proposal,omitempty"`
		ReadOnly   bool   `json:"readOnly,omitempty"`
		AsUser     bool   `json:"asUser,omitempty"` // only jobs can use it
		UsedBytes  int64  `json:"usedBytes,omitempty"`
		QuotaBytes int64  `json:"quotaBytes,omitempty"`
		Counting   bool   `json:"counting,omitempty"` // it may have more than UsedBytes
	} `json:"stores"`
	// Results is what the results of her jobs take there. An older node doesn't say.
	Results *struct {
		UsedBytes  int64 `json:"usedBytes"`
		QuotaBytes int64 `json:"quotaBytes,omitempty"`
	} `json:"results,omitempty"`
}

// Stores lists those of a node; "" is the one that is asked.
func (c *Client) Stores(ctx context.Context, node string) (*StoreList, error) {
	list := new(StoreList)
	return list, c.explainOld(ctx, node, c.read(ctx, call{method: http.MethodGet, path: "/stores", query: nodeQuery(node)}, list))
}

// StoredFile is a file, a directory or a link in a store.
type StoredFile struct {
	Name     string        `json:"name"` // that of a directory ends with a slash
	URL      string        `json:"url"`
	Location ivoa.Location `json:"location"`
	Bytes    int64         `json:"bytes"`
	Mode     string        `json:"mode,omitempty"` // octal
	Modified time.Time     `json:"modified,omitzero"`
	// Expires is the earliest time at which it leaves its home, or is deleted from the trash.
	Expires time.Time `json:"expires,omitzero"`
	// Link is the target of a link. The other fields describe what it leads to.
	Link string `json:"link,omitempty"`
	// FilesOnly says that its store keeps no links, modes or times. Only Stat sets it.
	FilesOnly bool `json:"filesOnly,omitempty"`
}

// IsDirectory reports whether it is a directory, or a link to one.
func (f StoredFile) IsDirectory() bool { return f.Location.IsDirectory() }

// Place is where it is, with the very bytes of its name.
func (f StoredFile) Place() ivoa.Stored {
	at, _ := f.Location.Stored()
	return at
}

// Permissions are its permission bits.
func (f StoredFile) Permissions() fs.FileMode {
	mode, _ := strconv.ParseUint(f.Mode, 8, 9)
	return fs.FileMode(mode)
}

func nodeQuery(node string) url.Values {
	query := url.Values{}
	setUnlessEmpty(query, "node", node)
	return query
}

// storeCall is a request about a place in a store.
func storeCall(method string, at ivoa.Stored) call {
	names := strings.Split(at.Path, "/")
	for i := range names {
		names[i] = url.PathEscape(names[i])
	}
	return call{method: method, path: "/stores/" + url.PathEscape(at.Store) + "/files/" + strings.Join(names, "/"), query: nodeQuery(at.Node)}
}

// Stat describes what is at a place. NoSuchFile recognises the error that nothing is.
func (c *Client) Stat(ctx context.Context, at ivoa.Stored) (f StoredFile, err error) {
	what := storeCall(http.MethodGet, at)
	what.query.Set("view", "stat")
	if err := c.read(ctx, what, &f); err != nil {
		return f, c.explainOld(ctx, at.Node, err)
	}
	if there := f.Place(); strings.TrimSuffix(there.Path, "/") != strings.TrimSuffix(at.Path, "/") {
		return f, fmt.Errorf("the node describes %q instead", f.Location)
	}
	return f, nil
}

// NoSuchFile reports whether a store has nothing at a path, rather than that there is no such store or node.
func NoSuchFile(err error) bool {
	var p *Problem
	return errors.As(err, &p) && p.Status == http.StatusNotFound && p.Field == "path"
}

// IsOnlyForJobs reports whether a node has refused to open a store that only jobs can use, under their users' logins.
func IsOnlyForJobs(err error) bool {
	p, is := errors.AsType[*Problem](err)
	return is && p.Field == wire.FieldAsUser
}

// explainOld turns the 404 of a node without these routes into advice.
func (c *Client) explainOld(ctx context.Context, node string, err error) error {
	var p *Problem
	if !errors.As(err, &p) || p.Status != http.StatusNotFound || p.Field != "" {
		return err
	}
	if _, unknown := c.do(ctx, call{method: http.MethodGet, path: "/stores", query: nodeQuery(node)}); !NotFound(unknown) {
		return err
	}
	return errors.New("the node runs a release without ls, cp and rm; there, use a home by HTTP at /home/PATH")
}

// List returns all that a directory has, in the order of names.
func (c *Client) List(ctx context.Context, dir ivoa.Stored) ([]StoredFile, error) {
	what, all := storeCall(http.MethodGet, dir), []StoredFile{}
	for {
		var page struct {
			Files []StoredFile `json:"files"`
			Next  string       `json:"next"`
		}
		err := c.read(ctx, what, &page)
		if err != nil {
			return nil, err
		}
		for _, f := range page.Files { // its name may become that of a local file, or be removed
			if there := f.Place(); there.Name() == "" || strings.TrimSuffix(there.Path, "/") != dir.Path+there.Name() {
				return nil, fmt.Errorf("the node lists %q, which is not in this directory", f.Location)
			}
		}
		if all = append(all, page.Files...); page.Next == "" {
			return all, nil
		}
		if what.path, what.query, err = c.following(page.Next); err != nil {
			return nil, err
		}
	}
}

// Remove removes a file or a link; with a slash at the end of its path, a directory with all that is in it.
func (c *Client) Remove(ctx context.Context, at ivoa.Stored, evenIfNeeded bool) error {
	what := storeCall(http.MethodDelete, at)
	setFlag(what.query, wire.EvenIfNeeded, evenIfNeeded)
	resp, err := c.open(ctx, what) // without a timeout: a directory may be large
	if err != nil {
		return err
	}
	return resp.Body.Close()
}
