package typed

import "testing"

func TestPromise25ALinkNeverReplacesTheFileThatItLeadsTo(t *testing.T) {
	const linked = `d=home:link$$; ln -s ../raw/cube work/ && starling cp -r raw work $d/ && `
	const atHome, here = `; s=$?; starling cp $d/raw/cube -; exit $s`, `; s=$?; cat raw/cube; exit $s`
	const linkInput = `--data raw/cube -- ln -sf /input/cube `
	cube := map[string]string{"raw/cube": "planes\n", "work/plot": ""}
	var lines []line
	for _, typed := range []string{
		`starling mv "$d/work/*" $d/raw/` + atHome,
		`starling cp -r $d/work/. $d/raw` + atHome,
		`starling cp -r work/. $d/raw` + atHome,
		`starling cp -r $d/work/. raw` + here,
		`starling run --data $d/raw/cube --output out=$d/raw/ -- ln -s /input/cube out/ >&2` + atHome,
		`starling run --output /raw --download . ` + linkInput + `/raw/cube` + here,
		`starling run --workdir raw --sync ` + linkInput + `cube` + here,
		`starling run --name s$$ --workdir raw ` + linkInput + `cube && starling sync s$$` + here,
	} {
		lines = append(lines, line{typed: linked + typed, files: cube,
			status: 1, out: exactly("planes\n"), err: with("a link replaces a file only if")})
	}
	const renamed = `mv raw/cube raw/new && ln -s new raw/cube && `
	typedAt(t, []*site{sandboxed}, append(lines, []line{
		{typed: linked + renamed + `starling cp -r raw $d/ && starling ls -l $d/raw`,
			files: cube, out: with("cube -> new")},
		{typed: linked + `cp -r raw old && ` + renamed + `starling cp -r raw $d/v2/ &&
			starling cp -r $d/v2/raw/. old && readlink old/cube`,
			files: cube, out: exactly("new\n")},
		{typed: `starling run --name s$$ --workdir . -- sh -c '` + renamed + `true' &&
			starling sync s$$ && readlink raw/cube`, files: cube, out: exactly("new\n")},
		{typed: `starling run --name s$$ --workdir raw ` + linkInput + `cube && mv raw/cube . &&
			starling sync s$$ && readlink raw/cube`,
			files: cube, out: exactly("/input/cube\n")},
		// What the link leads to is large, and so is sent apart.
		{typed: linked + renamed + `truncate -s 2M raw/new && starling cp -r raw $d/ && starling ls -l $d/raw`,
			files: cube, out: with("cube -> new")},
		{typed: linked + `starling run --output out=$d/raw/ -- sh -c 'truncate -s 17M out/new; ln -s new out/cube' &&
			starling ls -l $d/raw`, files: cube, out: with("cube -> new")},
		{typed: `d=home:links$$; touch $(seq 70); starling cp $(seq 70) $d/ && starling run --output out=$d/ -- sh -c '
			cd out; truncate -s 17M m; mkdir z; for i in $(seq 70); do touch z/$i; ln -s z/$i $i; done' && starling ls -l $d`,
			out: with("70 -> z/70")},
		// A directory doesn't go through a link of its name either.
		{typed: `d=home:link$$; ln -s ../raw work/ && starling cp -r raw work $d/ &&
			echo mine > raw/cube && starling cp -r raw $d/work/` + atHome,
			files: cube, status: 1, out: exactly("planes\n"), err: with("is a link")},
	}...))
}

func TestPromise25ADirectoryIsNotCopiedOntoItsOwnFiles(t *testing.T) {
	const prepare = `d=home:own$$; ln -s a/a inner; starling cp -r . $d/; `
	const show = `; s=$?; starling cp $d/a/x $d/a/a/x -; exit $s`
	files := map[string]string{"a/x": "outer\n", "a/a/x": "inner\n"}
	typedAt(t, []*site{sandboxed}, []line{
		{typed: prepare + `starling cp -r $d/a/. $d/inner` + show,
			files: files, status: 1, out: exactly("outer\ninner\n"), err: with("into itself")},
		{typed: prepare + `starling cp -r $d/a/. $d` + show,
			files: files, status: 1, out: exactly("outer\ninner\n"), err: with("into itself")},
		{typed: prepare + `starling cp -r $d/a/a/. $d/a` + show, files: files, out: exactly("inner\ninner\n")},
	})
}
