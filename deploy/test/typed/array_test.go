package typed

import "testing"

func TestManyRunsAtOnce(t *testing.T) {
	typedAt(t, []*site{bare}, []line{
		{typed: `starling run --name f$$ --array 1-5%2 --output /output --download out -- sh -c 'echo $STARLING_ARRAY_INDEX | tee output/x' &&
			cat out/1/output/x out/5/output/x && starling logs f$$_3 && starling logs f$$ | sort && starling files f$$ --download all && ls all &&
			starling jobs | grep -c " f$$ " && starling jobs --part-of f$$ | grep -c f$$_ && starling run --after f$$ -- echo then`,
			out: exactly("1\n5\n" + "3\n" + "1: 1\n2: 2\n3: 3\n4: 4\n5: 5\n" + "1\n2\n3\n4\n5\n" + "1\n5\n" + "then\n"),
			err: with("5 runs", "COMPLETED: 5 of 5 runs completed")},
		{typed: `starling run --array 1-3 -- sh -c 'exit $((STARLING_ARRAY_INDEX - 1))'`, status: 1, err: with("FAILED: 1 of 3 runs completed, 2 failed", "run 3 has FAILED")},
		{typed: `starling run --name own --array 1-2 -- sh own.sh && starling logs own | sort`, files: map[string]string{"own.sh": "echo owns $STARLING_ARRAY_INDEX"}, out: exactly("1: owns 1\n2: owns 2\n")},
		{typed: `id=$(starling run --detach --array 1-3 -- true) && starling wait $id`, out: with("COMPLETED")},
		{typed: `id=$(starling run --detach --array 1-300 -- sleep 60) && starling cancel $id`, out: with("CANCELLED")},
		{typed: `starling run --array 3-1 -- true`, status: 2, err: with("--array", "ends before it begins")},
		{typed: `starling run --array 1-3 --cores 5000 -- true`, status: 1, err: with("NO: ", "5000 needed")},
		{typed: `first=$(starling run --detach -- sleep 600) && next=$(starling run --detach --after $first -- true)
			starling jobs --all-users --all-pages | grep "^$(echo $next | cut -c1-13)"; starling cancel $next $first > ids`, out: with("dependency")},
		{typed: `starling run --after nothing -- true`, status: 2, err: with("--after", `"nothing"`)},
		{typed: `starling offers -f many.yaml; starling run -f many.yaml`, files: map[string]string{"many.yaml": `
executable: {kind: process, command: [sh, -c, "echo run $STARLING_ARRAY_INDEX"]}
schedule: {timing: {kind: array, indices: "1-2"}}
`}, err: with("POST /direct", "COMPLETED: 2 of 2 runs completed")},
	})
}

func TestATableWithAnArraySaysHowToGetItsRuns(t *testing.T) {
	typedAt(t, []*site{sandboxed}, []line{
		{typed: `starling run -q --name fit$$ --array 1-2 -- true; starling jobs --name fit$$ -o csv 2> said | wc -l
			grep -q 'has no cost' said && $(grep -o 'starling jobs .* -o csv' said) | wc -l`, out: exactly("2\n3\n")},
		{typed: `starling run -q --name one$$ -- true; starling jobs --name one$$ -o csv`, err: without("array")},
	})
}
