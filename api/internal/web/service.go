package web

import (
	"log/slog"
	"net/netip"

	"starling/api/ivoa"
)

// Service is what all requests of one server share.
type Service struct {
	NodeName string
	URL      string // by which clients reach this node
	Log      *slog.Logger
	Bodies   ivoa.Limits    // of requests
	Proxies  []netip.Prefix // that are trusted to say where a request comes from
	Streams  *Streams
	// Received counts the bytes that were read of bodies.
	Received func(bytes int)
	Buffers  buffers
}
