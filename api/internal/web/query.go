package web

import (
	"math"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"starling/federation/identity"
	"starling/federation/text"
)

// Query reads the parameters of a request, remembering the first that is wrong.
type Query struct {
	values url.Values
	Err    error
}

// Query parses the query string. A parameter that the resource doesn't know is
// refused: a filter with a typing error would silently list everything.
func (v *Context) Query(known ...string) *Query {
	values, err := url.ParseQuery(v.Request().URL.RawQuery)
	if err != nil {
		return &Query{Err: Invalid("", "the query string is not well formed")}
	}
	for name := range values {
		if !slices.Contains(known, name) {
			return &Query{Err: Invalid(Clip(name), "unknown parameter; known here: "+strings.Join(known, ", "))}
		}
	}
	return &Query{values: values}
}

// AnyQuery parses the query string for clients of another standard, which may send more than
// this service knows.
func (v *Context) AnyQuery() *Query {
	values, err := url.ParseQuery(v.Request().URL.RawQuery)
	if err != nil {
		return &Query{Err: Invalid("", "the query string is not well formed")}
	}
	return &Query{values: values}
}

// All are the values of a parameter that may be repeated, as they are.
func (q *Query) All(name string) []string { return q.values[name] }

func (q *Query) Wrong(name, detail string) {
	if q.Err == nil {
		q.Err = Invalid(name, detail)
	}
}

// maxText bounds a parameter that is text, in bytes.
const maxText = 512

// Text is a parameter as it is, "" where it is absent.
func (q *Query) Text(name string) string {
	text := q.values.Get(name)
	if len(text) > maxText {
		q.Wrong(name, "more than "+strconv.Itoa(maxText)+" bytes")
		return ""
	}
	for _, b := range []byte(text) {
		if b < ' ' || b == 0x7f {
			q.Wrong(name, "it contains characters that can't be printed")
			return ""
		}
	}
	return text
}

// List is all values of a parameter that may be repeated or hold commas.
func (q *Query) List(name string) []string {
	var list []string
	for _, value := range q.values[name] {
		for part := range strings.SplitSeq(value, ",") {
			if part = strings.TrimSpace(part); part != "" {
				list = append(list, part)
			}
		}
	}
	return list
}

// Instant is a time, the zero time where it is absent.
func (q *Query) Instant(name string) time.Time {
	text := q.Text(name)
	if text == "" {
		return time.Time{}
	}
	at, err := time.Parse(time.RFC3339Nano, text)
	if err != nil {
		q.Wrong(name, "want a date and time of RFC 3339, as 2026-12-01T00:00:00Z is")
		return time.Time{}
	}
	return at.UTC()
}

// UUID is an id, zero where it is absent.
func (q *Query) UUID(name string) (id identity.UUID) {
	if text := q.Text(name); text != "" {
		var err error
		if id, err = identity.ParseUUID(text); err != nil {
			q.Wrong(name, err.Error())
		}
	}
	return id
}

// Whole is a whole number that is not negative, 0 where it is absent.
func (q *Query) Whole(name string) int64 {
	text := q.Text(name)
	if text == "" {
		return 0
	}
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil || n < 0 {
		q.Wrong(name, "want a whole number from 0")
		return 0
	}
	return n
}

// Limit is the length of a page: the default where it is absent, and never
// more than the longest.
func (q *Query) Limit(longest int) int {
	text := q.Text("limit")
	if text == "" {
		return min(defaultPage, longest)
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 {
		q.Wrong("limit", "want a whole number from 1")
		return 0
	}
	return min(n, longest)
}

// Most is the length of an export: 0, all there is, where it is absent.
func (q *Query) Most() int {
	if q.Text("limit") == "" {
		return 0
	}
	return q.Limit(math.MaxInt)
}

// Wait is how long a poll may take: seconds or a duration such as 1m30s, cut to
// the longest.
func (q *Query) Wait(longest time.Duration) time.Duration {
	text := q.Text("wait")
	if text == "" {
		return 0
	}
	wait, err := ParseWait(text)
	if err != nil {
		q.Wrong("wait", "want a duration such as 30s")
		return 0
	}
	if wait < 0 {
		q.Wrong("wait", "want a duration that is not negative")
		return 0
	}
	return min(wait, longest)
}

func ParseWait(text string) (time.Duration, error) {
	if seconds, err := strconv.ParseUint(text, 10, 31); err == nil {
		return time.Duration(seconds) * time.Second, nil
	}
	return time.ParseDuration(text)
}

// Flag is true for "true" and "1", false where it is absent.
func (q *Query) Flag(name string) bool {
	text := q.Text(name)
	if text == "" {
		return false
	}
	value, err := strconv.ParseBool(text)
	if err != nil {
		q.Wrong(name, "want true or false")
	}
	return value
}

// Next is the path of the page that begins at a cursor, with the same filters;
// "" where there is none.
func (v *Context) Next(q *Query, cursor string) string {
	if cursor == "" {
		return ""
	}
	values := make(url.Values, len(q.values)+1)
	for name, value := range q.values {
		values[name] = value
	}
	values.Set("cursor", cursor)
	return v.Request().URL.EscapedPath() + "?" + values.Encode()
}

// Uuid is a path parameter.
func (v *Context) Uuid(name string) (identity.UUID, error) {
	id, err := identity.ParseUUID(v.Param(name))
	if err != nil {
		return id, Invalid(name, err.Error())
	}
	return id, nil
}

// IdempotencyKey is the key by which a client makes a retry harmless.
func (v *Context) IdempotencyKey() (string, error) {
	const header, longest = "Idempotency-Key", 255
	keys := v.Request().Header[header]
	if len(keys) == 0 {
		return "", nil
	}
	key := keys[0]
	if len(keys) > 1 || key == "" || len(key) > longest {
		return "", Invalid(header, "want one key of 1 to 255 characters")
	}
	for _, b := range []byte(key) {
		if b < ' ' || b > '~' {
			return "", Invalid(header, "want printable ASCII")
		}
	}
	return key, nil
}

// Clip keeps what a stranger sent from filling an answer.
func Clip(sent string) string { return text.Clip(sent, 64) }

// defaultPage is the length of a list when none is asked for.
const defaultPage = 100
