package request

import (
	"cmp"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/cache"
	"starling/node/store"
	"starling/scheduling/transfer"
)

// What a site's cache has counts as lying there. Executors read it from their node, which also
// fetches for them what the cache takes.

// andCached adds to the copies of a file the one that the site's cache has. No replica is called
// as that is.
func (r *reader) andCached(found []copied, stage despatch.Stage) []copied {
	found = slices.DeleteFunc(found, func(c copied) bool { return c.source == transfer.Cache })
	for _, c := range found {
		stage.Location = c.location
		if r.cache.Has(cache.WantOf(stage)) {
			return append(found, copied{source: transfer.Cache, location: c.location, place: c.place})
		}
	}
	return found
}

// Stages is what the actions of a session fetch that are for the data of its request.
func Stages(s *store.Session, request *ivoa.ExecutionRequest) map[string]*despatch.Stage {
	_, mounts := volumesOf(s, request)
	stages := map[string]*despatch.Stage{}
	for _, action := range stagingOf(s, request, mounts) {
		stages[action.ID] = action.Stage
	}
	return stages
}

// IsFar reports whether an action fetches data of a request from another site: local knows the names
// and hosts of the site's own storage elements.
func IsFar(s *store.Session, request *ivoa.ExecutionRequest, action despatch.Action, local func(source string) string) bool {
	n, _ := Staged(s, action.ID)
	if n == 0 || n > len(request.Data) || action.Stage == nil || action.Stage.Here {
		return false
	}
	staging := s.Staging[n-1]
	if _, file, several := strings.Cut(strings.TrimPrefix(action.ID, StagePrefix), "-"); several {
		i, _ := strconv.Atoi(file) // it is from 1
		c := filesOf(request.Data[n-1])[i-1].Copies[max(staging.Files[i-1], 0)]
		return local(cmp.Or(c.Element, URLHost(c.Location))) == ""
	}
	return !staging.Local || staging.Source == transfer.Cache
}

// ByNode has an executor fetch a file from its own node.
func ByNode(stage *despatch.Stage, ref identity.UUID, action string) {
	name := "data"
	if u, err := url.Parse(stage.Location); err == nil && strings.Trim(path.Base(u.Path), "./") != "" {
		name = path.Base(u.Path)
	}
	stage.Here, stage.Location = true, StagedPath(ref, action)+"/"+url.PathEscape(name)
}
