package api

import (
	"io"
	"net/http"
	"strings"

	"starling/api/internal/web"
	"starling/api/wire"
	"starling/node/data/tree"
	"starling/node/filestore"
	"starling/node/problem"
)

// serveManifest begins its answer before the checksums are computed, which may take long.
func serveManifest(v *web.Context, snapshot *filestore.Snapshot) error {
	beginManifest(v)
	if v.Request().Method == http.MethodHead {
		return nil
	}
	out := &web.PatientWriter{Context: v}
	if out.FlushError() != nil || snapshot.WriteManifest(v.Request().Context(), out) != nil {
		panic(http.ErrAbortHandler) // half a manifest must not look whole
	}
	return nil
}

const manifestType = "application/octet-stream"

func beginManifest(v *web.Context) {
	(&web.PatientWriter{Context: v}).BeginStream(manifestType)
}

// serveListed answers with the manifest of what list returns, and sends spaces until that has returned.
func serveListed(v *web.Context, list func() ([]tree.Entry, error)) (err error) {
	var entries []tree.Entry
	begun := spaces().during(v, manifestType, func() { entries, err = list() })
	out := &web.PatientWriter{Context: v}
	switch reason := problem.Reason(err); {
	case err != nil && !begun:
		return err
	case err != nil && (reason == "" || problem.Is(err, problem.CodeUnavailable)):
		panic(http.ErrAbortHandler) // the client tries again
	case err != nil:
		_, err = io.WriteString(out, string(wire.ManifestFailed)+strings.ReplaceAll(reason, "\n", " "))
		return err
	case !begun:
		beginManifest(v)
	}
	if tree.WriteManifest(out, entries) != nil {
		panic(http.ErrAbortHandler)
	}
	return nil
}
