package proxy

import (
	"encoding/json/v2"
	"net/http"
	"strconv"
	"strings"
	"time"

	"starling/api/internal/web"
	"starling/federation/fanout"
	"starling/federation/identity"
)

// HomePath is where users have files by name, at each node.
const (
	HomePath = "/home/*"
	HomeBare = "/home"
)

// StoresPath lists the stores of a node, and StoreFilesPath has the files of each.
const (
	StoresPath     = "/stores"
	StoreFilesPath = "/stores/:store/files/*"
	// CopiesPath and RenamesPath bring files from one place of a node to another.
	CopiesPath  = "/store-copies"
	RenamesPath = "/store-renames"
)

// forFiles reports whether a route is about the files that NodeParameter says where to find.
func forFiles(route string) bool {
	return route == HomePath || route == StoreFilesPath || route == StoresPath || route == CopiesPath || route == RenamesPath || route == fanout.GrantRoute
}

// What may be said of them in a query.
const (
	// NodeParameter is the node that has them; the one that is asked, unless it is said.
	NodeParameter = "node"
	// ArchiveParameter asks for all that a directory has, as an archive of ArchiveType.
	ArchiveParameter = "archive"
	ArchiveType      = "application/x-tar"
	// ViewParameter asks for something about a file or a directory: ViewStat is a document, the others are streams.
	ViewParameter = "view"
	ViewStat      = "stat"
	// HeartbeatParameter asks for spaces before an answer that takes long.
	HeartbeatParameter = "heartbeat"
)

// homeOf is the other node that a request about a home names; "" if there is none.
func (s *Proxy) homeOf(v *web.Context) identity.NodeName {
	named := identity.NodeName(v.Request().URL.Query().Get(NodeParameter))
	if named == "" || named == s.Node || s.Peers == nil {
		return ""
	}
	if owner, known := s.Peers.Owner(named.Tag()); known && owner == named {
		return owner
	}
	return ""
}

// formOfHome is that of a file, or of a document that tells of some.
func formOfHome(v *web.Context) form {
	directory := strings.HasSuffix(v.Request().URL.Path, "/")
	if v.QueryParam(HeartbeatParameter) != "" && v.Request().Method == http.MethodPost {
		return asStream
	}
	view := v.QueryParam(ViewParameter)
	if web.SafeMethod(v.Request().Method) && view != ViewStat && (!directory || view != "" || v.QueryParam(ArchiveParameter) != "") {
		return asStream
	}
	return asDocument
}

// checkHome checks what a node tells of files: clients follow their URLs.
func (p *proxiedRequest) checkHome(body []byte) ([]byte, error) {
	var list struct{ Next string }
	if err := json.Unmarshal(body, &list, json.MatchCaseInsensitiveNames(true)); err != nil {
		return nil, badAnswer{"it can't be read: " + err.Error()}
	}
	if !UrlsBeginWith(body, p.Base) || list.Next != "" && !strings.HasPrefix(list.Next, p.Request().URL.EscapedPath()+"?") {
		return nil, badAnswer{"its files are elsewhere"}
	}
	return body, nil
}

// verifyTime is how long the owner may need to read a large upload for its checksum, at 50 MB/s.
func verifyTime(v *web.Context) time.Duration {
	bytes, err := strconv.ParseInt(v.QueryParam("bytes"), 10, 64)
	if err != nil || v.Path() != StoreFilesPath {
		return 0
	}
	return time.Duration(min(max(bytes/50e6, 0), 3600)) * time.Second
}
