package ivoa

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestDataAreNamedAsPeopleWriteThem(t *testing.T) {
	for text, want := range map[string]DataResource{
		"testing:obs1/cube one é.fits": &RucioDataResource{Component: Component{Kind: KindRucioData}, Rucio: &Rucio{Scope: "testing", Object: "obs1/cube one é.fits"}},
		" testing:a:b\n":               &RucioDataResource{Component: Component{Kind: KindRucioData}, Rucio: &Rucio{Scope: "testing", Object: "a:b"}},
		"IVO://ska.example/obs?1":      &IvoaDataResource{Component: Component{Kind: KindIvoaData}, Ivoa: &Ivoa{Ivoid: "IVO://ska.example/obs?1"}},
		"ivo://ska.example/obs?1#pos=CIRCLE 180 +1 0.1&BAND=0.2%200.22": &IvoaDataResource{Component: Component{Kind: KindIvoaData}, Ivoa: &Ivoa{Ivoid: "ivo://ska.example/obs?1"}, Cutout: &Cutout{Pos: "CIRCLE 180 +1 0.1", Band: "0.2 0.22"}},
		"ivo://ska.example/obs#2":    &IvoaDataResource{Component: Component{Kind: KindIvoaData}, Ivoa: &Ivoa{Ivoid: "ivo://ska.example/obs#2"}},
		"https://example.org/a.fits": &SimpleDataResource{Component: Component{Kind: KindSimpleData}, Location: ParseLocation("https://example.org/a.fits")},
	} {
		d, err := DataNamed(text)
		require.NoError(t, err, text)
		assert.Equal(t, want, d)
	}
	for _, text := range []string{"", "table.csv", "testing:", ":name", "://x", "https://", "two words:x", "a::"} {
		_, err := DataNamed(text)
		assert.Error(t, err, text)
	}
}

func TestARepeatedParameterOfACutoutIsNotDropped(t *testing.T) {
	read := func(fragment string) (Part, error) {
		d, err := DataNamed("ivo://example.org/cube#" + fragment)
		require.NoError(t, err)
		return d.(*IvoaDataResource).Cutout.Read()
	}
	part, err := read("POL=I&POL=Q&band=1 2&band=1 2")
	require.NoError(t, err)
	assert.Equal(t, Part{Pol: []string{"I", "Q"}, Band: []float64{1, 2}}, part)
	for _, fragment := range []string{"band=1 2&band=3 4", "time=1 2&time=3 4", "pos=CIRCLE 1 2 3&pos=CIRCLE 4 5 6"} {
		_, err := read(fragment)
		assert.Error(t, err, fragment)
	}
}
