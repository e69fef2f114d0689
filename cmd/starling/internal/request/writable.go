package request

import (
	"path"
	"strings"
)

// CutWritable takes :rw off the inputs that have it, and notes where those are mounted.
func (w *Wish) CutWritable() {
	for i := range w.Each {
		w.cutWritable(&w.Each[i])
	}
	for i := range w.Data {
		w.cutWritable(&w.Data[i])
	}
}

func (w *Wish) cutWritable(typed *string) {
	input, found := strings.CutSuffix(*typed, ":rw")
	if !found || exists(*typed) {
		return
	}
	_, at := splitMount(input)
	if exists(input) {
		at = defaultInput
	}
	*typed, w.Writable = input, append(w.Writable, path.Clean(at))
}
