package client

import (
	"context"
	"io"
	"net/http"
	"net/url"

	"starling/accounting"
)

// Report returns what was pledged, delivered and used.
func (c *Client) Report(ctx context.Context, query url.Values) (*accounting.Report, error) {
	report := new(accounting.Report)
	return report, c.getJSON(ctx, "/reports", c.asWanted(query), report)
}

// ReportCSV writes the same as CSV.
func (c *Client) ReportCSV(ctx context.Context, query url.Values, to io.Writer) error {
	return c.copyReport(ctx, "/reports", "text/csv", query, to)
}

// ReportAPEL writes APEL summary records.
func (c *Client) ReportAPEL(ctx context.Context, query url.Values, to io.Writer) error {
	return c.copyReport(ctx, "/reports/apel", "text/plain", query, to)
}

func (c *Client) copyReport(ctx context.Context, path, media string, query url.Values, to io.Writer) error {
	got, err := c.do(ctx, call{method: http.MethodGet, path: path, query: c.asWanted(query), header: http.Header{"Accept": {media}}})
	if err != nil {
		return err
	}
	_, err = to.Write(got.body)
	return err
}

// Pledge changes what the node's site promises for a period, and returns its whole pledge.
func (c *Client) Pledge(ctx context.Context, period string, amounts []accounting.Quantity) (*accounting.Pledge, error) {
	pledge := new(accounting.Pledge)
	return pledge, c.order(ctx, "/pledges", map[string]any{"period": period, "amounts": amounts}, "", pledge)
}
