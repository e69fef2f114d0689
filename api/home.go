package api

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"

	"starling/api/internal/proxy"
	"starling/api/internal/web"
	"starling/api/ivoa"
	"starling/api/wire"
	"starling/federation/identity"
	"starling/node/broker/sessions"
	"starling/node/filestore"
	"starling/node/problem"
)

// homeList is what a directory has.
type homeList struct {
	homeFile
	Files []homeFile `json:"files"`
	Next  string     `json:"next,omitempty"` // where the list goes on
}

// homeFile is a file, or a directory, whose name ends with a slash.
type homeFile struct {
	Name string `json:"name"`
	URL  string `json:"url"`
	// Location is what sessions at every site know it by.
	Location ivoa.Location `json:"location"`
	Bytes    int64         `json:"bytes"`
	Modified string        `json:"modified,omitempty"`
	Expires  string        `json:"expires,omitempty"` // at the earliest
	Mode     string        `json:"mode,omitempty"`    // permission bits, in octal
	Link     string        `json:"link,omitempty"`    // the target of a symbolic link
}

// mayUseStores says why this node doesn't answer a request about its homes and stores.
func (s *Server) mayUseStores(v *web.Context) error {
	named := identity.NodeName(v.Request().URL.Query().Get(proxy.NodeParameter))
	switch {
	case named != "" && named != s.Node: // else it would have been passed on
		return &web.Fault{Status: http.StatusNotFound, Code: "not-found", Field: proxy.NodeParameter,
			Detail: fmt.Sprintf("%.80q is no node of this federation; `starling nodes` lists them", string(named))}
	case s.Stores == nil:
		return &web.Fault{Status: http.StatusNotFound, Code: "not-found", Field: "store", OfNode: true, Detail: problem.ThisNode + " stores no user files"}
	}
	return nil
}

// openHome finds the place that a request is about, and the store that has it: the caller's home, unless the
// path names another.
func (s *Server) openHome(v *web.Context, want filestore.Access) (at ivoa.Stored, home filestore.Store, err error) {
	if err := s.mayUseStores(v); err != nil {
		return at, nil, err
	}
	path, err := restOfPath(v)
	if err != nil {
		return at, nil, err
	}
	if err := ivoa.CheckStoredPath(path); err != nil {
		return at, nil, web.Invalid("path", err.Error())
	}
	at = ivoa.Stored{Node: string(s.Node), Store: ivoa.StoreHome, Path: path}
	if v.Path() == proxy.StoreFilesPath {
		at.Store = web.Clip(v.Param("store"))
	}
	home, err = s.Stores.OpenDirectly(v.Caller, at, want)
	return at, home, err
}

// readHome answers GET /home/{path}: a file, or what a directory has.
func (s *Server) readHome(v *web.Context) error {
	q := v.Query(proxy.NodeParameter, proxy.ArchiveParameter, "after", "limit")
	archive, limit := q.Flag(proxy.ArchiveParameter), q.Limit(s.Limits.Page)
	if q.Err != nil {
		return q.Err
	}
	at, home, err := s.openHome(v, filestore.ToRead)
	if err != nil {
		return err
	}
	if at.Directory() && !archive {
		return s.listHome(v, at, home, limit)
	}
	content, err := filestore.Read(v.Request().Context(), home, at.Path)
	if err != nil {
		return err
	}
	defer content.Close()
	name, media := at.Name(), contentType(at.Name())
	if at.Directory() {
		name, media = cmp.Or(name, at.Store)+".tar", proxy.ArchiveType
	}
	v.Header().Set("ETag", `"`+content.Version+`"`)
	v.Header().Set("Content-Disposition", disposition(name))
	serve(v, content, sessions.File{Modified: content.Modified}, media)
	return nil
}

// listHome answers with one page of what a directory has.
func (s *Server) listHome(v *web.Context, at ivoa.Stored, home filestore.Store, limit int) error {
	query := v.Request().URL.Query()
	found, err := home.List(v.Request().Context(), at.Path, query.Get("after"), limit+1) // any bytes, as names are
	if err != nil {
		return err
	}
	answer := homeList{homeFile: homeFileOf(v, at, filestore.Info{}), Files: []homeFile{}}
	if len(found) > limit {
		found = found[:limit]
		query.Set("after", found[limit-1].Name)
		answer.Next = v.Request().URL.EscapedPath() + "?" + query.Encode()
	}
	filestore.AddDates(v.Request().Context(), home, at.Path, found)
	for _, info := range found {
		in := at
		if in.Path += info.Name; info.Directory {
			in.Path += "/"
		}
		answer.Files = append(answer.Files, homeFileOf(v, in, info))
	}
	return v.AnswerJSON(http.StatusOK, answer)
}

// homeFileOf tells what is at a place, and where to get it by way of any node.
func homeFileOf(v *web.Context, at ivoa.Stored, info filestore.Info) homeFile {
	base := "/home/"
	if v.Path() == proxy.StoreFilesPath {
		base = "/stores/" + url.PathEscape(at.Store) + "/files/"
	}
	f := homeFile{
		Name: strings.ToValidUTF8(at.Name(), "\uFFFD"), Location: at.Location(), Bytes: info.Bytes,
		Link: strings.ToValidUTF8(info.Link, "\uFFFD"),
		URL:  v.Absolute(base + web.Escape(at.Path) + "?" + url.Values{proxy.NodeParameter: {at.Node}}.Encode()),
	}
	if at.Directory() {
		f.Name += "/"
	}
	if info != (filestore.Info{}) {
		f.Mode = fmt.Sprintf("%03o", uint32(info.Permissions()))
	}
	if !info.Modified.IsZero() {
		f.Modified = ivoa.FormatInstant(info.Modified)
	}
	if !info.Expires.IsZero() {
		f.Expires = ivoa.FormatInstant(info.Expires)
	}
	return f
}

// writeHome answers PUT /home/{path}: the whole file is replaced, or a directory made.
func (s *Server) writeHome(v *web.Context) error {
	at, home, err := s.openHomeToChange(v, filestore.ToWrite)
	if err != nil {
		v.Discard()
		return err
	}
	ctx := context.WithoutCancel(v.Request().Context()) // what has come is written to its end
	if at.Directory() {
		if sent, _ := io.CopyN(io.Discard, v.Request().Body, 1); sent > 0 {
			v.Discard()
			return web.Invalid("path", "a path that ends with a slash is a directory, and takes no content; add the file's name, or send no body")
		}
		if err := home.MakeDirectory(ctx, at.Path); err != nil {
			return err
		}
		return v.AnswerJSON(http.StatusOK, homeFileOf(v, at, filestore.Info{}))
	}
	info, err := web.ReceiveBody(v, func(body io.Reader) (filestore.Info, error) {
		return home.Write(ctx, at.Path, body, v.Request().ContentLength)
	})
	if err != nil {
		return err
	}
	return v.AnswerJSON(http.StatusOK, homeFileOf(v, at, info))
}

// removeFromHome answers DELETE /home/{path}.
func (s *Server) removeFromHome(v *web.Context) error {
	at, home, err := s.openHomeToChange(v, filestore.ToRemove, wire.EvenIfNeeded)
	if err != nil {
		return err
	}
	if err := s.checkUnneeded(v, at); err != nil {
		return err
	}
	if err := home.Remove(v.Request().Context(), at.Path); err != nil {
		return err
	}
	return v.NoContent(http.StatusNoContent)
}

// checkUnneeded refuses to remove or rename what a job needs, unless the request insists.
func (s *Server) checkUnneeded(v *web.Context, at ivoa.Stored) error {
	q := v.Query(proxy.NodeParameter, "from", "to", wire.EvenIfNeeded)
	if forced := q.Flag(wire.EvenIfNeeded); forced || q.Err != nil {
		return q.Err
	}
	return s.Stores.CheckUnneeded(v.Request().Context(), v.Caller, at)
}

// unsupportedByHomes are headers that would have a change mean something else.
var unsupportedByHomes = []string{"Content-Range", "Content-Encoding", "If-Match", "If-None-Match", "If-Unmodified-Since"}

// openHomeToChange is openHome for a request that changes something.
func (s *Server) openHomeToChange(
	v *web.Context, want filestore.Access, parameters ...string,
) (at ivoa.Stored, home filestore.Store, err error) {
	if err := v.Query(append(parameters, proxy.NodeParameter)...).Err; err != nil {
		return at, nil, err
	}
	for _, name := range unsupportedByHomes {
		if v.Request().Header.Get(name) != "" {
			return at, nil, web.Invalid(name, "files are sent whole, as they are and without conditions; leave this header out")
		}
	}
	return s.openHome(v, want)
}
