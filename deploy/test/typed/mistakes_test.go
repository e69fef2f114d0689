package typed

import "testing"

func TestAnOutputThatIsAFileFailsAtOnce(t *testing.T) {
	files := map[string]string{"map.fits": "first"}
	said := all(with("map.fits is a file", "FAILED"), without("next try", "attempt 2"))
	typedAt(t, processes, []line{
		{typed: `timeout 60 starling run --workdir . --output map.fits -- true`, files: files, status: 1, err: said},
		{typed: `timeout 60 starling run --workdir . --output map.fits/parts -- true`, files: files, status: 1, err: said},
	})
}

func TestAFirstMistakeIsExplained(t *testing.T) {
	files := map[string]string{"map.fits": "first", "obs.ms/flags": "raw"}
	const request = "starling run --print-request "
	typedAt(t, []*site{sandboxed}, []line{
		{typed: request + `--output new.fits -- true`, err: with("new.fits will be a directory")},
		{typed: request + `--data map.fits:/in/map.fits -- true`, files: files, err: with("will be at /in/map.fits/map.fits")},
		{typed: request + `--output new.ms --output v1.2 --output a.fits=home:a.fits --data map.fits:/in -- true`, files: files, err: without("will be")},
		{typed: request + `--data obs.ms:keep -- true`, files: files, err: with("obs.ms:/PATH:rw,keep")},
		{typed: request + `--data obs.ms:rw:/data -- true`, files: files, err: with("obs.ms:/PATH:rw,keep")},
		{typed: request + `--output . -- true`, status: 2, err: all(with("working directory itself"), without("outside"))},
		{typed: `starling run --workdir . --sync --detach -- true`, status: 2, err: with("--detach and --sync can't be used together")},
		{typed: `starling run --data obs.ms -- touch /input/obs.ms/flags`, files: files, status: 1, err: with("add :rw")},
		{typed: `starling run --array 1-2 --data obs.ms -- touch /input/obs.ms/flags`, files: files, status: 1, err: once("add :rw")},
		{typed: `starling run --name m$$ --workdir obs.ms -- touch new; mv obs.ms moved; ! starling sync m$$ && ls`,
			files: files, out: exactly("map.fits\nmoved\n"), err: with("no longer exists")},
	})
}

func TestAnInputBelowAFileFailsAtOnce(t *testing.T) {
	files := map[string]string{"a.fits": "a", "b.fits": "b"}
	said := all(with("a.fits is a file", "FAILED"), without("next try", "attempt 2"))
	typedAt(t, processes, []line{
		{typed: `timeout 60 starling run --data a.fits --data b.fits:/input/a.fits/x -- true`, files: files, status: 1, err: said},
	})
}
