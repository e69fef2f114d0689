package typed

import "testing"

func TestRunShowsWhatAProgramPrints(t *testing.T) {
	typedAt(t, processes, []line{
		{typed: `starling run -- echo hello`, out: exactly("hello\n"), err: with("accepted", "COMPLETED")},
		{typed: `starling run -- sh -c 'echo hello; sleep 2.5; echo 5 >n' 2>&1 | grep -vc '^hello$'`, out: exactly("4\n")},
		{typed: `starling run -- sh -c 'echo out; exit 3'`, status: 1, out: exactly("out\n"), err: with("FAILED")},
		{typed: `starling run -- sh -c 'echo problem >&2; sleep 0.1; printf more >&2'`, out: exactly(""), err: with("\nproblem\n", "more\n", "\nCOMPLETED")},
		{typed: `starling run -q -- echo hello`, out: exactly(""), err: with("COMPLETED")},
		{typed: `starling run --cores 5000 -- true`, status: 1, out: exactly(""), err: with("NO: ", "5000 needed")},
		{typed: `starling run`, status: 2, out: exactly(""), err: with("nothing to run")},
	})
}

func TestRunOffersAndPicks(t *testing.T) {
	typedAt(t, []*site{bare}, []line{
		{typed: `starling run --verbose --cores 1:4 -- true`, out: exactly(""), err: with("#  SITE", "\n1  ", "\n2  ", "\naccepted ")},
		{typed: `starling run --pick 2 --cores 1:4 -- true`, err: with("2 offers, good until", "\naccepted ")},
		{typed: `starling run --pick 9 -- true`, status: 1, err: with("there is no offer 9", "rejected")},
		{typed: `id=$(starling run --detach -- sh -c 'echo here') && starling watch $id 2>&1 && starling logs $id`, out: with("COMPLETED", "\nhere\n"), err: exactly("")},
		{typed: `starling run --print-request -o json -- true`, out: with(`"command": [`), err: exactly("")},
		{typed: `starling run --print-request -- true`, out: with("command:"), err: exactly("")},
		{typed: `starling run --notebook https://example.org/fit.ipynb --print-request --cores 3`, out: with("fit.ipynb", "min: 3"), err: exactly("")},
	})
}

func TestRunInAnImage(t *testing.T) {
	typedAt(t, []*site{docker}, []line{
		{typed: `starling run --image "$IMAGE" -- echo hello`, out: exactly("hello\n"), err: with("COMPLETED")},
	})
}

func TestNothingIsSimulatedUnasked(t *testing.T) {
	typedAt(t, []*site{bare}, []line{
		{typed: `starling run --image debian:stable-slim -- true`, status: 1, out: exactly(""), err: with("NO: ", "bare has no executor that runs")},
		{typed: `starling exec --image debian:stable-slim -- true`, status: 125, out: exactly(""), err: with("NO: ")},
	})
}

func TestASimulationIsMarkedWhereverItIsShown(t *testing.T) {
	typedAt(t, []*site{simulating}, []line{
		{typed: `starling run --image debian:stable-slim -- 0 0`, out: exactly(""), err: with("only a simulation", "COMPLETED at simulating (simulated)")},
		{typed: `starling wait $(starling run --detach --image debian:stable-slim -- 0 0)`, out: with("is COMPLETED (simulated)\n"), err: exactly("")},
		{typed: `starling exec --image debian:stable-slim -- 0 0`, out: exactly(""), err: with("only a simulation")},
	})
}

func TestAScriptCarriesItsOptions(t *testing.T) {
	job := "#!/bin/sh\n# What it needs:\n#STARLING --cores 2 --for 20m --name 'my job'\n\n#STARLING --env GREETING=hello\necho \"$GREETING $1\"\n#STARLING --bogus\n"
	typedAt(t, processes, []line{
		{typed: `starling run job.sh you`, files: map[string]string{"job.sh": job}, out: exactly("hello you\n"), err: with("COMPLETED")},
		{typed: `starling exec -f job.sh`, files: map[string]string{"job.sh": job}, out: exactly("hello \n"), err: exactly("")},
		{typed: `starling run --for 30m --print-request job.sh`, files: map[string]string{"job.sh": job}, out: with("PT30M", "my job", "min: 2")},
		{typed: `starling run job.sh`, files: map[string]string{"job.sh": "#!/bin/sh\n\n#STARLING --coers 2\n"}, status: 2, out: exactly(""), err: with("job.sh:3: unknown flag: --coers")},
		{typed: `starling run --print-request job.sh`, files: map[string]string{"job.sh": "#!/bin/bash -l\n#SBATCH --time=90 --mem 4000 -c4\n#SBATCH --partition=main\n"},
			out: with("PT1H30M", "min: 4"), err: with("job.sh: these #SBATCH options have no effect here: --partition=main")},
		{typed: `starling run --print-request job.sh`, files: map[string]string{"job.sh": "#!/bin/bash\n#SBATCH --gres=gpu:a100:2\n"}, out: with("min: 2", "model: a100")},
	})
}

func TestATimeOfSlurmsMeansWhatItMeansThere(t *testing.T) {
	var lines []line
	for text, want := range map[string]string{
		"90": "PT1H30M", "30:00": "PT30M", "1:30:00": "PT1H30M", "1-12": "P1DT12H", "1-2:03": "P1DT2H3M", "1-2:03:04": "P1DT2H4M",
	} {
		lines = append(lines, line{typed: `starling run --print-request job.sh`, files: map[string]string{"job.sh": "#!/bin/bash\n#SBATCH --time=" + text + "\n"},
			out: with("duration: " + want + "\n")})
	}
	typedAt(t, []*site{bare}, append(lines,
		line{typed: `starling run job.sh`, files: map[string]string{"job.sh": "#!/bin/bash\n#SBATCH -c 2 -t soon\n"}, status: 2, err: with(`job.sh:2: -t: "soon" is not a duration`)},
		line{typed: `starling run job.sh`, files: map[string]string{"job.sh": "#!/bin/bash\n\n#STARLING --for 1:30\n"}, status: 2, err: with("job.sh:3: --for: 1:30 could be hours or minutes")},
		line{typed: `starling run --for 1:40 job.sh`, files: map[string]string{"job.sh": "#!/bin/bash\n#STARLING --for 1:30\n"}, status: 2, err: with("starling: --for: 1:40 could be")},
	))
}

func TestAScriptIsRunHoweverItWasSaved(t *testing.T) {
	marked := map[string]string{"job.sh": "\ufeff#!/bin/sh\n#STARLING --cores 2\necho \"hello $1\"\n"}
	plain := map[string]string{"plain.sh": "echo hello\n"}
	typedAt(t, processes, []line{
		{typed: `starling run job.sh you`, files: marked, out: exactly("hello you\n"), err: with("COMPLETED")},
		{typed: `starling exec --workdir . job.sh you`, files: marked, out: exactly("hello you\n"), err: exactly("")},
		{typed: `chmod +x job.sh; starling exec -- ./job.sh you`, files: marked, out: exactly("hello you\n"), err: exactly("")},
		{typed: `starling run plain.sh`, files: plain, status: 2, out: exactly(""), err: with("plain.sh has no #! line", "write bash plain.sh")},
		{typed: `starling run bash plain.sh`, files: plain, out: exactly("hello\n")},
	})
}

func TestTheSchemeOfANodesURL(t *testing.T) {
	typedAt(t, []*site{bare}, []line{
		{typed: `starling --node "https${STARLING_NODE#http}" sessions`, status: 1, err: with("doesn't speak TLS: use http:// in its URL")},
	})
}

func TestATypedVariableOverridesTheScripts(t *testing.T) {
	files := map[string]string{"job.sh": "#!/bin/sh\n#STARLING --env A=script --env B=script\necho $A $B\n"}
	typedAt(t, []*site{bare}, []line{{typed: `starling run --env A=typed job.sh`, files: files, out: exactly("typed script\n")}})
}

func TestAnEmptyDependencyIsWarnedOf(t *testing.T) {
	typedAt(t, []*site{bare}, []line{{typed: `starling run --print-request --after "" -- true`, err: once("--after is empty")}})
}

func TestAnInvalidCostLimitIsNotTakenForNone(t *testing.T) {
	files := map[string]string{"Snakefile": ""}
	typedAt(t, []*site{bare}, []line{
		{typed: `starling run --print-request --max-cost 0 -f Snakefile`, files: files, status: 2, err: with("not a valid cost")},
		{typed: `starling run --print-request --max-cost nan -- true`, status: 2, err: with("not a valid cost")},
	})
}

func TestAnOutputWithAnUnknownDestinationIsWarnedOf(t *testing.T) {
	typedAt(t, []*site{bare}, []line{
		{typed: `starling run --print-request --output /a=scratch:res/ --output /b=home:res/ -- true`, err: once("STORE@SITE:PATH")},
	})
}
