package datalink

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
	"starling/node/data/catalogue"
)

// These tables have the shapes that astroquery's test data show of ALMA and CASDA.

const linksType = "application/x-votable+xml;content=datalink"

func find(t *testing.T, c *Catalogue, cutout *ivoa.Cutout) ([]ivoa.FoundFile, error) {
	return c.Find(t.Context(), &ivoa.IvoaDataResource{Ivoa: &ivoa.Ivoa{Ivoid: "x"}, Cutout: cutout}, nobody)
}

func descriptor(id, standard, at, parameters string) string {
	return fmt.Sprintf(`<RESOURCE type="meta" ID="%s" utype="adhoc:service"><PARAM name="standardID" value="ivo://ivoa.net/std/%s-1.0"/>`+
		`<PARAM name="accessURL" value="%s"/><GROUP name="inputParams">%s</GROUP></RESOURCE>`, id, standard, at, parameters)
}

// locations lists the copies of each file.
func locations(files []ivoa.FoundFile) (all [][]string) {
	for _, f := range files {
		var copies []string
		for _, c := range f.Copies {
			copies = append(copies, c.Location)
		}
		all = append(all, copies)
	}
	return all
}

func TestPromise14OnlyReplicasAreTakenForOneFile(t *testing.T) {
	for name, c := range map[string]struct {
		size int64
		urls []string
		want [][]string
	}{
		"SRCNet": {0, []string{"root://a/ns/ab/cd/f", "davs://b:1094/ska/ns/ab/cd/f", "dav://c/ns/ab/cd/f"},
			[][]string{{"https://b:1094/ska/ns/ab/cd/f", "root://a/ns/ab/cd/f", "http://c/ns/ab/cd/f"}}},
		"CASDA":                     {9, []string{"https://a/sync/pawsey?id=2", "https://a/sync?id=1"}, [][]string{{"https://a/sync?id=1", "https://a/sync/pawsey?id=2"}}},
		"cubes of one size":         {9, []string{"https://a/spw0.fits", "https://a/spw1.fits"}, [][]string{{"https://a/spw0.fits"}, {"https://a/spw1.fits"}}},
		"one name in two places":    {9, []string{"https://a/1/f", "https://a/2/f"}, [][]string{{"https://a/1/f"}, {"https://a/2/f"}}},
		"files of one service":      {9, []string{"https://a/get?id=1", "https://b/get?id=2"}, [][]string{{"https://a/get?id=1"}, {"https://b/get?id=2"}}},
		"one name of unknown sizes": {0, []string{"https://a/1/f", "https://b/2/f"}, [][]string{{"https://a/1/f"}, {"https://b/2/f"}}},
	} {
		p := new(page)
		for _, at := range c.urls {
			p.links = append(p.links, link{id: "cube-244", url: at, semantics: "#this", media: "application/fits", bytes: c.size})
		}
		files, err := p.files()
		require.NoError(t, err, name)
		assert.Equal(t, c.want, locations(files), name)
		if name == "CASDA" {
			assert.Equal(t, "cube-244.fits", files[0].Name)
		}
	}
}

func TestEveryFileOfALMAsTarIsCut(t *testing.T) {
	var rows, services string
	for _, file := range []string{"spw0.fits", "spw1.fits", "spw2.fits"} {
		rows += cells("x.tar", "HOST/data/"+file, "", "", "#this", "", "1000") + cells("x.tar", "", "SODA.sync", "", "#cutout", "image/fits", "")
		services += descriptor("SODA.sync", "SODA#sync", "HOST/soda?ID="+file, "")
	}
	archive := http.NewServeMux()
	archive.Handle("/links", answers(200,
		cells("x", "HOST/data/x.tar", "", "", "#this", "application/x-tar", "4000")+cells("x", "", "in", "", "#this", linksType, "")+cells("x", "", "aux", "", "#auxiliary", linksType, ""),
		descriptor("in", "DataLink#links", "HOST/links/tar?ID=x.tar", "")+descriptor("aux", "DataLink#links", "HOST/links/aux", "")))
	archive.Handle("/links/tar", answers(200, rows+cells("x.tar", "HOST/data/mask.tgz", "", "", "#this", "", "5"), services))
	archive.HandleFunc("/data/x.tar", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "tar") })
	archive.HandleFunc("/soda", func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.FormValue("POL") != "":
			http.Error(w, "UsageError: no such polarisation", http.StatusBadRequest)
		case r.FormValue("ID") == "spw1.fits":
			w.WriteHeader(http.StatusNoContent)
		default:
			fmt.Fprint(w, "part")
		}
	})
	c, at := serve(t, archive)
	files, err := find(t, c, &ivoa.Cutout{Band: "1 2"})
	require.NoError(t, err)
	require.Equal(t, [][]string{{at + "/soda?ID=spw0.fits&BAND=1%202"}, {at + "/soda?ID=spw2.fits&BAND=1%202"}}, locations(files), "spw1 has nothing of it")
	assert.Equal(t, []string{"spw0.fits", "spw2.fits"}, []string{files[0].Name, files[1].Name})

	_, err = find(t, c, &ivoa.Cutout{Pol: "Q"})
	require.ErrorIs(t, err, catalogue.ErrUnknown)
	assert.ErrorContains(t, err, "refuses the cutout: UsageError: no such polarisation")

	files, err = find(t, c, nil)
	require.NoError(t, err)
	assert.Equal(t, [][]string{{at + "/data/x.tar"}}, locations(files))
}

// casda runs one job, which takes only the identifier when it is created.
type casda struct {
	mu         sync.Mutex
	parameters url.Values
	phase, end string
}

func (c *casda) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch r.URL.Path {
	case "/async":
		c.parameters, c.phase = url.Values{"ID": {r.FormValue("ID")}}, "PENDING"
	case "/async/1/parameters":
		c.parameters.Set("POS", r.FormValue("POS"))
	case "/async/1/phase":
		c.phase = c.end
	case "/async/1":
		result := url.QueryEscape("http://" + r.Host + "/download/cutout.fits")
		fmt.Fprintf(w, `<job><phase>%s</phase><parameters><parameter id="id">x</parameter></parameters><errorSummary><message>The tape is broken</message></errorSummary>`+
			`<results><result id="c.checksum" href="%s.checksum"/><result id="c" href="%[2]s"/></results></job>`, c.phase, result)
		return
	case "/download/cutout.fits":
		fmt.Fprint(w, c.parameters.Encode())
		return
	default:
		id := `<PARAM name="ID" ref="ID" value=""/>`
		answers(200, cells("staged", "HOST/sync?id=1", "", "", "#this", "application/fits", "9")+cells("staged", "", "stage", "", "#this", "application/fits", "9")+
			cells("cut", "", "cut", "", "#cutout", "", "")+cells("spectrum", "", "spectrum", "", "#proc", "", ""),
			descriptor("stage", "SODA#async", "HOST/async", id)+descriptor("cut", "SODA#async", "HOST/async", id+`<PARAM name="POS"/>`)+
				descriptor("spectrum", "SODA#async", "HOST/async", id+`<PARAM name="POS"/>`)).ServeHTTP(w, r)
		return
	}
	http.Redirect(w, r, "/async/1", http.StatusSeeOther)
}

func TestCASDACutsInAJob(t *testing.T) {
	c, _ := serve(t, &casda{end: "COMPLETED"})
	files, err := find(t, c, &ivoa.Cutout{Pos: "CIRCLE 1 2 3"})
	require.NoError(t, err)
	require.Len(t, files, 1)
	assert.True(t, strings.HasSuffix(files[0].Copies[0].Location, "/download/cutout.fits"))
	assert.Equal(t, "ID=cut&POS=CIRCLE+1+2+3", string(fetch(t, c, files[0].Copies[0].Location)))

	c, _ = serve(t, &casda{end: "ERROR"})
	_, err = find(t, c, &ivoa.Cutout{Pos: "CIRCLE 1 2 3"})
	assert.ErrorContains(t, err, "has not made the cutout: The tape is broken")
}

func TestPromise14AllTablesOfTheDataAreRead(t *testing.T) {
	file := func(id, name string) string { return cells(id, "HOST/data/"+name, "", "", "#this", "", "") }
	table := func(name string) string { return cells("x", "HOST/links/"+name, "", "", "#this", linksType, "") }
	archiveOf := func(rows string) *Catalogue {
		archive := http.NewServeMux()
		archive.Handle("/", answers(200, rows, ""))
		for _, id := range []string{"a", "b"} {
			archive.Handle("/links/"+id, answers(200, file(id, id), descriptor("cut", "SODA#sync", "HOST/soda?ID="+id, "")))
		}
		c, _ := serve(t, archive)
		return c
	}
	for rows, want := range map[string]string{
		table("a") + table("b"):                  "a b",
		file("x", "c") + table("a"):              "a c",
		file("x", "a") + table("a"):              "a",
		file("x", "x.tar") + table("a?ID=x.tar"): "a",
	} {
		files, err := find(t, archiveOf(rows), nil)
		require.NoError(t, err)
		var names []string
		for _, f := range files {
			names = append(names, nameOf(f.Copies[0].Location))
		}
		assert.ElementsMatch(t, strings.Fields(want), names)
	}
	parts, err := find(t, archiveOf(table("a")+table("b")), &ivoa.Cutout{Band: "1 2"})
	require.NoError(t, err)
	assert.Len(t, parts, 2)

	_, err = find(t, archiveOf(table("a")+cells("x", "", "", "NotFoundFault: b", "#this", "", "")), nil)
	assert.ErrorContains(t, err, "NotFoundFault: b")
}

func TestATableThatEndsWithAnErrorIsNotTakenForAllFiles(t *testing.T) {
	c, _ := serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprint(w, `<VOTABLE><RESOURCE type="results"><INFO name="QUERY_STATUS" value="OK"/><TABLE>`,
			`<FIELD name="access_url"/><FIELD name="semantics"/><DATA><TABLEDATA>`, cells("http://"+r.Host+"/a", "#this"),
			`</TABLEDATA></DATA></TABLE><INFO name="QUERY_STATUS" value="ERROR">no database</INFO></RESOURCE></VOTABLE>`)
	}))
	_, err := find(t, c, nil)
	assert.ErrorContains(t, err, "no database")
}
