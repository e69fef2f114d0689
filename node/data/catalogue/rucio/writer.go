package rucio

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"net/url"
	"slices"
	"strings"

	"starling/node/data/catalogue"
	"starling/node/data/catalogue/internal/service"
)

// MaxBatch is how many names a call of a Writer takes. Rucio's schema allows 1,000, but it compares each
// file of a request with each, and a request must not take long.
const MaxBatch = 200

// Writer is the catalogue's part in storing files of one scope at one storage element. Its caller uploads
// them: MakeDataset, Lookup, Locations, the uploads, Register, Keep. Every step can be repeated. An error
// that matches ErrRefused is permanent.
type Writer struct {
	*Client
	Tokens  catalogue.Tokens
	Element string
	Scope   string
	Dataset string // of the same scope, to which the files are attached; "": none
}

// File is a file as it is registered.
type File struct {
	Name    string `json:"name"`
	Bytes   int64  `json:"bytes"`
	Adler32 string `json:"adler32"`
	MD5     string `json:"md5"`
}

// Entry is what Rucio knows by a name.
type Entry struct {
	File
	Type string `json:"did_type"` // FILE, DATASET or CONTAINER
	Open bool   `json:"is_open"`  // of a dataset: it takes more files
	// Stored says that the Writer's element has an available replica of the file.
	Stored bool `json:"-"`
}

// Is reports whether an entry describes a file, by its size and the checksums that Rucio has.
func (e Entry) Is(f File) bool {
	sums := service.Checksums(f.Adler32, f.MD5)
	for _, sum := range service.Checksums(e.Adler32, e.MD5) {
		if !slices.Contains(sums, sum) {
			return false
		}
	}
	return e.Type == "FILE" && e.Bytes == f.Bytes
}

// ErrName matches the error for a name that Rucio's schema forbids. It is an ErrRefused.
var ErrName = errors.New("the name is forbidden")

type forbiddenName struct{ refused }

func (f forbiddenName) Is(other error) bool { return other == ErrName || other == ErrRefused }

func (w Writer) did(name string) did { return did{Scope: w.Scope, Name: name} }

func (w Writer) dids(names []string) []did {
	all := make([]did, len(names))
	for i, name := range names {
		all[i] = w.did(name)
	}
	return all
}

// Lookup returns the entries of those names that are taken. The error is ErrName if any of the names is
// forbidden; it doesn't say which.
func (w Writer) Lookup(ctx context.Context, names []string) (map[string]Entry, error) {
	entries, err := w.entries(ctx, names)
	if err != nil {
		return nil, err
	}
	var files []did
	for name, e := range entries {
		if e.Type == "FILE" {
			files = append(files, w.did(name))
		}
	}
	if len(files) == 0 {
		return entries, nil
	}
	err = w.replicas(ctx, w.Tokens, files, func(f file) error {
		if e, known := entries[f.Name]; known {
			e.Stored = f.States[w.Element] == available
			entries[f.Name] = e
		}
		return nil
	})
	return entries, classify(err)
}

// entries is Lookup without the replicas.
func (w Writer) entries(ctx context.Context, names []string) (map[string]Entry, error) {
	dids := w.dids(names)
	if i := slices.IndexFunc(dids, func(d did) bool { return !d.Usable() }); i >= 0 {
		return nil, forbiddenName{refused(fmt.Sprintf("%.200q can't be a name in Rucio", dids[i]))}
	}
	entries := map[string]Entry{}
	err := stream(ctx, w.Client, w.Tokens, post("dids/bulkmeta", map[string]any{"dids": dids}), func(e Entry) error {
		if slices.Contains(names, e.Name) {
			entries[e.Name] = e
		}
		return nil
	})
	if r := service.Refused(err); r.Kind == "InvalidObject" {
		return nil, forbiddenName{refused(fmt.Sprintf("%s forbids the name: %s", r.Service, strings.TrimPrefix(r.Why, "Problem validating dids: ")))}
	}
	return entries, classify(err)
}

// Register adds replicas at the element. It returns the names that others have registered meanwhile
// with other contents: Rucio keeps the first of two without an error.
func (w Writer) Register(ctx context.Context, files []File) (taken []string, err error) {
	type replica struct {
		File
		Scope string `json:"scope"`
		State string `json:"state"` // A: available
	}
	replicas, names := make([]replica, len(files)), make([]string, len(files))
	for i, f := range files {
		replicas[i], names[i] = replica{f, w.Scope, "A"}, f.Name
	}
	err = w.ask(ctx, w.Tokens, post("replicas", map[string]any{"rse": w.Element, "files": replicas}), nil)
	switch r := service.Refused(err); {
	case r.Kind == "AccessDenied":
		return nil, refused(fmt.Sprintf("%v Rucio's administrators can allow it, or the site's operator can name another storage element (catalogues[].bringTo)", err))
	case r.Kind == "Duplicate" || r.Kind == "DataIdentifierAlreadyExists": // of two requests at the same moment
		return nil, fmt.Errorf("%s is registering the same names for somebody else", r.Service)
	case err != nil:
		return nil, classify(err)
	}
	entries, err := w.entries(ctx, names)
	if err != nil { // not an ErrRefused: the files are registered, and must not be removed
		return nil, fmt.Errorf("verify the registered files: %v", err)
	}
	for _, f := range files {
		if e, known := entries[f.Name]; known && !e.Is(f) {
			taken = append(taken, f.Name)
		}
	}
	return taken, nil
}

// MakeDataset makes the dataset, if there is none, and sees that a rule keeps it at the element for ever.
func (w Writer) MakeDataset(ctx context.Context) error {
	keep, err := w.ruleAt(ctx, w.Tokens, w.Element, resultComment)
	if err != nil {
		return classify(err)
	}
	// POST /dids, for several at once, fails if it is given rules.
	err = w.ask(ctx, w.Tokens, post("dids/"+pathOf(w.did(w.Dataset)), map[string]any{"type": "DATASET", "rules": []newRule{keep}}), nil)
	if service.Refused(err).Kind == "DataIdentifierAlreadyExists" {
		if err := w.checkName(ctx, w.Dataset); err != nil {
			return err
		}
		_, err = w.ensureRule(ctx, w.Tokens, w.did(w.Dataset), keep)
	}
	return w.classifyRule(err, keep)
}

// Keep protects registered files from deletion: it attaches them to the dataset, or else gives each a rule.
func (w Writer) Keep(ctx context.Context, names []string) error {
	if w.Dataset != "" {
		attachment := map[string]any{"scope": w.Scope, "name": w.Dataset, "dids": w.dids(names)}
		return classify(w.ask(ctx, w.Tokens, post("dids/attachments", map[string]any{"ignore_duplicate": true, "attachments": []any{attachment}}), nil))
	}
	keep, err := w.ruleAt(ctx, w.Tokens, w.Element, resultComment)
	if err != nil {
		return classify(err)
	}
	keep.DIDs = w.dids(names)
	err = w.ask(ctx, w.Tokens, post("rules/", keep), nil)
	if service.Refused(err).Kind == "DuplicateRule" { // then none was made
		for _, name := range names {
			if _, err = w.ensureRule(ctx, w.Tokens, w.did(name), keep); err != nil {
				break
			}
		}
	}
	return w.classifyRule(err, keep)
}

func (w Writer) classifyRule(err error, r newRule) error {
	if service.Refused(err).Kind == "InsufficientAccountLimit" {
		return w.noQuota(r.Account, w.Element)
	}
	return classify(err)
}

func (c *Client) noQuota(account, element string) error {
	return refused(fmt.Sprintf("the account %s has too little quota at %s; ask the administrators of %s for more", account, element, c.api.Title()))
}

// element is a storage element as Rucio describes it.
type element struct {
	Writable      bool `json:"availability_write"`
	Deterministic bool `json:"deterministic"` // the path of a file follows from its name
	Protocols     []struct {
		Scheme  string `json:"scheme"`
		Domains struct {
			WAN struct {
				Write *int `json:"write"` // the lowest is the best; nil: it can't write
			} `json:"wan"`
		} `json:"domains"`
	} `json:"protocols"`
}

func (w Writer) elementPath() string { return "rses/" + url.PathEscape(w.Element) }

// scheme is that of the element's best protocol with which the node can write.
func (w Writer) scheme(ctx context.Context) (string, error) {
	var e element
	if err := w.ask(ctx, w.Tokens, get(w.elementPath()), &e); err != nil {
		return "", classify(err)
	}
	scheme, best := "", 0
	for _, p := range e.Protocols {
		if p.Domains.WAN.Write == nil || service.CopyLocation(p.Scheme+"://host", w.Schemes) == "" {
			continue
		}
		// 0 is the best priority in Rucio 41, but older versions mean "none" by it, and refuse the protocol when
		// they are asked for a URL. So it is the last choice.
		priority := cmp.Or(*p.Domains.WAN.Write, math.MaxInt)
		if scheme == "" || priority < best {
			scheme, best = p.Scheme, priority
		}
	}
	switch {
	case !e.Deterministic || scheme == "":
		return "", refused(fmt.Sprintf("the storage element %s takes no files by https at paths that follow from their names", w.Element))
	case !e.Writable:
		return "", fmt.Errorf("the storage element %s takes no files now", w.Element)
	}
	return scheme, nil
}

// maxQuery bounds the names in one URL, in bytes. Apache refuses a request line of more than 8,190.
const maxQuery = 6000

// Locations returns the URLs to which files are uploaded, in the order of their names. Each element chooses
// how a path follows from a name, so Rucio is asked.
func (w Writer) Locations(ctx context.Context, names []string) ([]string, error) {
	scheme, err := w.scheme(ctx)
	if err != nil {
		return nil, err
	}
	paths := map[string]string{}
	for rest := names; len(rest) > 0; {
		q := get(w.elementPath() + "/lfns2pfns")
		q.Query = url.Values{"scheme": {scheme}, "domain": {"wan"}, "operation": {"write"}}
		for size := 0; len(rest) > 0 && size < maxQuery; rest = rest[1:] {
			name := w.did(rest[0]).String()
			q.Query.Add("lfn", name)
			size += len("&lfn=") + len(url.QueryEscape(name))
		}
		if err := w.ask(ctx, w.Tokens, q, &paths); err != nil {
			return nil, classify(err)
		}
	}
	locations := make([]string, len(names))
	for i, name := range names {
		if locations[i] = service.CopyLocation(paths[w.did(name).String()], w.Schemes); locations[i] == "" {
			return nil, fmt.Errorf("%s doesn't say where %s stores %s", w.api.Title(), w.Element, w.did(name))
		}
	}
	return locations, nil
}
