package typed

import "testing"

// A named pipe leaves a copy unfinished, as an interruption does.
func TestARepeatedCpResumesOnlyAnUnfinishedCopy(t *testing.T) {
	table := map[string]string{"obs.ms/a": ""}
	const unfinished = `d=home:resume$$; starling cp -r obs.ms $d/whole;
		starling run -q --workdir $d -- mkfifo whole/b; mkfifo obs.ms/b; `
	const mend = ` 2>&1; rm obs.ms/b; touch obs.ms/b;
		starling run -q --workdir $d -- sh -c 'rm whole/b; touch whole/b'; `
	var lines []line
	for cp, list := range map[string]string{
		`starling cp -r obs.ms $d/copy`:   `starling ls $d/copy`,
		`starling cp -r $d/whole $d/copy`: `starling ls $d/copy`,
		`starling cp -r $d/whole copy`:    `ls -p copy`,
	} {
		again := cp + ` && ` + list
		typed := unfinished + `! ` + cp + ` >/dev/null` + mend + again + ` && ` + again + ` | grep -c /`
		lines = append(lines, line{typed: typed,
			files: table, out: exactly("a\nb\n1\n"), err: once("resuming the unfinished copy")})
	}
	typedAt(t, []*site{sandboxed}, append(lines, line{
		typed: `for n in 1 2; do starling cp -r obs.ms home:nest$$/obs.ms; done; starling ls home:nest$$/obs.ms`,
		files: table, out: exactly("a\nobs.ms/\n"), err: with("write the source as obs.ms/."),
	}))
}

func TestPromise25CpDoesNotResumeOntoAnotherDirectoryOfThatName(t *testing.T) {
	const unfinished = `d=home:other$$; mkfifo obs.ms/b; ! starling cp -r obs.ms $d/cal 2>/dev/null; rm obs.ms/b;
		starling rm -r $d/cal; `
	const again = `; starling cp -r obs.ms $d/cal; s=$?; starling cp "$d/cal/*" -; exit $s`
	files := map[string]string{"obs.ms/a": "table\n", "a": "precious\n", "z": "precious\n"}
	var lines []line
	for _, name := range []string{"a", "z"} {
		lines = append(lines, line{typed: unfinished + `starling cp ` + name + ` $d/cal/` + again,
			files: files, status: 1, out: exactly("precious\n"), err: with("write the source as obs.ms/.")})
	}
	typedAt(t, []*site{sandboxed}, lines)
}

func TestCpKeepsFilesWithNAndU(t *testing.T) {
	files := map[string]string{
		"from/old": "1\n", "from/new": "2\n", "from/only": "3\n", "to/old": "4\n", "to/new": "5\n",
	}
	const prepare = `d=home:keep$$; touch -d 2001-01-01 from/old to/new; starling cp -r from to $d/; `
	var lines []line
	for flag, want := range map[string]line{
		"-n": {out: exactly("5\n4\n3\n"), err: with("kept 2 files")},
		"-u": {out: exactly("2\n4\n3\n"), err: with("kept 1 file")},
	} {
		for _, rest := range []string{
			` -r from/. $d/to; starling cp "$d/to/*" -`, ` from/* $d/to; starling cp "$d/to/*" -`,
			` -r $d/from/. $d/to; starling cp "$d/to/*" -`, ` "$d/from/*" to; cat to/*`,
		} {
			want.typed, want.files = prepare+`starling cp `+flag+rest, files
			lines = append(lines, want)
		}
	}
	typedAt(t, []*site{sandboxed}, lines)
}

func TestMistypedNamesCostNoFile(t *testing.T) {
	images := map[string]string{"im[1].fits": "", "im1.fits": ""}
	const gone = `d=home:im$$; starling cp im* $d/ && starling rm "$d/im[1].fits" && `
	typedAt(t, []*site{sandboxed}, []line{
		{typed: gone + `starling rm "$d/im[1].fits"; s=$?; starling ls $d; exit $s`,
			files: images, status: 1, out: exactly("im1.fits\n"), err: with("if you mean im1.fits")},
		{typed: gone + `starling mv "$d/im[1].fits" $d/x; s=$?; starling ls $d; exit $s`,
			files: images, status: 1, out: exactly("im1.fits\n")},
		{typed: gone + `starling rm -f "$d/im[1].fits" && starling ls $d`, files: images, out: exactly("im1.fits\n")},
		{typed: gone + `starling rm "$d/im[12].fits" && starling ls $d`, files: images, out: exactly("")},
		{typed: `starling cp home:x home@b`, status: 2, err: with("write home@b:, or ./home@b")},
		{typed: `starling cp -r . home:ignored$$/`,
			files: map[string]string{".starlingignore": "*.key\n"}, err: with("cp doesn't read ./.starlingignore")},
	})
}
