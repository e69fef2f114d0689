package typed

import "testing"

func TestPromise14AListNamesResultsAsTheyAre(t *testing.T) {
	const pack = `starling run --name p$$ --each '*.fits' -- sh -c 'touch {stem}.tar out' >&2; `
	images := map[string]string{"m31.fits": "", "m33.fits": ""}
	const each = ` > list; starling run --name e$$ --each @list -- echo {name} >&2; starling logs e$$`
	typedAt(t, []*site{sandboxed}, []line{
		// A single line follows an array run by run.
		{typed: pack + `echo "session:p$$/{stem}.tar"` + each, files: images, out: exactly("1: m31.fits\n2: m33.fits\n")},
		{typed: pack + `echo session:p$$/out` + each, files: images, out: exactly("1: m31.fits\n2: m33.fits\n")},
		// Only an array has indices.
		{typed: `starling run --name o$$ -- sh -c 'mkdir 1065880128; touch 1065880128/a 1065880128/b' >&2
			echo session:o$$/1065880128` + each, out: exactly("1: 1065880128\n")},
	})
}
