package client

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"

	"starling/api/ivoa"
	"starling/api/wire"
	"starling/node/data/transfer"
	"starling/node/data/tree"
)

// GrantCopy asks the node of a place for a grant, with which another node can read there for an hour.
func (c *Client) GrantCopy(ctx context.Context, from ivoa.Stored, copier string) (string, error) {
	body, err := json.Marshal(map[string]any{"owner": "", "copier": copier, "places": []map[string]string{{"location": from.Location().Unredacted(), "use": "read"}}})
	if err != nil {
		return "", err
	}
	var answer struct{ Grant string }
	err = c.read(ctx, call{method: http.MethodPost, path: "/store-grants", query: nodeQuery(from.Node), media: "application/json", body: body}, &answer)
	return answer.Grant, err
}

// Pull is SendLarge for a file that the target's node fetches from another node itself. It has no timeout. Without a
// checksum in the entry it fails if the target's node is older, or if the transfer has had to resume: what has arrived
// stays for a Pull that has one.
func (c *Client) Pull(ctx context.Context, from, to ivoa.Stored, e tree.Entry, grant string, position *transfer.Position) error {
	body, err := json.Marshal(wire.PulledFile{
		Grant: grant, Bytes: e.Size, SHA256: cmp.Or(e.SHA256, wire.ChecksumFollows), Mode: uint32(e.Mode.Perm()), Modified: e.Modified,
	})
	if err != nil {
		return err
	}
	what := call{method: http.MethodPost, path: "/store-copies", query: nodeQuery(to.Node), media: "application/json", body: body}
	what.query.Set("from", from.Location().Unredacted())
	what.query.Set("to", to.Location().Unredacted())
	what.query.Set("progress", "true")
	retry := c.downloadRetry()
	retry.Temporary = func(err error) bool { return hasStatus(err, http.StatusTooManyRequests) }
	return retry.Do(ctx, func() (bool, error) {
		resp, err := c.open(ctx, what)
		if refusesParameter(err, "progress") { // an older node
			what.query.Del("progress")
			resp, err = c.open(ctx, what)
		}
		if err == nil {
			_, err = c.readCopied(resp, position)
		}
		return false, err
	})
}
