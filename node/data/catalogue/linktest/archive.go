package linktest

import (
	"bytes"
	"encoding/xml"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"starling/api/ivoa"
)

// Archive serves cubes as DaCHS 2.7 does. The tests of deploy/test/dachs hold it to that.
//
//	GET /links?ID=IDENTIFIER   what there is of it: DataLink
//	GET /files/IDENTIFIER      all of it
//	GET /sync?ID=…&POS=…       a part of it: SODA
//	POST /async                a job that makes a part
type Archive struct {
	// Cubes are those that it has, by identifier.
	Cubes map[string]*Cube
	// Whole says that it cuts nothing out of them.
	Whole bool
	// Async says that it cuts them only in jobs.
	Async bool

	mu   sync.Mutex
	jobs []*job
}

// Identifier is that of the cube of a new Archive.
const Identifier = "ivo://archive.example/sky?équateur/21 cm.fits"

// New makes an Archive with the cube of Sky.
func New() *Archive { return &Archive{Cubes: map[string]*Cube{Identifier: Sky()}} }

// ServeHTTP implements http.Handler.
func (a *Archive) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.URL.Path == "/links" {
		a.links(w, r)
		return
	}
	if r.URL.Path == forbidden {
		w.WriteHeader(http.StatusForbidden)
		return
	}
	if rest, is := strings.CutPrefix(r.URL.Path, "/async"); is {
		a.job(w, r, strings.Split(rest, "/")[1:])
		return
	}
	id, whole := strings.CutPrefix(r.URL.Path, "/files/")
	if !whole {
		id = r.FormValue("ID")
	}
	cube := a.Cubes[id]
	if cube == nil || !whole && (a.Whole || r.URL.Path != "/sync") {
		http.Error(w, "NotFoundFault: there is no "+id, http.StatusNotFound)
		return
	}
	if whole && r.Method == http.MethodHead { // it never answers
		<-r.Context().Done()
		return
	}
	if !whole {
		part, err := partOf(r.Form)
		if err != nil {
			http.Error(w, "UsageError: "+err.Error(), http.StatusUnprocessableEntity)
			return
		}
		if cube = cube.Cut(part); cube == nil {
			w.WriteHeader(http.StatusNoContent)
			return
		}
	}
	w.Header().Set("Content-Type", "image/fits")
	http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(cube.FITS()))
}

// partOf reads the parameters of SODA.
func partOf(form url.Values) (ivoa.Part, error) {
	c := ivoa.Cutout{Pos: form.Get("POS"), Band: form.Get("BAND")}
	if circle := form.Get("CIRCLE"); circle != "" {
		c.Pos = "CIRCLE " + circle
	}
	if polygon := form.Get("POLYGON"); polygon != "" {
		c.Pos = "POLYGON " + polygon
	}
	return c.Read()
}

// links answers as DataLink does: what there isn't has a row too, that says so.
func (a *Archive) links(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "application/x-votable+xml;content=datalink")
	fmt.Fprint(w, `<?xml version="1.0" encoding="UTF-8"?>
<VOTABLE version="1.4" xmlns="http://www.ivoa.net/xml/VOTable/v1.3">
<RESOURCE type="results"><TABLE>
<FIELD ID="primaryID" name="ID" datatype="char" arraysize="*" ucd="meta.id;meta.main"/>
<FIELD name="access_url" datatype="char" arraysize="*" ucd="meta.ref.url"/>
<FIELD name="service_def" datatype="char" arraysize="*" ucd="meta.ref"/>
<FIELD name="error_message" datatype="char" arraysize="*" ucd="meta.code.error"/>
<FIELD name="semantics" datatype="char" arraysize="*" ucd="meta.code"/>
<FIELD name="description" datatype="char" arraysize="*" ucd="meta.note"/>
<FIELD name="content_type" datatype="char" arraysize="*" ucd="meta.code.mime"/>
<FIELD name="content_length" datatype="long" unit="byte" ucd="phys.size;meta.file"/>
<DATA><TABLEDATA>`)
	id, here := r.FormValue("ID"), "http://"+r.Host
	cube := a.Cubes[id]
	if cube == nil {
		row(w, id, "", "", "NotFoundFault: "+id, "#this", "", "", "-1")
	} else {
		for _, way := range a.ways() {
			row(w, id, "", way, "", "#proc", "a part of the cube", "", "-1")
		}
		row(w, id, here+"/files/"+url.PathEscape(id), "", "", "#this", "the cube", "image/fits", fmt.Sprint(len(cube.FITS())))
		row(w, id, here+"/preview.png", "", "", "#preview", "a picture", "", "-1")
	}
	fmt.Fprint(w, "</TABLEDATA></DATA></TABLE></RESOURCE>\n")
	for _, way := range a.ways() {
		if cube != nil {
			service(w, here, way, id, cube)
		}
	}
	fmt.Fprint(w, "</VOTABLE>\n")
}

// ways are the kinds of SODA services that it has.
func (a *Archive) ways() []string {
	switch {
	case a.Whole:
		return nil
	case a.Async:
		return []string{"async"}
	}
	return []string{"sync", "async"}
}

func row(w http.ResponseWriter, cells ...string) {
	fmt.Fprint(w, "<TR>")
	for _, cell := range cells {
		fmt.Fprintf(w, "<TD>%s</TD>", escaped(cell))
	}
	fmt.Fprint(w, "</TR>\n")
}

func escaped(text string) string {
	var b strings.Builder
	_ = xml.EscapeText(&b, []byte(text)) // to memory
	return b.String()
}

// service describes what cuts parts out of a cube, and how far that reaches.
func service(w http.ResponseWriter, here, way, id string, cube *Cube) {
	east, west := cube.Axes[0].ends()
	south, north := cube.Axes[1].ends()
	short, long := cube.Axes[2].ends()
	fmt.Fprintf(w, `<RESOURCE type="meta" utype="adhoc:service" ID="%s">
<PARAM name="standardID" datatype="char" arraysize="*" value="ivo://ivoa.net/std/SODA#%[1]s-1.0"/>
<PARAM name="accessURL" datatype="char" arraysize="*" value="%s"/>
<GROUP name="inputParams">
<PARAM name="ID" datatype="char" arraysize="*" value="%s"/>
<PARAM name="POS" datatype="char" arraysize="*" value=""/>
<PARAM name="POLYGON" datatype="double" arraysize="*" unit="deg" xtype="polygon" value=""><VALUES><MAX value="%g %g %g %g %g %g %g %g"/></VALUES></PARAM>
<PARAM name="BAND" datatype="double" arraysize="2" unit="m" xtype="interval" value=""><VALUES><MIN value="%g"/><MAX value="%g"/></VALUES></PARAM>
</GROUP></RESOURCE>
`, way, escaped(here+"/"+way), escaped(id), east, south, west, south, west, north, east, north, short, long)
}
