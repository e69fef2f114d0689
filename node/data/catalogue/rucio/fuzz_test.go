package rucio

import (
	"io/fs"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
	"starling/node/data/catalogue"
)

// Whatever Rucio answers, executors get paths and URLs that they can use, or none.
func FuzzFiles(f *testing.F) {
	f.Add(`{"scope":"testing","name":"obs1/cube.fits","bytes":1048576,"md5":null,"adler32":"5f3a1c20","pfns":{"davs://x.example.org:1094/ska/testing/3a/91/cube.fits":{"rse":"RAL","type":"DISK","domain":"wan","priority":1,"client_extract":false}},"states":{"RAL":"AVAILABLE"}}` + "\n")
	f.Add(`{"scope":"s","name":"../x","pfns":{"file:///etc/passwd":{"rse":"\u001b[31m"},"https://a:b@c/":{},"https://c/%zz":{"rse":"A","priority":-1}}}` + "\n{}\n")
	f.Add(`{"scope":"s","name":"a b","adler32":"0","md5":"xyz","bytes":-1,"pfns":{"dav://h/ü?x=1#y":{"rse":"A","type":"TAPE"}}}` + "\n" + `{"scope":`)
	c := New(Options{Schemes: []string{"https", "http"}})
	f.Fuzz(func(t *testing.T, answer string) {
		var files []file
		err := eachLine(strings.NewReader(answer), distinct(func(f file) error {
			files = append(files, f)
			return nil
		}))
		if err != nil {
			return
		}
		assert.LessOrEqual(t, len(files), catalogue.MostFiles)
		for _, file := range files {
			told, err := c.found(file, did{Scope: "s", Name: "o"})
			if err != nil {
				continue
			}
			assert.True(t, told.Name == "" || fs.ValidPath(told.Name), "%q", told.Name)
			assert.GreaterOrEqual(t, told.Size, int64(0))
			elements := map[string]bool{}
			for _, at := range told.Copies {
				assert.False(t, elements[at.Element], "one copy at each")
				elements[at.Element] = true
				if at.Location == "" {
					continue
				}
				u, err := url.Parse(at.Location)
				require.NoError(t, err)
				assert.Contains(t, []string{"https", "http"}, u.Scheme)
				assert.NotEmpty(t, u.Host)
			}
			for _, sum := range told.Checksums {
				again, err := ivoa.NewChecksum(sum.Type, sum.Value)
				require.NoError(t, err)
				assert.Equal(t, sum, again)
			}
		}
	})
}
