package client

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"

	"starling/accounting"
	"starling/api/wire"
)

// ArchiveList lists the periods that are closed, or being closed.
type ArchiveList struct {
	Archives []wire.Archive `json:"archives"`
}

// Archives lists the parts of a period's archive; with the empty period, those of all.
func (c *Client) Archives(ctx context.Context, period accounting.Period) (*ArchiveList, error) {
	list, query := new(ArchiveList), url.Values{}
	if period != "" {
		query.Set("period", string(period))
	}
	return list, c.getJSON(ctx, "/archives", query, list)
}

// ClosePeriod has the node archive a period and sign that. The work goes on after the answer.
func (c *Client) ClosePeriod(ctx context.Context, order wire.ClosePeriod) (answer wire.Archive, err error) {
	err = c.order(ctx, "/archives", order, "", &answer)
	return answer, err
}

// CancelClosing gives up a closing that not all sites have signed.
func (c *Client) CancelClosing(ctx context.Context, period accounting.Period) error {
	_, err := c.do(ctx, call{method: http.MethodDelete, path: "/archives/" + url.PathEscape(string(period))})
	return err
}

// ArchiveFile opens a file of an archive that the node has.
func (c *Client) ArchiveFile(ctx context.Context, of accounting.Closing, name string) (io.ReadCloser, error) {
	resp, err := c.open(ctx, call{method: http.MethodGet, path: fmt.Sprintf("/archives/%s/%d/%s", url.PathEscape(string(of.Period)), of.Part, name)})
	if err != nil {
		return nil, err
	}
	return resp.Body, nil
}
