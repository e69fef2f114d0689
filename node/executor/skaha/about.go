package skaha

import (
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"starling/api/ivoa/imagename"
)

// about is what the platform offers.
type about struct {
	choices
	hosts []string // from which images come; none: it doesn't say
	// images are the only ones that it runs without a login, as "name@digest"; nil: it doesn't say.
	images []string
	until  time.Time
}

// remembered is how long it is taken to offer the same.
const remembered = 5 * time.Minute

// offers asks what the platform offers, now and then.
func (s *System) offers(ctx context.Context) (*about, error) {
	s.mu.Lock()
	known := s.about
	s.mu.Unlock()
	if known != nil && s.Now().Before(known.until) {
		return known, nil
	}
	text, err := s.ask(ctx, toDescribe, "", http.MethodGet, func(at *service) string { return at.context }, nil)
	if err != nil {
		return known, unless(known != nil, err)
	}
	now := &about{until: s.Now().Add(remembered)}
	if now.choices, err = choicesOf(text); err != nil {
		return nil, err
	}
	text, err = s.ask(ctx, toDescribe, "", http.MethodGet, func(at *service) string { return at.repository }, nil)
	switch {
	case statusOf(err) == http.StatusNotFound: // an older one
	case err != nil:
		return known, unless(known != nil, err)
	default:
		if err := json.Unmarshal([]byte(text), &now.hosts); err != nil {
			return nil, fmt.Errorf("read the platform's image registries: %w", err)
		}
	}
	if now.images, err = s.images(ctx); err != nil {
		return known, unless(known != nil, err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.about = now
	return now, nil
}

// images asks which images the platform lists. It takes any other for a private one.
func (s *System) images(ctx context.Context) ([]string, error) {
	text, err := s.ask(ctx, toDescribe, "", http.MethodGet, func(at *service) string { return at.images }, nil)
	if err != nil {
		return nil, unless(statusOf(err) == http.StatusNotFound, err)
	}
	var listed []struct {
		ID     string `json:"id"`
		Digest string `json:"digest"`
	}
	if err := json.Unmarshal([]byte(text), &listed); err != nil {
		return nil, fmt.Errorf("read the platform's images: %w", err)
	}
	if len(listed) == 0 { // its cache is being filled anew
		return nil, errors.New("the platform lists no images")
	}
	var all []string
	for _, image := range listed {
		all = append(all, imagename.WithDigest(image.ID, image.Digest))
	}
	slices.Sort(all)
	return slices.Compact(all), nil
}

// unless is an error that doesn't matter where something holds.
func unless(holds bool, err error) error {
	if holds {
		return nil
	}
	return err
}
