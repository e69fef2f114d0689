package request

import (
	"os"

	"starling/cmd/starling/internal/upload"
)

// sendSoftware uploads the files and projects that the requirements name.
func (b *builder) sendSoftware(w Wish) {
	for _, u := range w.Software.Uploads {
		info, err := os.Stat(u.Local)
		if err == nil && !info.IsDir() {
			b.read(b.bring(upload.File(u.Local, u.Name, info.Size()), "").Name(), u.Dir)
			continue
		}
		tree, err := upload.Project(u.Local)
		if err != nil {
			b.wrong("--requirements", err)
			return
		}
		b.describe(tree, u.Local)
		for _, p := range tree.Parcels(u.Name+"/", u.Local) {
			b.read(b.bring(p, "").Name(), u.Dir)
		}
	}
}
