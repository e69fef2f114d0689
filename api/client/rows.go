package client

import (
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"starling/accounting"
	"starling/api/ivoa"
)

// SessionRows has take take of the newest sessions what a table shows, one page of them or all. It
// returns where the rest begins, and what is missing.
func (c *Client) SessionRows(ctx context.Context, filter SessionFilter, all bool, take func(ivoa.SessionRow)) (next string, messages []ivoa.Message, err error) {
	var rows []ivoa.SessionRow
	next, err = c.rows(ctx, "/sessions", filter.query(), all, func(got *reply) (string, error) {
		page := &ivoa.SessionRows{Rows: rows[:0]}
		err := got.readRows(page, func() error {
			whole := new(ivoa.SessionList)
			err := decode(got.body, whole)
			page = whole.Rows()
			return err
		})
		for _, row := range page.Rows {
			take(row)
		}
		rows, messages = page.Rows, withMessages(messages, page.Messages)
		return page.Next, err
	})
	return next, messages, err
}

// HistoryRows has take take of the newest attempts what a table shows, one page of them or all. It
// returns where the rest begins.
func (c *Client) HistoryRows(ctx context.Context, filter HistoryFilter, all bool, take func(accounting.HistoryRow)) (next string, err error) {
	type historyRows struct {
		Rows []accounting.HistoryRow `json:"rows"`
		Next string                  `json:"next"`
	}
	var rows []accounting.HistoryRow
	return c.rows(ctx, filter.path(), filter.query(), all, func(got *reply) (string, error) {
		page := &historyRows{Rows: rows[:0]}
		err := got.readRows(page, func() error {
			whole := new(HistoryList)
			err := json.Unmarshal(got.body, whole)
			page = &historyRows{accounting.Rows(whole.History), whole.Next}
			return err
		})
		for _, row := range page.Rows {
			take(row)
		}
		rows = page.Rows
		return page.Next, err
	})
}

// rows gets one page of a list's rows, or all, and has read read each, which returns where the rest
// begins. The next page comes meanwhile.
func (c *Client) rows(ctx context.Context, path string, query url.Values, all bool, read func(*reply) (next string, err error)) (string, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	query = c.asWanted(query)
	if all && !query.Has("limit") {
		query.Set("limit", strconv.Itoa(mostOnPage))
	}
	type answer struct {
		*reply
		error
	}
	coming := make(chan answer, 1)
	ask := func(next string) error {
		path, query, err := c.following(next)
		if err != nil {
			return err
		}
		go func() {
			got, err := c.do(ctx, call{method: http.MethodGet, path: path, query: query, header: http.Header{
				"Accept": {ivoa.RowsType + ", application/json;q=0.9"}, // older nodes know whole documents alone
			}})
			coming <- answer{got, err}
		}()
		return nil
	}
	if err := ask(path + "?" + query.Encode()); err != nil {
		return "", err
	}
	for {
		got := <-coming
		if got.error != nil {
			return "", got.error
		}
		ahead, _, _ := strings.Cut(strings.TrimPrefix(got.header.Get("Link"), "<"), ">")
		if all && ahead != "" {
			if err := ask(ahead); err != nil {
				return "", err
			}
		}
		next, err := read(got.reply)
		if err != nil || next == "" || !all {
			return next, err
		}
		if ahead == "" {
			if err := ask(next); err != nil {
				return "", err
			}
		}
	}
}

// readRows reads a page of rows; ofWhole reads one of whole documents.
func (r *reply) readRows(page any, ofWhole func() error) (err error) {
	if r.header.Get("Content-Type") == ivoa.RowsType {
		err = json.Unmarshal(r.body, page, jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))
	} else {
		err = ofWhole()
	}
	if err != nil {
		return fmt.Errorf("the node's answer can't be read: %w", err)
	}
	return nil
}
