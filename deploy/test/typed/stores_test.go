package typed

import "testing"

// Each line has a directory of its own in the home, since they run at the same time.
func TestLsCpAndRmBehaveAsTheShellsDo(t *testing.T) {
	const awkward = `mkdir -p t/empty t/locked/in && head -c 3000000 /dev/urandom > t/locked/large && : > t/nothing && echo x > 't/50% #1?.csv' &&
		echo y > "t/$(printf 'new\nline\377')" && echo z > t/.hidden && ln -s ../nothing t/empty-link && ln -s /nowhere t/dangling && ln -s locked t/dirlink &&
		chmod 750 t/nothing && touch -d 2001-02-03 t/nothing t/locked/large t/locked/in t/empty t && chmod 555 t/locked && `
	const described = `describe() { (cd $1 && find . -printf '%p %y %m %T@ %l\n' | sort); }; `
	two := map[string]string{"a.csv": "a\n", "b.csv": "b\n", "d/a.csv": "other\n"}
	typedAt(t, []*site{sandboxed}, []line{
		{typed: described + awkward + `starling cp -r t home:tree && starling cp -r t/. home:tree && starling cp -r home:tree home:tree2 && starling cp -r home:tree2 back &&
			diff -r --no-dereference t back && describe t | tail -n +2 > want && describe back | tail -n +2 | diff want - && starling rm -r home:tree home:tree2/; s=$?; chmod -R u+w .; exit $s`,
			out: exactly(""), err: exactly("")},
		{typed: `starling cp a.csv b.csv home:several/ && starling cp -r d/ home:several && starling cp a.csv home:several/.c && starling ls home:several && starling ls -a home:several | wc -l`,
			files: two, out: exactly("a.csv\nb.csv\nd/\n4\n")},
		{typed: `chmod 640 a.csv && touch -d '2001-02-03 04:05 UTC' a.csv && starling cp a.csv home:long/x && starling ls -lh home:long`,
			files: two, out: with("-rw-r-----", "2 B", "2001-02-03 04:05 UTC  x\n")},
		{typed: `starling cp a.csv b.csv home:glob/ && starling cp 'home:glob/*.csv' new/ && cat new/* && starling rm 'home:glob/a*' && starling ls 'home:glob/?.csv' && starling cp home:glob/b.csv -`,
			files: two, out: exactly("a\nb\nhome:glob/b.csv\nb\n")},
		{typed: `starling cp a.csv b.csv home:no-directory`, files: two, status: 1, err: with("is not a directory")},
		{typed: `starling cp d missing a.csv home:partly/; s=$?; starling ls home:partly; exit $s`, files: two, status: 1,
			out: exactly("a.csv\n"), err: with("d: it is a directory; -r", "missing: no such file")},
		{typed: `starling cp a.csv d/a.csv home:twice/; s=$?; starling cp home:twice/a.csv -; exit $s`, files: two, status: 1, out: exactly("a\n"), err: with("just copied")},
		{typed: `mkfifo d/pipe; starling cp -r d home:pipe; s=$?; starling ls home:pipe; exit $s`, files: two, status: 1, out: exactly("a.csv\n"), err: with("d/pipe: ")},
		{typed: `starling cp -r d home:self && starling cp -r home:self home:self/in`, files: two, status: 1, err: with("into itself")},
		{typed: `starling cp -r d home:kept && starling rm home:kept home:kept/; s=$?; starling ls home:kept; exit $s`, files: two, status: 1, out: exactly("a.csv\n"), err: with("is a directory; -r")},
		{typed: `ln -s . d/here && starling cp -r d home:link && starling rm -r home:link/here/ && starling ls home:link`, files: two, out: exactly("a.csv\n")},
		{typed: `starling cp a.csv b.csv home:each/ && id=$(starling run --detach --each 'home:each/*.csv' -- cat {file}) && starling wait $id >/dev/null && starling logs $id`,
			files: two, out: exactly("1: a\n2: b\n")},
		{typed: `starling cp a.csv home:clash/a.csv/ && starling cp -r d/. home:clash`, files: two, status: 1, err: with("which a file can't replace", "was not copied")},
		{typed: `starling cp a.csv home:deep/d/ && starling rm -f 'home:deep/*/a.csv'`, files: two, status: 1, err: with("only the last name")},
		{typed: `starling cp -r d a.csv b.csv home:mv/ && starling mv home:mv/d home:mv/new/e && starling mv 'home:mv/*.csv' home:mv/new/e && starling ls home:mv && starling cp 'home:mv/new/e/*' -`,
			files: two, out: exactly("new/\na\nb\n")},
		{typed: `starling cp -r d a.csv home:mv2/ && starling mv home:mv2/a.csv home:mv2/d/a.csv home:mv2/to/; s=$?; starling cp home:mv2/d/a.csv -; exit $s`,
			files: two, status: 1, out: exactly("other\n"), err: with("just moved")},
		{typed: `starling mv a.csv home:`, files: two, status: 2, err: with("names no home or store")},
		{typed: `starling cp home:a Proposal:a`, status: 2, err: with("names no home or store", "./Proposal:a")},
		{typed: `starling cp a.csv session:fit/`, files: two, status: 2, err: with("read-only")},
		{typed: `starling run -q --name w$$ --workdir . -- cp a.csv a.out && starling cp session:w$$/a.out session:w$$/work/a.out "session:w$$/*.out" - &&
			starling cp session:w$$/b.out -`, files: two, status: 1, out: exactly("a\na\na\n"), err: all(with("b.out: no such file"), without("work/b.out"))},
		{typed: `starling run -q --name p$$ -- sh -c 'echo a >a.out' && starling cp session:p$$/a.out session:p$$/work/a.out -`, out: exactly("a\na\n")},
		{typed: `starling rm -r home:`, status: 1, err: with("can't be removed")},
		{typed: `starling rm -f home:absent && starling rm home:absent`, status: 1, err: once("home:absent: no such file")},
		{typed: `starling rm -f nostore:a`, status: 1, err: with("has no store nostore")},
		{typed: `starling ls home@nowhere:`, status: 1, err: with("is no node")},
		{typed: `starling rm a.csv`, files: two, status: 2, err: with("write home:a.csv")},
		{typed: `starling cp a.csv c.csv`, files: two, status: 2, err: with("both local")},
		{typed: `starling cp a.csv 'home:job/50% a.csv' && starling run -q --data 'home:job/50% a.csv:/in' --output out=home:job/out/ -- sh -c 'cp /in/50* out/copy' &&
			starling cp home:job/out/copy -`, files: two, out: exactly("a\n")},
	})
}

func TestCpShowsOneProgressLineForFilesThatGoTogether(t *testing.T) {
	t.Parallel()
	sandboxed.open(t)
	screen := sandboxed.atTerminal(t, `for f in a b c; do head -c 2097152 /dev/urandom >$f; done; starling cp a b c home:together/; echo "status $?"`)
	screen.await(" of 6.0 MiB")
	screen.await("status 0")
}

func TestEverySubmissionWarnsOfTwoDirectoriesWithOneName(t *testing.T) {
	const prepare = `starling cp a home:one$$/a.ms/ && starling cp a home:two$$/a.ms/ && starling `
	var lines []line
	for _, command := range []string{
		"run", "exec", "run --detach", "run --array 1-2", "run --detach --array 1-2",
		"run --detach --after $(starling run --detach -- true)",
	} {
		lines = append(lines, line{
			typed: prepare + command + ` --data home:one$$/a.ms/ --data home:two$$/a.ms/ -- true`,
			files: map[string]string{"a": "a\n"}, err: once("are both the directory /input/a.ms"),
		})
	}
	typedAt(t, []*site{sandboxed}, lines)
}

func TestLsOfACataloguesScopeSaysWhatToType(t *testing.T) {
	typedAt(t, []*site{sandboxed}, []line{
		{typed: `starling ls sky:`, status: 1, err: with("has no store sky", "starling ls --stores", "starling data sky:NAME")},
		{typed: `starling ls home:nothing$$ session:nothing$$ sky@nowhere:`, status: 1, err: without("starling data")},
	})
}

func TestAPatternInAMissingDirectoryMatchesNothing(t *testing.T) {
	typedAt(t, []*site{sandboxed}, []line{
		{typed: `starling ls -d "home@*:night$$/*.ms"`, status: 1, err: all(with("at any site"), once("night"))},
	})
}
