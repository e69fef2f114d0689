package peer

import (
	"context"
	"log/slog"
	"net/http"
	"strings"
	"time"

	"starling/federation/identity"
)

type aboutKey struct{}

// About adds an attribute to the debug lines of a call whose URL doesn't say what it is about.
func About(ctx context.Context, subject slog.Attr) context.Context {
	return context.WithValue(ctx, aboutKey{}, subject)
}

// logCall makes a call, and logs its start and its end at debug level. The start has a line of its own, since a call may
// never end. A call ends with the header of its answer.
func logCall(log *slog.Logger, next http.RoundTripper, r *http.Request) (*http.Response, error) {
	ctx := r.Context()
	if !log.Enabled(ctx, slog.LevelDebug) {
		return next.RoundTrip(r)
	}
	attributes, began := describeCall(r), time.Now()
	log.LogAttrs(ctx, slog.LevelDebug, "peer call sent", attributes...)
	answer, err := next.RoundTrip(r)
	if err != nil {
		attributes = append(attributes, slog.String("error", err.Error()))
	} else {
		attributes = append(attributes, slog.Int("status", answer.StatusCode))
	}
	attributes = append(attributes, slog.Float64("ms", float64(time.Since(began).Microseconds())/1000))
	log.LogAttrs(ctx, slog.LevelDebug, "peer call ended", attributes...)
	return answer, err
}

func describeCall(r *http.Request) []slog.Attr {
	route, id := routeOf(r.URL.Path)
	attributes := []slog.Attr{slog.String("to", r.URL.Host), slog.String("method", r.Method), slog.String("route", route)}
	switch {
	case id == "":
	case strings.Contains(route, "/history/:uuid"):
		attributes = append(attributes, slog.String("ref", id))
	case strings.Contains(route, "/offersets/:uuid"):
		attributes = append(attributes, slog.String("offerSet", id))
	default:
		attributes = append(attributes, slog.String("session", id))
	}
	query := r.URL.Query()
	for _, name := range []string{"session", "hold"} {
		if _, err := identity.ParseJobID(query.Get(name)); err == nil {
			attributes = append(attributes, slog.String(name, query.Get(name)))
		}
	}
	if subject, found := r.Context().Value(aboutKey{}).(slog.Attr); found {
		attributes = append(attributes, subject)
	}
	return attributes
}

// routeOf returns the fixed beginning of a path, and the id in it. The rest becomes *: it may be a file's name, or the
// secret of a link.
func routeOf(path string) (route, id string) {
	segments := strings.Split(path, "/")
	for i := 1; i < len(segments); i++ {
		if _, err := identity.ParseJobID(segments[i]); err == nil && id == "" {
			id = segments[i]
			segments[i] = ":uuid"
			continue
		}
		switch segments[i-1] {
		case "", "peer", "api", "federation", ":uuid": // a word of the API follows
			if segments[i] != "" {
				continue
			}
		}
		return strings.Join(segments[:i], "/") + "/*", id
	}
	return strings.Join(segments, "/"), id
}
