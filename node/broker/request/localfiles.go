package request

import (
	"errors"
	"fmt"
	"path"
	"path/filepath"
	"strings"

	"starling/api/ivoa"
)

// LocalFilesOf returns the command and the setting of a program with local files; nil if it has none.
func LocalFilesOf(req *ivoa.ExecutionRequest) (*[]string, *ivoa.Setting) {
	switch e := req.Executable.(type) {
	case *ivoa.Process:
		if e.LocalFiles != nil {
			return &e.Command, &e.Setting
		}
	case *ivoa.DockerContainer:
		if e.LocalFiles != nil {
			return &e.Command, &e.Setting
		}
	}
	return nil, nil
}

// DirectoryAtSite returns the place of a directory of the job, if that lies in a volume that is mounted itself.
func DirectoryAtSite(req *ivoa.ExecutionRequest, dir string) (at ivoa.Stored, found bool) {
	live, _ := Live(req)
	if len(live) == 0 {
		return at, false
	}
	for _, v := range req.Compute.Mounted().Volumes {
		v, is := v.(*ivoa.SimpleVolumeMount)
		if !is {
			continue
		}
		at, mounted := live[v.Resource]
		below, inside := strings.CutPrefix(path.Clean(dir)+"/", path.Clean(v.Path)+"/")
		if mounted && inside {
			at.Path += below
			return at, true
		}
	}
	return at, false
}

// localFiles checks the names that are looked up in a site's directory when the job starts.
func (r *reader) localFiles(at string, local *ivoa.LocalFiles, isTask bool) {
	if local == nil {
		return
	}
	dir, found := DirectoryAtSite(r.Request, local.Site)
	if _, isClosed := r.directories.asUserStore(dir); isClosed {
		r.object(ivoa.MessageNotSupported, "nobody can tell before the job starts whether the store {store} has the files that you upload: add --script-only, or send them with --data", "store", dir.Store)
	}
	if !found || isTask {
		r.wrong(at+"/localFiles/site", errors.New("it must be inside a store directory that is mounted READWRITE, "+
			"and it isn't allowed in a task"))
	}
	for i, name := range local.Names {
		if !filepath.IsLocal(name) || ivoa.CheckStoredPath(path.Clean(name)) != nil {
			r.wrong(fmt.Sprintf("%s/localFiles/names/%d", at, i), errors.New("it must be the relative path of a file inside that directory"))
			return
		}
	}
}
