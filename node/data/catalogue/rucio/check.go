package rucio

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"starling/node/data/catalogue/internal/service"
)

// Check finds out, without changing anything, whether Rucio would refuse a file or the dataset of this name.
// It returns the URL to which a file of the name would be uploaded. Rucio has no way to ask whether an
// account may register replicas at an element.
func (w Writer) Check(ctx context.Context, name string) (location string, err error) {
	if err := w.checkName(ctx, name); err != nil {
		return "", err
	}
	checks, ctx := errgroup.WithContext(ctx)
	checks.Go(func() error { return w.checkScope(ctx) })
	checks.Go(func() error { return w.checkQuota(ctx) })
	checks.Go(func() error {
		locations, err := w.Locations(ctx, []string{name})
		if err == nil {
			location = locations[0]
		}
		return err
	})
	err = checks.Wait()
	return location, err
}

// checkName refuses a name that is forbidden, or belongs to something that can't take the results.
func (w Writer) checkName(ctx context.Context, name string) error {
	entries, err := w.entries(ctx, []string{name})
	if err != nil {
		return err
	}
	want := "FILE"
	if w.Dataset != "" {
		want = "DATASET"
	}
	switch e, exists := entries[name]; {
	case exists && e.Type != want:
		return refused(fmt.Sprintf("%s is a %.20s in Rucio, not a %s; choose another name", w.did(name), strings.ToLower(e.Type), strings.ToLower(want)))
	case exists && want == "DATASET" && !e.Open:
		return refused(fmt.Sprintf("the dataset %s is closed; choose another name", w.did(name)))
	}
	return nil
}

// checkScope refuses a dataset in a scope that the user may not write to. It requests an identifier of the
// type FILE, which this endpoint never makes: it says so after it has checked the permission.
func (w Writer) checkScope(ctx context.Context) error {
	if w.Dataset == "" {
		return nil
	}
	err := w.ask(ctx, w.Tokens, post("dids/"+pathOf(w.did(w.Dataset)), map[string]string{"type": "FILE"}), nil)
	switch {
	case denied(err):
		return refused(fmt.Sprintf("%v Choose a scope of your own", err))
	case service.Refused(err).Kind == "UnsupportedOperation":
		return nil
	}
	return classify(err)
}

// checkQuota refuses an account that can't have any rule at the element.
func (w Writer) checkQuota(ctx context.Context) error {
	account, err := w.account(ctx, w.Tokens)
	if err != nil {
		return err
	}
	at := "accounts/" + url.PathEscape(account)
	var limits map[string]any // a number of bytes, or null for none
	if err := w.ask(ctx, w.Tokens, get(at+"/limits/local/"+url.PathEscape(w.Element)), &limits); err != nil {
		if errors.As(err, new(*json.SyntaxError)) { // an unlimited quota is written as Infinity
			return nil
		}
		if service.Refused(err).Kind == "RSENotFound" { // as Locations says it, whichever is answered first
			return classify(err)
		}
		return err
	}
	if limit := limits[w.Element]; limit != nil && limit != 0.0 {
		return nil
	}
	// Administrators need no limit, and nobody does at an element for tests.
	var ofAccount []struct{ Key string }
	if err := w.ask(ctx, w.Tokens, get(at+"/attr/"), &ofAccount); err != nil {
		return err
	}
	var ofElement map[string]any
	if err := w.ask(ctx, w.Tokens, get(w.elementPath()+"/attr/"), &ofElement); err != nil {
		return err
	}
	if slices.Contains(ofAccount, struct{ Key string }{"admin"}) || ofElement["mock"] != nil {
		return nil
	}
	return w.noQuota(account, w.Element)
}

// ScopeDirectory is the directory of a scope's files below the prefix of a storage element, by both of
// Rucio's standard algorithms: user.ada is user/ada.
func ScopeDirectory(scope string) string {
	if strings.HasPrefix(scope, "user") || strings.HasPrefix(scope, "group") {
		return strings.ReplaceAll(scope, ".", "/")
	}
	return scope
}
