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
