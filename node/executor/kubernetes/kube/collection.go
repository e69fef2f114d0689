package kube

import (
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"sync"
	"time"

	"starling/federation/backoff"
)

// Collection is what the server has of one kind in one namespace, kept up to date by a watch.
type Collection[T interface{ Meta() Metadata }] struct {
	Client *Client
	Path   string     // of all objects of the kind
	Select url.Values // labelSelector and fieldSelector, if not all are wanted

	mu      sync.Mutex
	objects map[string]T // by name
	current bool         // the server tells what changes
	// listed are the names that All has last got from the server. A watch that has just begun may not know of them yet.
	listed []string
}

// All are the objects by their names. Where no watch keeps them, the server is asked.
func (c *Collection[T]) All(ctx context.Context) (map[string]T, error) {
	c.mu.Lock()
	known := maps.Clone(c.objects)
	current := c.current && !slices.ContainsFunc(c.listed, func(name string) bool { _, has := known[name]; return !has })
	if current {
		c.listed = nil
	}
	c.mu.Unlock()
	if current {
		return known, nil
	}
	all, _, err := c.list(ctx)
	if err == nil {
		c.change(func() { c.listed = slices.Collect(maps.Keys(all)) })
	}
	return all, err
}

// list asks the server for all objects, and for the version as of which they are so.
func (c *Collection[T]) list(ctx context.Context) (all map[string]T, version string, err error) {
	objects, version, err := List[T](ctx, c.Client, c.Path, c.Select)
	all = make(map[string]T, len(objects))
	for _, object := range objects {
		all[object.Meta().Name] = object
	}
	return all, version, err
}

// Pauses before a server that has failed is asked again.
const (
	minPause = 100 * time.Millisecond
	maxPause = 30 * time.Second
)

// Watch keeps the objects up to date until ctx is done, and calls changed after each change.
func (c *Collection[T]) Watch(ctx context.Context, changed func()) {
	defer c.lose()
	retry := backoff.Backoff{Min: minPause, Max: maxPause}
	version := "" // version is a text; "" has everything listed anew
	for ctx.Err() == nil {
		began := time.Now()
		err := c.keep(ctx, &version, changed)
		if err != nil {
			c.lose()
		}
		if gone(err) {
			version = "" // what has changed since is forgotten, deletions too
		}
		if err == nil && time.Since(began) > minPause {
			retry.Reset()
			continue
		}
		retry.Wait(ctx)
	}
}

// gone reports whether the server has forgotten what has changed since a version.
func gone(err error) bool { return Is(err, http.StatusGone) }

// keep takes in what changes, as long as the server keeps the connection. Nil: it has ended,
// and the next may go on from the version.
func (c *Collection[T]) keep(ctx context.Context, version *string, changed func()) error {
	if *version == "" {
		all, newest, err := c.list(ctx)
		if err != nil {
			return err
		}
		*version = newest
		c.change(func() { c.objects = all })
		changed()
	}
	query := maps.Clone(c.Select)
	if query == nil {
		query = url.Values{}
	}
	query.Set("watch", "1")
	query.Set("resourceVersion", *version)
	query.Set("allowWatchBookmarks", "true")
	query.Set("timeoutSeconds", strconv.Itoa(int(watchTime.Seconds())))
	ctx, cancel := context.WithTimeout(ctx, watchTime+time.Minute)
	defer cancel()
	events, err := c.Client.Read(ctx, c.Path, query)
	if err != nil {
		return err
	}
	defer events.Close()
	c.change(func() { c.current = true })
	return c.follow(events, version, changed)
}

// watchTime is how long the server is asked to keep a watch.
const watchTime = 5 * time.Minute

// Types of what a watch tells.
const (
	eventDeleted  = "DELETED"
	eventBookmark = "BOOKMARK" // nothing but a newer version
	eventError    = "ERROR"
)

// maxEvent bounds what a watch tells at a time, in bytes: no object in a cluster has 2 MiB.
const maxEvent = 16 << 20

// follow reads what a watch tells, one object after the other.
func (c *Collection[T]) follow(events io.Reader, version *string, changed func()) error {
	limited := &io.LimitedReader{R: events}
	decoder := jsontext.NewDecoder(limited, lenient())
	for {
		var event struct {
			Type   string         `json:"type"`
			Object jsontext.Value `json:"object"`
		}
		limited.N = maxEvent
		if err := json.UnmarshalDecode(decoder, &event); err != nil && limited.N == 0 {
			return fmt.Errorf("a change exceeds %d MiB; listing everything again: %w", maxEvent>>20, &Status{Code: http.StatusGone})
		} else if err != nil {
			return nil // the connection has ended, perhaps in the midst of an event
		}
		if event.Type == eventError {
			status := &Status{}
			return errors.Join(json.Unmarshal(event.Object, status, lenient()), status)
		}
		var object T
		if err := json.Unmarshal(event.Object, &object, lenient()); err != nil {
			return err
		}
		*version = object.Meta().Version
		if event.Type == eventBookmark {
			continue
		}
		c.change(func() {
			if event.Type == eventDeleted {
				delete(c.objects, object.Meta().Name)
				return
			}
			c.objects[object.Meta().Name] = object
		})
		changed()
	}
}

func (c *Collection[T]) change(do func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	do()
}

// lose says that what is known may be out of date.
func (c *Collection[T]) lose() { c.change(func() { c.current = false }) }
