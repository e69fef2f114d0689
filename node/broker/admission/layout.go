package admission

import (
	"strings"

	"starling/api/ivoa"
	"starling/node/store"
	"starling/scheduling"
)

// tellResultDirectories says that the runs of an array of tasks don't send their results to the very locations in the request.
func tellResultDirectories(s *store.Session, request *ivoa.ExecutionRequest, now scheduling.Instant) {
	task, is := request.Executable.(*ivoa.Task)
	if !is || s.Array.Indices == "" && !s.Array.Unlisted {
		return
	}
	var directories []string
	for _, result := range task.Results {
		if !Wanted(request).Varies(result.Location.Unredacted()) {
			directories = append(directories, strings.TrimSuffix(result.Location.String(), "/")+"/INDEX/")
		}
	}
	if len(directories) > 0 {
		store.Tell(s, now, ivoa.LevelWarn, "each run sends its results to a subdirectory of its own: {directories}", "directories", firstOf(directories))
	}
}
