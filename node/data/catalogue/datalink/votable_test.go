package datalink

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const begin = `<?xml version="1.0" encoding="UTF-8"?>
<vot:VOTABLE version="1.4" xmlns:vot="http://www.ivoa.net/xml/VOTable/v1.3">
 <RESOURCE type="results"><INFO name="QUERY_STATUS" value="OK">all is well</INFO>
  <TABLE><FIELD ID="primaryID" name="ID" datatype="char" arraysize="*"/><FIELD name="access_url" datatype="unicodeChar" arraysize="20*"/>
   <FIELD name="content_length" datatype="long"><VALUES null="-1"/></FIELD><FIELD name="here" datatype="boolean"/><DATA>`

const end = `</DATA></TABLE></RESOURCE>
 <RESOURCE type="meta" utype="adhoc:service" ID="soda"><PARAM name="accessURL" datatype="char" arraysize="*" value="https://a.example/sync"/>
  <GROUP name="inputParams"><PARAM name="ID" ref="primaryID" value=""/><PARAM name="BAND" unit="m"><VALUES><MIN value="0.2"/><MAX value="0.3"/></VALUES></PARAM>
  <PARAM name="POL"><VALUES><OPTION value="I"/><OPTION value="Q"/></VALUES></PARAM></GROUP></RESOURCE></vot:VOTABLE>`

// rows are those of all three forms, with the marks of BINARY2 or without.
func rows(marks bool) string {
	var b bytes.Buffer
	for i, url := range []string{"https://a.example/é", ""} {
		if marks {
			b.WriteByte([]byte{0, 0x40 | 0x20}[i])
		}
		id := fmt.Sprintf("ivo://a?%d", i+1)
		_ = binary.Write(&b, binary.BigEndian, uint32(len(id)))
		b.WriteString(id)
		_ = binary.Write(&b, binary.BigEndian, uint32(len([]rune(url))))
		for _, r := range url {
			_ = binary.Write(&b, binary.BigEndian, uint16(r))
		}
		_ = binary.Write(&b, binary.BigEndian, int64(5_000_000_000))
		b.WriteByte('T')
	}
	return base64.StdEncoding.EncodeToString(b.Bytes())
}

func TestAllFormsSayTheSame(t *testing.T) {
	for form, data := range map[string]string{
		"TABLEDATA": `<TABLEDATA><TR><TD>ivo://a?1</TD><TD> https://a.example/é </TD><TD>5000000000</TD><TD>T</TD></TR><TR><TD>ivo://a?2</TD><TD/><TD></TD><TD>T</TD></TR></TABLEDATA>`,
		"BINARY2":   `<BINARY2><STREAM encoding="base64">` + rows(true)[:20] + "\n" + rows(true)[20:] + `</STREAM></BINARY2>`,
		"BINARY":    `<BINARY><STREAM encoding='base64'>` + rows(false) + `</STREAM></BINARY>`,
	} {
		document, err := readVOTable(strings.NewReader(begin+data+end), 1<<20)
		require.NoError(t, err, form)
		require.Len(t, document.Resources, 2)
		results, service := document.Resources[0], document.Resources[1]
		assert.Equal(t, []voInfo{{"QUERY_STATUS", "OK", "all is well"}}, results.Infos)
		table := results.Tables[0]
		require.Len(t, table.Rows, 2, form)
		assert.Equal(t, []string{"ivo://a?1", "https://a.example/é", "5000000000", "T"}, table.Rows[0], form)
		assert.Equal(t, "ivo://a?2", table.Text(1, "primaryID"))
		assert.Empty(t, table.Text(1, "Access_URL"))
		assert.Equal(t, map[bool]string{true: "5000000000"}[form == "BINARY"], table.Text(1, "content_length"), form)
		assert.Empty(t, table.Text(0, "unheard_of"))
		assert.Equal(t, "https://a.example/sync", service.Param("", "accessURL").Value)
		assert.Equal(t, "primaryID", service.Param("inputParams", "id").Ref)
		assert.Equal(t, "0.3", service.Param("inputParams", "BAND").Max)
		assert.Equal(t, []string{"I", "Q"}, service.Param("inputParams", "POL").Options)
		assert.Nil(t, service.Param("", "POL"))
	}
}

func TestOldEncodingsAreRead(t *testing.T) {
	document, err := readVOTable(strings.NewReader("<?xml version='1.0' encoding='ISO-8859-1'?><VOTABLE><RESOURCE name='caf\xe9'/></VOTABLE>"), 1<<20)
	require.NoError(t, err)
	assert.Equal(t, "café", document.Resources[0].Name)
}

// endless goes on repeating itself.
type endless struct{ head, again string }

func (e *endless) Read(p []byte) (int, error) {
	if e.head == "" {
		e.head = e.again
	}
	n := copy(p, e.head)
	e.head = e.head[n:]
	return n, nil
}

func TestWhatNeverEndsIsGivenUp(t *testing.T) {
	for again, why := range map[string]string{
		"<TR><TD>x</TD></TR>": "it has more than 200000 bytes",
		"x":                   "it has more than 200000 bytes",
		"<GROUP>":             "too deep in each other",
		"<PARAM/>":            "too many elements",
	} {
		_, err := readVOTable(&endless{begin + "<TABLEDATA>", again}, 200_000)
		require.ErrorContains(t, err, why, again)
	}
	r := &reader{cells: mostCells - 1}
	require.NoError(t, r.count(1))
	require.ErrorContains(t, r.count(1), "more than 1600000 cells")
}

func TestWhatIsNoTableIsSaid(t *testing.T) {
	cells := "<TABLEDATA><TR>" + strings.Repeat("<TD/>", 5) + "</TR></TABLEDATA>"
	for text, why := range map[string]string{
		"<html><body>Log in</body></html>": "begins with <html>",
		"":                                 "EOF",
		"nothing":                          "EOF",
		begin:                              "unexpected EOF",
		begin + cells + end:                "more cells than columns",
		begin + `<BINARY><STREAM encoding="gzip">x</STREAM></BINARY>` + end:                                               `encoded as "gzip"`,
		begin + `<BINARY><STREAM href="file:///etc/passwd"/></BINARY>` + end:                                              "lie elsewhere",
		begin + `<BINARY><STREAM encoding="base64">AAAA/w==</STREAM></BINARY>` + end:                                      "cut off",
		begin + `<BINARY><STREAM encoding="base64">/////w==</STREAM></BINARY>` + end:                                      "cut off",
		begin + `<FITS><STREAM/></FITS>` + end:                                                                            "in FITS",
		`<VOTABLE><RESOURCE><TABLE><BINARY><STREAM encoding="base64">AAAA</STREAM></BINARY></TABLE></RESOURCE></VOTABLE>`: "no bytes",
		`<!DOCTYPE x [<!ENTITY e "x">]><VOTABLE><RESOURCE><INFO>&e;</INFO></RESOURCE></VOTABLE>`:                          "invalid character entity",
	} {
		_, err := readVOTable(strings.NewReader(text), 1<<20)
		assert.ErrorContains(t, err, why, text)
	}
}

func FuzzRead(f *testing.F) {
	f.Add([]byte(begin + "<TABLEDATA><TR><TD>x</TD></TR></TABLEDATA>" + end))
	f.Add([]byte(begin + `<BINARY2><STREAM encoding="base64">` + rows(true) + `</STREAM></BINARY2>` + end))
	f.Add([]byte(begin + `<BINARY><STREAM encoding="base64">` + rows(false) + `</STREAM></BINARY>` + end))
	f.Fuzz(func(t *testing.T, text []byte) {
		document, err := readVOTable(io.MultiReader(bytes.NewReader(text)), 1<<16)
		if err != nil {
			return
		}
		for _, r := range document.Resources {
			for _, table := range r.Tables {
				for i := range table.Rows {
					if len(table.Rows[i]) > len(table.Fields) {
						t.Fatal("more cells than columns")
					}
				}
			}
		}
	})
}
