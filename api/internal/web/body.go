package web

import (
	"bytes"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"io"
	"net"
	"net/http"
	"reflect"
	"strconv"
	"strings"
	"sync"
	"time"

	"starling/api/ivoa"
)

// MaxPooled is the largest buffer that is kept for the next request; a rare
// huge body must not stay in memory for ever.
const MaxPooled = 64 << 10

// buffers lends buffers for bodies.
type buffers struct{ pool sync.Pool }

func (b *buffers) Lend() *bytes.Buffer {
	if buffer, ok := b.pool.Get().(*bytes.Buffer); ok {
		return buffer
	}
	return new(bytes.Buffer)
}

func (b *buffers) GiveBack(buffer *bytes.Buffer) {
	if buffer.Cap() > MaxPooled {
		return
	}
	buffer.Reset()
	b.pool.Put(buffer)
}

// WithBody reads the request's body within bounds and lends it to use, which
// must not keep it.
func (v *Context) WithBody(use func(body []byte) error) error {
	return v.WithBodyUpTo(v.Service.Bodies.Bytes, use)
}

// WithBodyUpTo is WithBody for bodies that may have so many bytes.
func (v *Context) WithBodyUpTo(limit int, use func(body []byte) error) error {
	r := v.Request()
	if coding := r.Header.Get("Content-Encoding"); coding != "" && !strings.EqualFold(coding, "identity") {
		v.Header().Set("Accept-Encoding", "identity")
		return &Fault{Status: http.StatusUnsupportedMediaType, Code: "unsupported", Field: "Content-Encoding",
			Detail: "content encodings are not supported; send the body without one"}
	}
	if r.ContentLength > int64(limit) {
		return v.tooLarge(limit)
	}
	buffer := v.Service.Buffers.Lend()
	defer v.Service.Buffers.GiveBack(buffer)
	if r.ContentLength > 0 {
		buffer.Grow(int(r.ContentLength) + bytes.MinRead)
	}
	_, err := buffer.ReadFrom(io.LimitReader(r.Body, int64(limit)+1))
	v.Service.Received(buffer.Len())
	if err != nil {
		return Unreadable(err)
	}
	if buffer.Len() > limit {
		return v.tooLarge(limit)
	}
	return use(buffer.Bytes())
}

// tooLarge is a 413.
func (v *Context) tooLarge(limit int) *Fault {
	v.Discard()
	detail := "the body has more than the " + strconv.Itoa(limit) + " bytes"
	if limit%(1<<20) == 0 {
		detail += " (" + strconv.Itoa(limit>>20) + " MiB)"
	}
	return &Fault{Status: http.StatusRequestEntityTooLarge, Code: "too-large", Detail: detail + " that are accepted; send less, or several requests"}
}

// maxDiscarded is how much of a body is read that nobody wants, in bytes.
const maxDiscarded = 64 << 20

// Discard reads what is left of the body of a request that is refused, as far as that
// isn't too much, and closes the connection after the answer. Many clients write all of a
// body before they read anything; to them a connection that is closed meanwhile is broken,
// and they never see why. Those that wait for a 100 (Continue) are spared the rest.
func (v *Context) Discard() {
	v.Header().Set("Connection", "close")
	if r := v.Request(); r.ContentLength <= maxDiscarded && r.Header.Get("Expect") == "" {
		_, _ = io.CopyN(io.Discard, r.Body, maxDiscarded) // the answer is the same
	}
}

func Unreadable(err error) error {
	var timeout net.Error
	if errors.As(err, &timeout) && timeout.Timeout() {
		return &Fault{Status: http.StatusRequestTimeout, Code: "too-slow", Detail: "the body did not arrive in time"}
	}
	return Invalid("", "the body can't be read to its end")
}

// Decode reads an IVOA document in whichever form it comes. The notices name
// what was read and had no effect.
func (v *Context) Decode(into any) (notices []ivoa.Notice, err error) {
	declared := v.Request().Header.Get("Content-Type")
	media, ok := ivoa.MediaOf(declared)
	if !ok {
		return nil, unsupported("application/json, application/yaml or application/xml")
	}
	err = v.WithBody(func(body []byte) error {
		if declared == "" {
			media = ivoa.FormOf(body)
		}
		notices, err = ivoa.Decode(media, body, v.Service.Bodies, into)
		return err
	})
	if request, is := into.(*ivoa.ExecutionRequest); is && !betweenNodes(v) {
		request.FromClient(v.Began)
	}
	return notices, err
}

// DecodeJSON reads a document of the despatch protocol.
func (v *Context) DecodeJSON(into any, options ...json.Options) error {
	if media, ok := ivoa.MediaOf(v.Request().Header.Get("Content-Type")); !ok || media != ivoa.JSON {
		return unsupported("application/json")
	}
	return v.WithBody(func(body []byte) error { return v.ReadJSON(body, into, options...) })
}

// ReadJSON reads a JSON document of a body. The error says where it is at fault.
func (v *Context) ReadJSON(body []byte, into any, options ...json.Options) error {
	if err := CheckJSON(body, v.jsonLimits()); err != nil {
		return err
	}
	if err := json.Unmarshal(body, into, options...); err != nil {
		return misread(err)
	}
	return nil
}

// jsonLimits are the site's limits for bodies, but no lower than the default ones for lists: the
// despatch protocol and TES promise those.
func (v *Context) jsonLimits() ivoa.Limits {
	limits, defaults := v.Service.Bodies, ivoa.DefaultLimits()
	limits.Entries = max(limits.Entries, defaults.Entries)
	limits.Values = max(limits.Values, defaults.Values, limits.Entries)
	return limits
}

func unsupported(wanted string) error {
	return &Fault{Status: http.StatusUnsupportedMediaType, Code: "unsupported", Field: "Content-Type",
		Detail: "this resource accepts " + wanted}
}

// wanted says what a value should have been.
func wanted(err *json.SemanticError) string {
	if _, unreadable := errors.AsType[*time.ParseError](err.Err); unreadable {
		return "want a time, as 2026-12-01T12:00:00Z is"
	}
	if err.GoType == reflect.TypeFor[ivoa.Location]() {
		return "want a text, in quotes"
	}
	if err.Err != nil {
		return err.Err.Error()
	}
	if err.GoType != nil {
		switch err.GoType.Kind() {
		case reflect.Slice:
			return "want a list: [...]"
		case reflect.Struct, reflect.Map:
			return "want an object: {...}"
		case reflect.String:
			return "want a text, in quotes"
		case reflect.Bool:
			return "want true or false"
		case reflect.Int, reflect.Int64, reflect.Uint64:
			return "want a whole number, without quotes"
		case reflect.Float64:
			return "want a number, without quotes"
		}
	}
	return "the value is not of the type wanted"
}

// misread says where a JSON document is at fault, in its own terms.
func misread(err error) error {
	var semantic *json.SemanticError
	if errors.As(err, &semantic) {
		return Invalid(string(semantic.JSONPointer), wanted(semantic))
	}
	var syntactic *jsontext.SyntacticError
	if errors.As(err, &syntactic) {
		return Invalid(string(syntactic.JSONPointer), "the body is not JSON: "+syntactic.Err.Error())
	}
	return Invalid("", "the body is not the JSON document wanted here")
}
