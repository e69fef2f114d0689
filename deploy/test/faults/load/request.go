package load

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"time"

	"starling/api/client"
	"starling/federation/backoff"
)

// request is one operation that is to be asked for.
type request struct {
	kind         Kind
	who          Person
	method, path string
	body         any
	key, object  string
	sites        []int // to ask in this order, until one answers
	persists     bool  // all are asked again, until one answers
	// read takes what it needs from an answer that isn't an error.
	read func(o *Op, body []byte)
}

// do asks one site after the other until one answers, and writes down what came of it.
func (l *Load) do(ctx context.Context, q request) *Op {
	o := &Op{Kind: q.kind, Who: q.who.Name, Object: q.object, Key: q.key, Call: l.Now(), Outcome: Unknown}
	defer l.journal.add(o)
	defer func() { o.Return = l.Now() }()
	doubtful := false // whether a site that gave no answer may have done it
	for {
		for _, i := range q.sites {
			o.Site = l.Sites[i].Name
			status, body, err := l.send(ctx, i, q)
			if err == nil && (status >= 500 || status == http.StatusTooManyRequests) {
				err = errors.New(http.StatusText(status))
			}
			if err != nil {
				o.Error, doubtful = reason(err), true
				continue
			}
			o.Status, o.Phase = status, decode[session](body).knownPhase()
			switch {
			case status < 400:
				o.Outcome, o.Error = Acknowledged, ""
				if q.read != nil {
					q.read(o, body)
				}
			case doubtful && q.method != http.MethodGet:
				o.Error = "refused, after no answer"
			default:
				o.Outcome, o.Error, o.Answer = Refused, "", body
			}
			return o
		}
		if !q.persists || len(q.sites) == 1 && l.isLost(q.sites[0]) || !backoff.Sleep(ctx, 100*time.Millisecond) {
			return o
		}
	}
}

// send sends a request to one site.
func (l *Load) send(ctx context.Context, site int, q request) (status int, body []byte, err error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	var text []byte
	if q.body != nil {
		if text, err = json.Marshal(q.body); err != nil {
			return 0, nil, err
		}
	}
	token, err := l.token(site, q.who)
	if err != nil {
		return 0, nil, err
	}
	header := http.Header{}
	if q.key != "" {
		header.Set("Idempotency-Key", q.key)
	}
	answer, err := client.Plain{Base: l.Sites[site].URL, Token: token, HTTP: l.Sites[site].Client}.Do(ctx, q.method, q.path, header, text)
	return answer.Status, answer.Body, err
}

// token is somebody's at a site; it is made once.
func (l *Load) token(site int, who Person) (string, error) {
	key := fmt.Sprint(site, who.Name)
	if token, known := l.tokens.Load(key); known {
		return token.(string), nil
	}
	token, err := l.Sites[site].Token(who)
	if err != nil {
		return "", fmt.Errorf("make a token of %s for %s: %w", who.Name, l.Sites[site].Name, err)
	}
	l.tokens.Store(key, token)
	return token, nil
}

// decode reads a document, or as much of it as there is.
func decode[T any](body []byte) (document T) {
	_ = json.Unmarshal(body, &document)
	return document
}

// reason is the innermost error: the same words each time, without addresses.
func reason(err error) string {
	for next := errors.Unwrap(err); next != nil; next = errors.Unwrap(err) {
		err = next
	}
	return err.Error()
}

// anywhere is all sites in an order that is drawn.
func (l *Load) anywhere(draw *rand.Rand) []int { return draw.Perm(len(l.Sites)) }

// from is all sites, one first.
func (l *Load) from(first int) []int {
	order := make([]int, len(l.Sites))
	for i := range order {
		order[i] = (first + i) % len(order)
	}
	return order
}
