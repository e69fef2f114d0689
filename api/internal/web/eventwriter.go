package web

import (
	"bytes"
	"encoding/json/v2"
)

const EventStream = "text/event-stream"

// EventWriter writes one stream of server-sent events. What is put is sent with the
// next flush.
type EventWriter struct {
	*Context
	line bytes.Buffer
	Err  error // the client is gone
}

func (w *EventWriter) Begin() {
	out := PatientWriter{Context: w.Context}
	out.BeginStream(EventStream)
	w.line.WriteString("retry: 2000\n\n")
}

// Put adds an event; one with an id is where a client goes on that comes back.
func (w *EventWriter) Put(id, kind string, data any) {
	text, err := json.Marshal(data, JSONOptions)
	if err != nil {
		w.Service.Log.ErrorContext(w.Request().Context(), "an event can't be written", "request", w.ID, "error", err)
		return
	}
	if id != "" {
		w.line.WriteString("id: " + id + "\n")
	}
	w.line.WriteString("event: " + kind + "\ndata: ")
	w.line.Write(text)
	w.line.WriteString("\n\n")
}

// Beat adds what no client takes for an event.
func (w *EventWriter) Beat() { w.line.WriteString(": still here\n\n") }

// Flush sends what was written.
func (w *EventWriter) Flush() {
	if w.Err != nil || w.line.Len() == 0 {
		return
	}
	out := PatientWriter{Context: w.Context}
	if _, w.Err = out.Write(w.line.Bytes()); w.Err == nil {
		w.Err = out.FlushError()
	}
	w.line.Reset()
}
