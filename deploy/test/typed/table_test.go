package typed

import "testing"

func TestAnArrayHasARunForEachRow(t *testing.T) {
	const run, logs = `starling run -q --name r$$ --table t.csv `, ` && starling logs r$$`
	table := func(text string) map[string]string { return map[string]string{"t.csv": text, "m31.txt": "M\n"} }
	targets := table("name,ra,dec\nNGC 1068,040.6700,-00:00:48\n\"a,$(b) {ra}\",1e3,\n")
	plain := table("\ufeffname;RA (deg)\r\n\r\nm31;10,68\r\n")
	typedAt(t, []*site{sandboxed}, []line{
		{typed: run + `-- printf '%s|' {name} {ra} {dec}` + logs, files: targets, out: exactly("1: NGC 1068|040.6700|-00:00:48|\n2: a,$(b) {ra}|1e3||\n")},
		{typed: run + `-- sh -c 'echo "$1"' sh {name}` + logs, files: targets, out: exactly("1: NGC 1068\n2: a,$(b) {ra}\n")},
		{typed: run + `-- sh -c 'echo {ra} {{print}}'` + logs, files: targets, out: exactly("1: 040.6700 {print}\n2: 1e3 {print}\n")},
		{typed: run + `-- sh -c 'echo {name}'`, files: targets, status: 1, err: with("misread", "NGC 1068", `"$1"`)},
		{typed: run + `--env DEC={Dec} -- true`, files: targets, status: 1, err: with("{Dec}", "name, ra, dec")},
		{typed: run + `-- echo {Dec}`, files: targets, status: 1, err: with("{Dec}", "name, ra, dec")},
		{typed: run + `--array 2 -- echo {index} {ra}` + logs, files: targets, out: exactly("2: 2 1e3\n")},
		{typed: run + `--data {name}.txt --output out=home:r$$/{name}/ -- sh -c 'echo {RA_deg} | cat - /input/{name}.txt > out/x' &&
			starling run -q --name f$$ --after-each r$$ --data home:r$$/{name}/x -- sh -c 'echo {name} $(cat /input/x)' && starling logs f$$`, files: plain, out: exactly("1: m31 10,68 M\n")},
		{typed: run + `-- echo {ra} && starling rerun -q r$$` + logs, files: targets, out: exactly("1: 040.6700\n2: 1e3\n")},
		{typed: run + `-- echo {name} '{RA (deg)}'`, files: plain, status: 2, err: with("write {RA_deg}")},
		{typed: thenAsAdvised(`starling run -q --name r$$ --each t.csv -- echo {name} {ra}`) + logs, files: table("name,ra\nm31,10\n"), out: exactly("1: m31 10\n")},
		{typed: run + `-- echo {a}`, files: table("a,b\n1,2\n3,4,5\n"), status: 2, err: with("line 3")},
		{typed: run + `--workdir home:t/{files} -- true`, files: table("files\nx\n"), status: 2, err: with("--workdir can't contain placeholders")},
		{typed: run + `--workdir home:t/{ra} -- true`, files: targets, status: 2, err: with("--workdir can't contain placeholders")},
		{typed: run + `--values 1,2 -- echo {ra}`, files: targets, status: 2, err: with("--values")},
	})
}
