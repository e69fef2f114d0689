package typed

import "testing"

// putHome defines put, which runs a script in a new directory of the home, at $home.
const putHome = `home=starling://bare/home/$$; put() { starling run -q --output /o=$home/ -- sh -c "cd /o; $1"; }; `

func TestEachRunGetsItsOwnInput(t *testing.T) {
	images := map[string]string{"in/a.fits": "A\n", "in/b c.fits.gz": "B\n", "in/.hidden": "", "w/a.w": "1\n", "w/b c.w": "2\n"}
	numbered := map[string]string{"f01.fits": "one\n", "f02.fits": "two\n"}
	sets := map[string]string{"a.ms/T/f": "A\n", "b.ms/T/f": "B\n"}
	typedAt(t, []*site{bare}, []line{
		{typed: `starling run --name e$$ --each in:/sky --data 'w/{stem}.w' -- sh -c 'echo "$0|$1|{index:02}" $(ls /sky) $(cat "$STARLING_FILE" /input/*)' {file} {{name}} && starling logs e$$ | sort`,
			files: images, out: exactly("1: /sky/a.fits|{name}|01 a.fits A 1\n2: /sky/b c.fits.gz|{name}|02 b c.fits.gz B 2\n")},
		{typed: `starling run --name m$$ --each '*.ms' --array 2 -- find /input -type f && starling logs m$$`, files: sets, out: exactly("2: /input/b.ms/T/f\n")},
		{typed: `starling run --name n$$ --array 1-2 --data 'f{index:02}.fits' -- sh -c 'ls /input; cat /input/f{index:02}.fits' && starling logs n$$_2`,
			files: numbered, out: exactly("f02.fits\ntwo\n")},
		{typed: putHome + `put 'echo 1 > f1; echo 3 > f3' && starling run --name h$$ --array 1-3 --data "$home/f{index}" -- cat /input/f{index}; s=$?; starling logs h$$ | sort; exit $s`,
			status: 1, out: exactly("1: 1\n3: 3\n"), err: with("run 2 can't start", "2 of 3 runs completed")},
		{typed: `starling run --name p$$ --array 1 -- echo {index} && starling logs p$$`, out: exactly("1: {index}\n"), err: with("$STARLING_ARRAY_INDEX")},

		{typed: `starling run --each in/*.* -- true`, files: images, status: 2, err: with("in quotes")},
		{typed: `starling run --each *.ms -- true`, files: sets, status: 2, err: with("in quotes")},
		{typed: `starling run --data *.ms -- ls`, files: sets, status: 2, err: with("b.ms would be run as the program")},
		{typed: `chmod +x in/* && starling run --data in/* --cores 1 -- ls`, files: images, status: 2, err: with("in quotes")},
		{typed: `starling run --data *.fits ls`, files: numbered, status: 2, err: with("in quotes")},
		{typed: `starling run --data a.sh b.sh a.sh`, files: map[string]string{"a.sh": "", "b.sh": "#!/bin/sh\nls /input\n"}, out: exactly("a.sh\n")},
		{typed: `starling run --name d$$ --each 'i/**/*.fits' --each 'i/*.*' -- echo {file} && starling logs d$$ | sort`,
			files: map[string]string{"i/a.fits": "", "i/n/b.fits": "", "i/n/m/c.fits": "", "i/d.txt": ""}, out: exactly("1: /input/a.fits\n2: /input/b.fits\n3: /input/c.fits\n4: /input/d.txt\n")},
		{typed: `starling run --name o$$ --each few job.sh && starling logs o$$`,
			files: map[string]string{"job.sh": "#!/bin/sh\n#STARLING --each all\necho $STARLING_FILE\n", "all/a": "", "few/b": ""}, out: exactly("1: /input/b\n")},
		{typed: `ls -d *.ms | iconv -t UTF-16 > l && starling run --name l$$ --each @l -- cat {file}/T/f && starling logs l$$ | sort`, files: sets, out: exactly("1: A\n2: B\n")},
		{typed: `printf 'a.ms\n\nc.ms' > l && starling run --each @l -- true`, files: sets, status: 2, err: with("l:3", "c.ms")},
		{typed: `starling run --each 'in/*.none' -- true`, files: images, status: 2, err: with("no file here matches")},
		{typed: `starling run --each in --array 3 -- true`, files: images, status: 2, err: with("numbered from 1 to 2")},
		{typed: `starling run --each in -- sh -c 'cat {file}'`, files: images, status: 1, err: with(`"b c.fits.gz"`, "$STARLING_FILE")},
		{typed: `starling run --each '*.ms/T/f' --output '/o=starling://bare/home/{name}/' -- true`, files: sets, status: 1, err: with("to one place")},
		{typed: `starling run --array 1-3 --data 'f{index:02}.fits' -- true`, files: numbered, status: 2, err: with("f03.fits")},
		{typed: `starling run --data 'f{index}.fits' -- true`, status: 2, err: with("needs --array")},
	})
}

func TestRunsGetTheirFilesUnderAnyName(t *testing.T) {
	odd := map[string]string{"in/ lead": "1\n", "in/-d": "2\n", "in/50%41": "3\n", `in/b\'"s`: "4\n", "in/é星#?": "5\n", ".hidden": "6\n"}
	spaced := map[string]string{"in/a b": "", "s.sh": `echo "$2"`}
	typedAt(t, []*site{bare}, []line{
		{typed: `starling run --name o$$ --each in --data .hidden -- cat {file} /input/.hidden && starling logs o$$ | grep -v 6 | sort`,
			files: odd, out: exactly("1: 1\n2: 2\n3: 3\n4: 4\n5: 5\n")},
		{typed: `starling cp -r in home:$$ && starling run --name o$$ --each home:$$ --array 1,4 -- cat {file} && starling logs o$$ | sort`, files: odd, out: exactly("1: 1\n4: 4\n")},
		{typed: `touch "$(printf 'caf\351')" && starling run --each 'caf*' -- true`, status: 1, err: with(`"caf\xe9"`, "rename")},
		{typed: `starling run --each in -- sh -ce 'cat {file}'`, files: spaced, status: 1, err: with("$STARLING_FILE")},
		{typed: `starling run --each in -- bash -c -o pipefail -- 'cat {file}'`, files: spaced, status: 1, err: with("$STARLING_FILE")},
		{typed: `starling run --name s$$ --each in -- sh s.sh -c {name} && starling logs s$$`, files: spaced, out: exactly("1: a b\n")},
		{typed: `starling run --array 1 --output "/o=home:$$/{index:02}/" -- touch /o/f && starling ls home:$$`, out: exactly("01/\n")},
		{typed: `starling cp s.sh home:$$.sh && starling run --each home:$$.sh -- true`, files: spaced, status: 1, err: with("is a file")},
	})
}

func TestTheStepAfterAJob(t *testing.T) {
	const two = `starling run -q --name a$$ --array 1-2 -- sh -c 'mkdir d; echo $STARLING_ARRAY_INDEX | tee x > d/y' && `
	typedAt(t, []*site{bare}, []line{
		{typed: two + `starling run --data session:a$$/d --data session:a$$/2/x:/one -- sh -c 'cd /input/a*; find . -type f | sort; cat /one/a*/*/x'`,
			out: exactly("./1/d/y\n./2/d/y\n2\n")},
		{typed: two + `starling run --name b$$ --array 1-2 --data "session:a$$/{index}" -- sh -c 'cat /input/*/*/x' && starling logs b$$ | sort`, out: exactly("1: 1\n2: 2\n")},
		{typed: `starling run --detach --name c$$ --each in --output out -- cp {file} out/{stem}.x >id &&
			starling run --name d$$ --each "session:c$$/out/{stem}.x" -- echo {name} {file} && starling logs d$$`,
			files: map[string]string{"in/a [1]%.fits": ""}, out: exactly("1: a [1]%.fits /input/a [1]%.x\n")},
		{typed: two + `starling run --data session:a$$/none -- true`, status: 1, err: with(`has no result "none"`)},
		{typed: `id=$(starling run --detach -- sh -c 'echo 1 > a.txt; echo 2 > b.txt; touch c') &&
			starling run --name s$$ --each "session:$id/*.txt" -- cat {file} && starling logs s$$ | sort`, out: exactly("1: 1\n2: 2\n")},
		{typed: `id=$(starling run --detach -- sh -c 'sleep 1; echo late > f') && starling exec --data session:$id -- sh -c 'cat /input/*/f; exit 4'`,
			status: 4, out: exactly("late\n"), err: exactly("")},
		{typed: `starling run --data session:nothing -- true`, status: 2, err: with("--data", `"nothing"`)},

		// One that waits is a job like any other.
		{typed: `id=$(starling run --detach -- false) && starling run --detach --name j$$ --after-any $id -- sh -c 'echo said; echo kept > f; exit 3' > id
			starling logs -f j$$; starling wait -o json j$$ | grep -c '"exitCode": *3'; starling files j$$ --get f && cat f && starling jobs j$$ | grep -c 'series\|site'`,
			out: exactly("said\n1\nkept\n1\n"), err: without("_INDEX")},
		{typed: `id=$(starling run --detach -- sleep 60) && starling run --detach --name w$$ --after $id -- echo never > id && starling cancel $id > id && starling watch --tail w$$`,
			status: 1, out: exactly(""), err: with("FAILED before it started")},
	})
}

func TestRerun(t *testing.T) {
	script := map[string]string{"s.sh": "exit 1\n"}
	typedAt(t, []*site{bare}, []line{
		{typed: `starling run --name r$$ --data s.sh --output out -- sh s.sh; echo 'cat /input/s.sh > out/f; echo mended' > s.sh; starling rerun r$$ --failed --download got && wc -l < got/work/out/f`,
			files: script, out: exactly("mended\n1\n"), err: with("uploaded again: s.sh")},
		{typed: `starling run --name g$$ -- cat s.sh && rm s.sh && starling rerun g$$ && XDG_STATE_HOME=$PWD starling rerun g$$`,
			files: script, out: exactly("exit 1\nexit 1\nexit 1\n"), err: with("no longer here", "as they were then")},
		{typed: `starling run --detach --name a$$ --array 1 -- sh s.sh >id && starling run --detach --name b$$ --data session:a$$ -- sh -c 'cat /input/*/1/work/f' >id &&
			starling cancel a$$ >id && ! starling wait b$$ >id && echo 'echo 5 > f' > s.sh && starling rerun a$$ --failed --detach >id && starling rerun b$$`,
			files: map[string]string{"s.sh": "sleep 60\n"}, out: exactly("5\n")},
		{typed: `a=$(starling run --detach --name d$$ -- false); starling wait $a; starling run --after $a -- true 2>&1 | grep "rerun $a"`, out: with("tries again")},
		{typed: `starling run --name c$$ -- true && starling rerun c$$ --failed`, status: 1, err: with("nothing of it has failed")},
		{typed: `id=$(starling run --detach -- sleep 60); starling rerun $id; s=$?; starling cancel $id; exit $s`, status: 1, err: with("wait until it has ended")},
	})
}

func TestEachWarnsOfTheFilesOfAMeasurementSet(t *testing.T) {
	set := map[string]string{"x.ms/table.dat": "1\n", "x.ms/table.f0": "2\n", "x2.ms/table.dat": "3\n"}
	const advised = ` --detach -- echo {name} 2> said >&2; grep -q 'Measurement Set' said &&
		id=$(eval "$(grep '^  starling run' said)") && starling wait $id >&2 && starling logs $id`
	typedAt(t, []*site{sandboxed}, []line{
		{typed: `starling cp -r x.ms x2.ms home:m$$/; starling run --each home:m$$/x.ms` + advised, files: set, out: all(once("x.ms"), without("table", "x2"))},
		{typed: `starling run --each x.ms/:/sky` + advised, files: set, out: all(once("x.ms"), without("table", "x2"))},
		{typed: `starling run --each '*.ms' --each 'x.ms/*' -- echo {name}`, files: set, err: without("Measurement Set")},
	})
}
