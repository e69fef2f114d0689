package offers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"starling/api/ivoa"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/federation/outbound"
	"starling/node/data/tree"
	"starling/node/filestore"
	"starling/node/problem"
	"starling/node/verdict"
)

// The single files of directories and datasets, for arrays that have a run for each.

// absentValue marks the messages about data that aren't there, as opposed to data that can't be reached.
const absentValue = "absent"

// refusedValue marks the messages about places in stores that the user may not use. Peers of release 0.5 read it.
const refusedValue = "refused"

// Absent returns the data of a request that don't exist at present.
func (svc *Service) Absent(ctx context.Context, caller identity.Caller, req *ivoa.ExecutionRequest) (absent []ivoa.DataResource) {
	looked := ivoa.Clone(req)
	unknown, _, _ := svc.locate(ctx, caller, looked) // the inquiry meets an error again
	messages := append(svc.applyToInputs(caller, looked, svc.lookUp(ctx, caller, looked, Asking{})), unknown...)
	for i, d := range req.Data {
		if slices.ContainsFunc(messages, func(m objection) bool {
			return m.Values[absentValue] == "true" && tree.Within(m.Values["path"], "/data/"+strconv.Itoa(i))
		}) {
			absent = append(absent, d)
		}
	}
	return absent
}

// Matching returns the sorted paths within a directory of a store, or a dataset, that match a pattern. Those of
// directories end with a slash. Of a dataset it also returns what its catalogue knows.
func (svc *Service) Matching(ctx context.Context, caller identity.Caller, d ivoa.DataResource, pattern string) ([]string, *ivoa.Found, error) {
	if location := ivoa.LocationOf(d); location.Kind() == ivoa.InStore {
		dir, valid := location.Stored()
		if !valid {
			return nil, nil, problem.New(problem.CodeInvalid, "%v", location.Err())
		}
		paths, err := svc.matchStored(ctx, caller, dir, pattern)
		return paths, nil, err
	}
	unlistable := problem.New(problem.CodeInvalid, "%s is neither a directory in a store nor a dataset in one of this node's catalogues; for numbered files, use {index} in an array", d.Base().Name())
	if !svc.Catalogues.Knows(d) {
		return nil, nil, unlistable
	}
	switch f := svc.Catalogues.Find(ctx, caller.User, d, svc.tokensOf(caller)); {
	case f.Pending:
		return nil, nil, pending("the catalogue " + f.Catalogue + " is still looking up the data " + d.Base().Name())
	case f.Final():
		return nil, nil, problem.New(problem.CodeNotFound, "data %s: %v, according to the catalogue %s", d.Base().Name(), outbound.Plain(f.Err), f.Catalogue)
	case f.Found == nil:
		return nil, nil, problem.New(problem.CodeUnavailable, "the catalogue %s can't list %s: %v", f.Catalogue, d.Base().Name(), outbound.Plain(f.Err))
	case f.Found.Files[0].Name == "":
		return nil, nil, unlistable
	default:
		paths, err := matchFound(f.Found.Files, containerOf(d), pattern)
		return paths, f.Found, err
	}
}

func (svc *Service) matchStored(ctx context.Context, caller identity.Caller, dir ivoa.Stored, pattern string) ([]string, error) {
	if node := identity.NodeName(dir.Node); node != svc.Name {
		if err := svc.known(node); err != nil {
			return nil, problem.New(problem.CodeConflict, "%v", err)
		}
		ctx, cancel := context.WithTimeout(ctx, max(svc.Placement.Deadline, 4*lookUpPatience))
		defer cancel()
		paths, err := svc.Network.StoredMatches(ctx, caller, dir, pattern)
		if err == nil {
			return paths, nil
		}
		code := problem.CodeUnavailable
		switch fault, answered := errors.AsType[*fanout.Fault](err); {
		case answered && fault.Status == http.StatusNotFound:
			code = problem.CodeNotFound
		case answered && fault.Status == http.StatusForbidden:
			code = problem.CodeForbidden
		case fanout.IsAbsent(err):
			code = problem.CodeConflict
		}
		return nil, problem.New(code, "%s can't list %s: %v", node, dir.Location(), err)
	}
	s, err := svc.stores.Open(caller, dir, filestore.ToRead)
	if err != nil {
		return nil, err
	}
	return filestore.Match(ctx, s, dir.Path, pattern)
}

// SitesWithStores returns the sorted names of this site and of all others that may have users' files, reachable or not.
func (svc *Service) SitesWithStores() []identity.NodeName {
	names := []identity.NodeName{svc.Name}
	for _, s := range svc.Sites() {
		if !s.Self && s.IsMember && (s.Slow == nil || s.Slow.Stores) {
			names = append(names, s.Node)
		}
	}
	slices.Sort(names)
	return names
}

// containerOf returns what the names of a dataset's files begin with: a container that a vos:// location names keeps its name.
func containerOf(d ivoa.DataResource) string {
	if location := ivoa.LocationOf(d); ivoa.InVOSpace(location.Unredacted()) {
		return location.FileName() + "/"
	}
	return ""
}

// matchFound is filestore.Match for the files of a dataset, whose names may begin with dir. The empty pattern matches all files.
func matchFound(files []ivoa.FoundFile, dir, pattern string) (paths []string, err error) {
	parsed, err := ivoa.ParsePattern(pattern)
	if err != nil {
		return nil, problem.New(problem.CodeInvalid, "%v", err)
	}
	for _, f := range files {
		if pattern == "" {
			paths = append(paths, f.Name)
			continue
		}
		below := strings.TrimPrefix(f.Name, dir)
		matches, _ := parsed.Find(func(parent string) ([]ivoa.DirEntry, error) { // in a tree of this one file
			name, _, deeper := strings.Cut(below[len(parent):], "/")
			return []ivoa.DirEntry{{Name: name, Directory: deeper}}, nil
		})
		for _, match := range matches {
			paths = append(paths, strings.TrimSuffix(f.Name, below)+match)
		}
	}
	if len(paths) == 0 {
		return nil, problem.New(problem.CodeNotFound, "no file of the dataset matches %q; its files have names such as %q", pattern, strings.TrimPrefix(files[0].Name, dir))
	}
	slices.Sort(paths)
	return slices.Compact(paths), nil
}

// narrowed leaves of a dataset the files at or below a path; all for "".
func narrowed(found *ivoa.Found, only string) *ivoa.Found {
	if found == nil || only == "" {
		return found
	}
	part := &ivoa.Found{Catalogue: found.Catalogue, Asked: found.Asked}
	for _, f := range found.Files {
		if tree.Within(f.Name, strings.TrimSuffix(only, "/")) {
			part.Files = append(part.Files, f)
		}
	}
	return part
}

// unnarrowed objects to data of which only a part is wanted, and isn't found. An executor would fetch all of them.
func (svc *Service) unnarrowed(req *ivoa.ExecutionRequest) (missing []objection) {
	for i, d := range req.Data {
		at := d.Place()
		if at.Only == "" || len(at.Found.Parts()) > 0 {
			continue
		}
		cause, reason := verdict.InputDown, "no catalogue lists its files at present"
		if at.Found != nil {
			cause, reason = verdict.Invalid, fmt.Sprintf("it has no file %q", at.Only)
		}
		missing = append(missing, objection{cause, ivoa.NewMessage(svc.Now().Time(), ivoa.LevelError, ivoa.MessageResourceNotFound, "data {data}: {reason}",
			"path", "/data/"+strconv.Itoa(i), "data", cmp.Or(d.Base().Name(), strconv.Itoa(i+1)), "reason", reason, absentValue, strconv.FormatBool(at.Found != nil))})
		at.Found = nil
	}
	return missing
}
