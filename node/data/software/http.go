package software

import (
	"context"
	"encoding/json/v2"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"

	"starling/federation/identity"
	"starling/federation/text"
)

// Refused is what a service answers instead of what it was asked for.
type Refused struct {
	Status int
	Detail string // in its own words; may be empty
}

// Error implements error.
func (r *Refused) Error() string {
	what := "it answers " + http.StatusText(r.Status)
	if r.Status == http.StatusUnauthorized || r.Status == http.StatusForbidden {
		what = "it doesn't let you in"
	}
	if r.Detail == "" {
		return what
	}
	return what + ": " + r.Detail
}

// open makes a request, and returns the body of an answer of 200. Where a form was sent, the
// answer may lie elsewhere: many TAP services have it so.
func open(ctx context.Context, client *http.Client, method, address string, form url.Values, token identity.Secret) (io.ReadCloser, error) {
	request, err := http.NewRequestWithContext(ctx, method, address, strings.NewReader(form.Encode()))
	if err != nil {
		return nil, err
	}
	if form != nil {
		request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		still := *client
		still.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
		client = &still
	}
	if !token.IsZero() {
		request.Header.Set("Authorization", "Bearer "+token.Reveal())
	}
	answer, err := client.Do(request)
	if err != nil {
		return nil, err
	}
	if answer.StatusCode == http.StatusOK {
		return answer.Body, nil
	}
	defer answer.Body.Close()
	if answer.StatusCode == http.StatusSeeOther && form != nil {
		at, err := answer.Location()
		if err != nil {
			return nil, errors.New("it redirects to nowhere")
		}
		if at.Scheme != request.URL.Scheme || at.Host != request.URL.Host {
			token = identity.Secret{} // it is for nobody else
		}
		return open(ctx, client, http.MethodGet, at.String(), nil, token)
	}
	said, _ := io.ReadAll(io.LimitReader(answer.Body, 16<<10))
	return nil, &Refused{Status: answer.StatusCode, Detail: detailIn(said)}
}

// mostDetail bounds what is repeated of a service's words, in bytes.
const mostDetail = 300

// detailIn is what a service says is wrong: in a member of a JSON object, as FastAPI has it, or in
// an element of a VOTable.
func detailIn(body []byte) string {
	var problem struct {
		Detail string `json:"detail"`
	}
	if json.Unmarshal(body, &problem) == nil {
		return text.Line(problem.Detail, mostDetail)
	}
	for document := xml.NewDecoder(strings.NewReader(string(body))); ; {
		token, err := document.Token()
		if err != nil {
			return ""
		}
		info, is := token.(xml.StartElement)
		if !is || info.Name.Local != "INFO" {
			continue
		}
		for _, a := range info.Attr {
			if a.Name.Local == "value" && a.Value == "ERROR" {
				var said string
				_ = document.DecodeElement(&said, &info)
				return text.Line(strings.TrimSpace(said), mostDetail)
			}
		}
	}
}

// below is the URL of something of a service.
func below(base, path string, query url.Values) string {
	address := strings.TrimRight(base, "/") + path
	if len(query) > 0 {
		address += "?" + query.Encode()
	}
	return address
}

// unread is why an answer of a service can't be used.
func unread(err error) error { return fmt.Errorf("its answer can't be read: %w", err) }
