package datalink

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/federation/outbound"
	"starling/node/data/catalogue"
	"starling/node/data/catalogue/linktest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func nobody(context.Context, string) (identity.Secret, error) { return identity.Secret{}, nil }

// serve starts an archive and a catalogue that resolves identifiers with it.
func serve(t *testing.T, archive http.Handler) (*Catalogue, string) {
	t.Helper()
	server := httptest.NewServer(archive)
	t.Cleanup(server.Close)
	client := outbound.New(outbound.Options{AllowPrivate: true, Redirects: 3})
	t.Cleanup(client.CloseIdleConnections)
	return New(Options{HTTP: client, Links: server.URL + "/links"}), server.URL
}

// fetch gets a file as an executor does.
func fetch(t *testing.T, c *Catalogue, location string) []byte {
	t.Helper()
	resp, err := c.HTTP.Get(location)
	require.NoError(t, err)
	defer resp.Body.Close()
	require.Equal(t, http.StatusOK, resp.StatusCode, location)
	body, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	return body
}

func TestEveryWayLeadsToTheFile(t *testing.T) {
	c, url := serve(t, linktest.New())
	links := url + "/links?ID=" + escape(linktest.Identifier)
	size := int32(7)
	file := strings.Replace(url+"/files/ID", "ID", "ivo:%2F%2Farchive.example%2Fsky%3F%C3%A9quateur%2F21%20cm.fits", 1)
	for name, row := range map[string]*ivoa.Ivoa{
		"an identifier":        {Ivoid: linktest.Identifier},
		"a publisher's":        {ObsCore: &ivoa.ObsCore{ObsPublisherDID: linktest.Identifier}},
		"a row of ObsCore":     {ObsCore: &ivoa.ObsCore{AccessURL: links, AccessFormat: "application/x-votable+xml;content=datalink"}},
		"the file in ObsCore":  {ObsCore: &ivoa.ObsCore{AccessURL: file, AccessFormat: "application/fits"}},
		"a link":               {DataLink: &ivoa.DataLink{AccessURL: file, Semantics: "#this", ContentLength: &size}}, // which is wrong
		"a link to more links": {DataLink: &ivoa.DataLink{AccessURL: links, ContentType: "application/x-votable+xml; content=datalink"}},
	} {
		data := &ivoa.IvoaDataResource{Ivoa: row}
		require.True(t, c.Knows(data), name)
		files, err := c.Find(t.Context(), data, nobody)
		require.NoError(t, err, name)
		require.Len(t, files, 1, name)
		assert.Empty(t, files[0].Name, name)
		assert.EqualValues(t, len(linktest.Sky().FITS()), files[0].Size, name)
		assert.Len(t, fetch(t, c, files[0].Copies[0].Location), int(files[0].Size), name)
	}
	for _, data := range []ivoa.DataResource{&ivoa.IvoaDataResource{}, &ivoa.IvoaDataResource{Ivoa: &ivoa.Ivoa{}}, &ivoa.SimpleDataResource{}} {
		assert.False(t, c.Knows(data))
	}
	assert.False(t, New(Options{}).Knows(&ivoa.IvoaDataResource{Ivoa: &ivoa.Ivoa{Ivoid: linktest.Identifier}}))
}

// What is fetched is really smaller, and about as large as was estimated.
func TestAPartIsCutOutWhereItIsFetched(t *testing.T) {
	c, _ := serve(t, linktest.New())
	for _, cutout := range []ivoa.Cutout{
		{Pos: "CIRCLE 180.25 0.25 0.1", Band: "0.21 0.22"}, {Pos: "RANGE 180 180.5 -0.25 0.25"}, {Band: "0.2 0.21"}, {Pos: "POLYGON 180 0 180.2 0 180.1 0.2"},
	} {
		files, err := c.Find(t.Context(), &ivoa.IvoaDataResource{Ivoa: &ivoa.Ivoa{Ivoid: linktest.Identifier}, Cutout: &cutout}, nobody)
		require.NoError(t, err, cutout)
		require.Len(t, files, 1)
		assert.Zero(t, files[0].Size, "nobody knows it before it is made")
		assert.NotContains(t, files[0].Copies[0].Location, "+")
		part := fetch(t, c, files[0].Copies[0].Location)
		assert.Less(t, len(part), len(linktest.Sky().FITS()))
		assert.EqualValues(t, len(part), files[0].About, cutout)
	}
}

func TestWhatCantBeCutOutIsSaid(t *testing.T) {
	whole := linktest.New()
	whole.Whole = true
	for says, c := range map[string]struct {
		archive http.Handler
		cutout  ivoa.Cutout
	}{
		"offers no cutouts of these data":          {whole, ivoa.Cutout{Band: "0.2 0.21"}},
		"by other parameters than time":            {linktest.New(), ivoa.Cutout{Time: "61000 61001"}},
		"by other parameters than pol":             {linktest.New(), ivoa.Cutout{Pol: "I"}},
		"nothing of this band: they cover 0.20125": {linktest.New(), ivoa.Cutout{Band: "0.5 0.6"}},
		"lies outside of the data":                 {linktest.New(), ivoa.Cutout{Pos: "CIRCLE 10 0 0.1"}},
		`write 0.1 instead of "6arcmin"`:           {linktest.New(), ivoa.Cutout{Pos: "CIRCLE 180 0 6arcmin"}},
	} {
		found, _ := serve(t, c.archive)
		_, err := found.Find(t.Context(), &ivoa.IvoaDataResource{Ivoa: &ivoa.Ivoa{Ivoid: linktest.Identifier}, Cutout: &c.cutout}, nobody)
		require.ErrorContains(t, err, says)
		assert.ErrorIs(t, err, catalogue.ErrUnknown, "no other site has more")
	}
	c := New(Options{})
	_, err := c.Find(t.Context(), &ivoa.IvoaDataResource{Ivoa: &ivoa.Ivoa{Ivoid: "ivo://x"}, Cutout: &ivoa.Cutout{Pol: "I"}}, nobody)
	require.ErrorContains(t, err, "no URL that leads to a table of links")
}

// answers serves one table of links for everything.
func answers(status int, rows, more string) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !strings.HasPrefix(r.URL.Path, "/links") {
			w.WriteHeader(http.StatusInternalServerError)
			return
		}
		w.WriteHeader(status)
		fmt.Fprint(w, `<VOTABLE><RESOURCE type="results"><TABLE><FIELD name="ID"/><FIELD name="access_url"/><FIELD name="service_def"/><FIELD name="error_message"/><FIELD name="semantics"/>`,
			`<FIELD name="content_type"/><FIELD name="content_length"/><DATA><TABLEDATA>`, strings.ReplaceAll(rows, "HOST", "http://"+r.Host), `</TABLEDATA></DATA></TABLE></RESOURCE>`, strings.ReplaceAll(more, "HOST", "http://"+r.Host), `</VOTABLE>`)
	})
}

func cells(texts ...string) string {
	return "<TR><TD>" + strings.Join(texts, "</TD><TD>") + "</TD></TR>"
}

func TestErrorsOfArchivesAreTold(t *testing.T) {
	for says, c := range map[string]struct {
		archive http.Handler
		final   bool
	}{
		"NotFoundFault: no such thing": {answers(200, cells("x", "", "", "NotFoundFault: no such thing", "#this", "", ""), ""), true},
		"TransientFault: come later":   {answers(503, cells("x", "", "", "TransientFault: come\nlater", "", "", ""), ""), false},
		"only #preview, #cutout":       {answers(200, cells("x", "http://a/x", "", "", "#preview", "", "")+cells("x", "", "s", "", "#cutout", "", ""), ""), true},
		"DefaultFault: no permission":  {answers(200, cells("3242", "", "", "DefaultFault: no permission", "#error", "", ""), ""), false},
		"answers 500":                  {answers(500, "", ""), false},
		"knows no such data":           {answers(404, "", ""), true},
		"has no links for these data":  {answers(200, "", ""), true},
		"gives no URL":                 {answers(200, cells("x", "file:///etc/passwd", "", "", "#this", "", ""), ""), false},
		"begins with <html>":           {http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "<html>Log in</html>") }), false},
		"are nested too deeply":        {answers(200, cells("x", "HOST/links", "", "", "#this", "application/x-votable+xml;content=datalink", ""), ""), false},
		"has more than 2097152 bytes": {http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			_, err := fmt.Fprint(w, "<VOTABLE><RESOURCE><INFO>")
			for err == nil {
				_, err = fmt.Fprint(w, strings.Repeat("never ends ", 1000))
			}
		}), false},
	} {
		found, _ := serve(t, c.archive)
		if strings.HasSuffix(says, "bytes") {
			found.maxBytes = 2 << 20
		}
		_, err := found.Find(t.Context(), &ivoa.IvoaDataResource{Ivoa: &ivoa.Ivoa{Ivoid: "x"}}, nobody)
		require.ErrorContains(t, err, says)
		assert.Equal(t, c.final, errors.Is(err, catalogue.ErrUnknown), says)
	}
	c, _ := serve(t, answers(200, "", ""))
	_, err := c.Find(t.Context(), &ivoa.IvoaDataResource{Ivoa: &ivoa.Ivoa{DataLink: &ivoa.DataLink{ErrorMessage: "NotFoundFault: gone"}}}, nobody)
	require.ErrorContains(t, err, "their archive says: NotFoundFault: gone")
}

func TestATableHasAtMostSoManyFiles(t *testing.T) {
	p := new(page)
	for i := range catalogue.MostFiles + 1 {
		p.links = append(p.links, link{url: "http://a/" + strconv.Itoa(i), semantics: "#this"})
	}
	_, err := p.files()
	require.ErrorIs(t, err, catalogue.ErrTooMany)
}

func TestSeveralFilesHaveNamesOfTheirOwn(t *testing.T) {
	c, _ := serve(t, answers(200, cells("x", "HOST/a/na%C3%AFve%20one.fits", "", "", "http://www.ivoa.net/rdf/datalink/core#this", "", "5")+
		cells("x", "HOST/b/na%C3%AFve%20one.fits", "", "", "#this", "", "0")+cells("x", "HOST/?id=2", "", "", "#this", "", "")+cells("other", "HOST/c", "", "", "#this", "", ""), ""))
	files, err := c.Find(t.Context(), &ivoa.IvoaDataResource{Ivoa: &ivoa.Ivoa{Ivoid: "x"}}, nobody)
	require.NoError(t, err)
	require.Len(t, files, 3)
	assert.Equal(t, []string{"naïve one.fits", "naïve one-2.fits", "data"}, []string{files[0].Name, files[1].Name, files[2].Name})
	assert.EqualValues(t, 5, files[0].Size, "as the table says, since the server doesn't")
	assert.Zero(t, files[1].Size)
}

// Services describe themselves in more ways than one.
func TestCutoutsOfOtherServices(t *testing.T) {
	this := cells("x", "HOST/files/x.fits", "", "", "#this", "", "1000000") + cells("x", "", "soda-sync", "", "#cutout", "", "")
	for service, want := range map[string]string{
		// SRCNet's has no standard's name, and only says its identifier.
		`<RESOURCE type="meta" ID="soda-sync"><PARAM name="accessURL" value="HOST/cut?a=b&amp;c"/><GROUP name="inputParams"><PARAM name="ID" value="ns:x y"/></GROUP></RESOURCE>`: "/cut?a=b&c&ID=ns%3Ax%20y&POS=CIRCLE%2010%205%200.5",
		`<RESOURCE type="meta" utype="adhoc:service"><PARAM name="standardID" value="ivo://ivoa.net/std/soda#sync-1.0"/><PARAM name="accessURL" value="HOST/sync"/><GROUP name="inputParams"><PARAM name="ID" ref="ID"/>` +
			`<PARAM name="CIRCLE"><VALUES><MAX value="10 5 1"/></VALUES></PARAM></GROUP></RESOURCE>`: "/sync?ID=x&CIRCLE=10%205%200.5",
	} {
		c, url := serve(t, answers(200, this, service))
		files, err := c.Find(t.Context(), &ivoa.IvoaDataResource{Ivoa: &ivoa.Ivoa{Ivoid: "x"}, Cutout: &ivoa.Cutout{Pos: "CIRCLE 10 5 0.5"}}, nobody)
		require.NoError(t, err)
		assert.Equal(t, url+want, files[0].Copies[0].Location)
		assert.Equal(t, "x.fits", files[0].Name)
		if strings.Contains(want, "CIRCLE=") {
			assert.InDelta(t, 1_000_000/3.14, files[0].About, 2000)
		}
	}
}

func TestPrivateAddressesAreNotAsked(t *testing.T) {
	asked := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("it was asked") }))
	defer asked.Close()
	client := outbound.New(outbound.Options{})
	defer client.CloseIdleConnections()
	_, err := New(Options{HTTP: client}).Find(t.Context(), &ivoa.IvoaDataResource{Ivoa: &ivoa.Ivoa{ObsCore: &ivoa.ObsCore{
		AccessURL: asked.URL + "/?token=s3cr3t", AccessFormat: "application/x-votable+xml;content=datalink"}}}, nobody)
	require.ErrorAs(t, err, new(*outbound.Refusal))
	assert.NotContains(t, err.Error(), "s3cr3t")
}
