package web

import (
	jsonv1 "encoding/json"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"starling/api/ivoa"
	"starling/federation/fanout"
)

// JSONOptions is how documents of ours are written as JSON. Text of others (log
// lines, names of files) that is no UTF-8 is mended, rather than no answer
// given at all; times are as everywhere: RFC 3339, UTC, milliseconds; and zeros
// are left out where a tag says omitempty, as the authors of the types (package
// accounting's, say) mean it.
var JSONOptions = json.JoinOptions(
	jsontext.AllowInvalidUTF8(true),
	json.WithMarshalers(json.MarshalToFunc(func(out *jsontext.Encoder, t time.Time) error {
		return out.WriteToken(jsontext.String(ivoa.At(t).String()))
	})),
	jsonv1.OmitEmptyWithLegacySemantics(true),
	json.Deterministic(true),
)

// Negotiate chooses the form of an IVOA answer, before anything is done.
func (v *Context) Negotiate() (ivoa.Media, error) {
	v.Header().Add("Vary", "Accept")
	media, ok := ivoa.Negotiate(strings.Join(v.Request().Header["Accept"], ","))
	if !ok {
		return media, unacceptable("application/json, application/yaml and application/xml")
	}
	return media, nil
}

// OnlyJSON refuses a client that doesn't take JSON.
func (v *Context) OnlyJSON() error { return v.Only("application/json") }

// Only refuses a client whose Accept header excludes a media type.
func (v *Context) Only(mediaType string) error {
	if !accepts(strings.Join(v.Request().Header["Accept"], ","), mediaType) {
		return unacceptable(mediaType)
	}
	return nil
}

// The media types of lists.
const (
	JsonType = "application/json"
	CsvType  = "text/csv"
)

// Prefers chooses among media types the one that the client wants most, the first
// of them for those who don't say.
func (v *Context) Prefers(types ...string) (best string, err error) {
	v.Header().Add("Vary", "Accept")
	header := strings.Join(v.Request().Header["Accept"], ",")
	wanted, exactness := 0.0, 0
	for _, t := range types {
		if q, exact := acceptance(header, t); q > wanted || q > 0 && q == wanted && exact > exactness {
			best, wanted, exactness = t, q, exact
		}
	}
	if best == "" {
		return "", unacceptable(strings.Join(types, ", "))
	}
	return best, nil
}

func unacceptable(offered string) error {
	return &Fault{Status: http.StatusNotAcceptable, Code: "not-acceptable", Field: "Accept",
		Detail: "this resource is available as " + offered}
}

// accepts reports whether an Accept header admits a media type.
func accepts(header, mediaType string) bool {
	quality, _ := acceptance(header, mediaType)
	return quality > 0
}

// acceptance is how much an Accept header wants a media type, from 0 (not at
// all) to 1, and how exactly it says so. The most exact range that matches
// decides.
func acceptance(header, mediaType string) (wanted float64, exactness int) {
	if strings.TrimSpace(header) == "" {
		return 1, 0
	}
	kind, _, _ := strings.Cut(mediaType, "/")
	for part := range strings.SplitSeq(header, ",") {
		name, parameters, _ := strings.Cut(part, ";")
		exact := 0
		switch strings.ToLower(strings.TrimSpace(name)) {
		case mediaType:
			exact = 3
		case kind + "/*":
			exact = 2
		case "*/*":
			exact = 1
		}
		switch {
		case exact == 0 || exact < exactness:
		case exact > exactness:
			wanted, exactness = quality(parameters), exact
		default:
			wanted = max(wanted, quality(parameters))
		}
	}
	return wanted, exactness
}

func quality(parameters string) float64 {
	for parameter := range strings.SplitSeq(parameters, ";") {
		name, value, _ := strings.Cut(strings.TrimSpace(parameter), "=")
		if !strings.EqualFold(name, "q") {
			continue
		}
		q, err := strconv.ParseFloat(value, 64)
		if err != nil {
			return 0
		}
		return q
	}
	return 1
}

// betweenNodes reports whether another node asks for offers, to compare them with its own.
func betweenNodes(v *Context) bool {
	return v.Peer != "" && v.Request().Header.Get(fanout.SetHeader) != ""
}

// Answer writes an IVOA document.
func (v *Context) Answer(status int, media ivoa.Media, document any) error {
	if !betweenNodes(v) {
		ivoa.ForClients(document)
	}
	body, err := ivoa.Encode(media, document)
	if err != nil {
		return fmt.Errorf("encode an answer: %w", err)
	}
	return v.Send(status, media.String(), body)
}

// AnswerJSON writes a document that exists in JSON only.
func (v *Context) AnswerJSON(status int, document any) error {
	buffer := v.Service.Buffers.Lend()
	defer v.Service.Buffers.GiveBack(buffer)
	if err := json.MarshalWrite(buffer, document, JSONOptions); err != nil {
		return fmt.Errorf("encode an answer: %w", err)
	}
	return v.Send(status, "application/json", buffer.Bytes())
}

// Nothing answers 204.
func (v *Context) Nothing() error {
	v.Response().WriteHeader(http.StatusNoContent)
	return nil
}

// LinesType is the media type of JSON lines.
const LinesType = "application/x-ndjson"
