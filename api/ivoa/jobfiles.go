package ivoa

import (
	"slices"
)

// File is something that a job reads or writes.
type File struct {
	// Data is one of the request's data resources, or a simple one for a location that the executable has.
	Data DataResource
	// Location points to the executable's own member; nil: the file is among the request's data.
	Location *Location
	// Result says that it is the result of a task.
	Result bool
}

// Files lists all that a job reads and writes: first its data in their order, and then what a task or a workflow names
// beside them. Whoever judges, hides or varies a job's locations goes by this list.
func (c *Components) Files() []File {
	files := make([]File, 0, len(c.Data))
	for _, d := range c.Data {
		files = append(files, File{Data: d})
	}
	add := func(location *Location, result bool) {
		d := &SimpleDataResource{Location: *location}
		d.Kind = KindSimpleData
		files = append(files, File{d, location, result})
	}
	switch e := c.Executable.(type) {
	case *Task:
		for i := range e.Results {
			add(&e.Results[i].Location, true)
		}
	case *Workflow:
		if e.URL.IsURL() {
			add(&e.URL, false)
		}
		for i := range e.Attachments {
			add(&e.Attachments[i].Location, false)
		}
		if !slices.ContainsFunc(c.Storage, IsStoredData) { // else they are among the data
			for i := range e.Needs.Data {
				add(&e.Needs.Data[i], false)
			}
		}
	}
	return files
}

// StoredData is the name of the storage, and of the directory in /, in which an engine finds data of the sites' stores.
const StoredData = "stored-data"

// IsStoredData reports whether a storage is that one.
func IsStoredData(s StorageResource) bool { return s.Base().Name() == StoredData }
