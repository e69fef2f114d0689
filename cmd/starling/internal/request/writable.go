package request

import (
	"path"
	"strings"
)

// CutWritable takes :rw or :rw,keep off the inputs that have it, and notes where those are mounted.
func (w *Wish) CutWritable() {
	for i := range w.Each {
		w.cutWritable(&w.Each[i])
	}
	for i := range w.Data {
		w.cutWritable(&w.Data[i])
	}
}

func (w *Wish) cutWritable(typed *string) {
	input, keep := strings.CutSuffix(*typed, ",keep")
	input, found := strings.CutSuffix(input, ":rw")
	if !found || exists(*typed) {
		return
	}
	_, at := splitMount(input)
	if exists(input) {
		at = defaultInput
	}
	*typed, w.Writable = input, append(w.Writable, path.Clean(at))
	if keep {
		w.Kept = append(w.Kept, path.Clean(at))
	}
}
