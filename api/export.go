package api

import (
	"bytes"
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"net/http"

	"starling/accounting"
	"starling/accounting/export"
	"starling/api/internal/web"
	"starling/node/record"
)

// exportPage is how many rows of an export are read at once: few enough that the
// largest take little memory, and that no read of the record is a long one.
const exportPage = 250

// exportPiece is how much of an export is written at once, in bytes: what the
// slowest of clients can take before its deadline.
const exportPiece = 64 << 10

// errGone: the client doesn't read any more.
var errGone = errors.New("the client is gone")

// An exporter reads a list page by page and writes it as lines or CSV.
type exporter[T any] struct {
	list    func(ctx context.Context, cursor accounting.Cursor, limit int) ([]T, accounting.Cursor, error)
	columns []string
	csv     func(io.Writer, []T) error
}

// writeExport answers with a whole list, from a cursor on, however long it is: to the
// end, or as many as were asked for. Its pages are read one after the other, each
// as the record is by then. What can't be read to the end is cut off, so that
// nobody takes it for the whole.
func writeExport[T any](v *web.Context, form string, q *web.Query, look *record.Look, from exporter[T]) error {
	limit, cursor := q.Most(), accounting.Cursor(q.Text("cursor"))
	if q.Err != nil {
		return q.Err
	}
	streams := v.Service.Streams
	if err := streams.Enter(v.Caller.User); err != nil {
		return err
	}
	defer streams.Leave(v.Caller.User)
	ctx, done := streams.Until(v.Request().Context())
	defer done()

	out := exportWriter{Context: v, to: &web.PatientWriter{Context: v}}
	for {
		page, next, err := from.list(ctx, cursor, out.room(limit))
		if err == nil {
			out.rows += len(page)
			err = out.write(func(b *bytes.Buffer) error { return from.encode(b, form, !v.Response().Committed, page) }, look, form)
		}
		switch {
		case err != nil && !v.Response().Committed:
			return err // as a problem
		case err != nil:
			out.breakOff(ctx, err)
		case next == "" || out.room(limit) == 0 || v.Request().Method == http.MethodHead:
			return nil
		}
		cursor = next
	}
}

// encode writes a page.
func (e exporter[T]) encode(to *bytes.Buffer, form string, first bool, page []T) error {
	if form == web.CsvType {
		if first {
			if err := export.WriteColumns(to, e.columns); err != nil {
				return err
			}
		}
		return e.csv(to, page)
	}
	for _, row := range page {
		if err := json.MarshalWrite(to, row, web.JSONOptions); err != nil {
			return err
		}
		to.WriteByte('\n')
	}
	return nil
}

// exportWriter writes one export.
type exportWriter struct {
	*web.Context
	to   *web.PatientWriter
	rows int
}

// room is how many rows are wanted next; 0 if there were enough.
func (w *exportWriter) room(limit int) int {
	if limit == 0 {
		return exportPage
	}
	return min(limit-w.rows, exportPage)
}

// write sends what an encoder makes, and before the first of it the header.
func (w *exportWriter) write(encode func(*bytes.Buffer) error, look *record.Look, form string) error {
	buffer := w.Service.Buffers.Lend()
	defer w.Service.Buffers.GiveBack(buffer)
	if err := encode(buffer); err != nil {
		return fmt.Errorf("write an export: %w", err)
	}
	if !w.Response().Committed {
		w.TellLook(look)
		w.to.BeginStream(form + "; charset=utf-8")
	}
	if w.Request().Method == http.MethodHead {
		return nil
	}
	for buffer.Len() > 0 {
		if _, err := w.to.Write(buffer.Next(exportPiece)); err != nil {
			return errGone
		}
	}
	_ = w.to.FlushError()
	return nil
}

// breakOff cuts the connection of an export that can't be ended.
func (w *exportWriter) breakOff(ctx context.Context, err error) {
	if ctx.Err() == nil && err != errGone {
		w.Service.Log.WarnContext(w.Request().Context(), "an export can't be read to its end", "request", w.ID, "rows", w.rows, "error", err)
	}
	panic(http.ErrAbortHandler)
}
