package datalink

import (
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"strings"

	"golang.org/x/net/html/charset"

	"starling/node/data/catalogue"
)

// Bounds of a document, beside its size.
const (
	mostDepth = 64                       // elements within each other
	mostCells = 16 * catalogue.MostFiles // of all tables
	mostParts = 1 << 14                  // resources, tables, fields, parameters and the like
)

// readVOTable reads a document of at most so many bytes.
// It reads TABLEDATA, BINARY and BINARY2, all values as text, bounded in size, depth and cells.
func readVOTable(from io.Reader, most int64) (*voTable, error) {
	r := &reader{Decoder: xml.NewDecoder(&bounded{from, most, most}), document: new(voTable)}
	r.CharsetReader = charset.NewReaderLabel
	for {
		token, err := r.Token()
		if errors.Is(err, io.EOF) && r.begun {
			return r.document, nil
		}
		if err != nil {
			return nil, fmt.Errorf("read a VOTable: %w", err)
		}
		switch token := token.(type) {
		case xml.StartElement:
			err = r.start(token)
		case xml.EndElement:
			err = r.end(token.Name.Local)
		case xml.CharData:
			if r.listens {
				r.text.Write(token)
			}
		}
		if err != nil {
			return nil, fmt.Errorf("read a VOTable: %w", err)
		}
	}
}

// bounded fails where a document goes on beyond its bound.
type bounded struct {
	io.Reader
	left, most int64
}

// Read implements io.Reader.
func (b *bounded) Read(p []byte) (int, error) {
	if b.left <= 0 {
		return 0, fmt.Errorf("it has more than %d bytes", b.most)
	}
	n, err := b.Reader.Read(p[:min(int64(len(p)), b.left)])
	b.left -= int64(n)
	return n, err
}

// reader is where the reading of a document is.
type reader struct {
	*xml.Decoder
	document *voTable
	begun    bool
	depth    int
	parts    int
	cells    int

	resources []*voResource // the innermost is the last
	groups    []string
	table     *voRows
	param     *voParam
	binary    string // BINARY or BINARY2, within one

	listens bool // to text
	text    strings.Builder
}

func attribute(e xml.StartElement, name string) string {
	for _, a := range e.Attr {
		if strings.EqualFold(a.Name.Local, name) && a.Name.Space == "" {
			return a.Value
		}
	}
	return ""
}

func (r *reader) start(e xml.StartElement) error {
	name := e.Name.Local
	if !r.begun && name != "VOTABLE" {
		return fmt.Errorf("it begins with <%.40s>", name)
	}
	r.begun = true
	if r.depth++; r.depth > mostDepth {
		return errors.New("its elements are too deep in each other")
	}
	if name != "TR" && name != "TD" {
		if r.parts++; r.parts > mostParts {
			return errors.New("it has too many elements")
		}
	}
	if name == "RESOURCE" {
		resource := &voResource{ID: attribute(e, "ID"), Name: attribute(e, "name"), Type: attribute(e, "type"), Utype: attribute(e, "utype")}
		r.document.Resources, r.resources = append(r.document.Resources, resource), append(r.resources, resource)
		return nil
	}
	if len(r.resources) == 0 {
		return nil
	}
	return r.within(r.resources[len(r.resources)-1], name, e)
}

// within reads the beginning of an element of a resource.
func (r *reader) within(resource *voResource, name string, e xml.StartElement) error {
	switch name {
	case "INFO":
		resource.Infos = append(resource.Infos, voInfo{Name: attribute(e, "name"), Value: attribute(e, "value")})
		r.listen()
	case "GROUP":
		r.groups = append(r.groups, attribute(e, "name"))
	case "PARAM":
		r.param = &voParam{Name: attribute(e, "name"), Value: attribute(e, "value"), Ref: attribute(e, "ref"), Xtype: attribute(e, "xtype")}
		if len(r.groups) > 0 {
			r.param.Group = r.groups[len(r.groups)-1]
		}
		resource.Params = append(resource.Params, r.param)
	case "MIN", "MAX", "OPTION":
		r.limit(name, attribute(e, "value"))
	case "TABLE":
		r.table = new(voRows)
		resource.Tables = append(resource.Tables, r.table)
	}
	if r.table == nil {
		return nil
	}
	switch name {
	case "FIELD":
		r.table.Fields = append(r.table.Fields, voField{ID: attribute(e, "ID"), Name: attribute(e, "name"), Type: attribute(e, "datatype"), Size: attribute(e, "arraysize")})
	case "TR":
		r.table.Rows = append(r.table.Rows, nil)
		return r.count(1)
	case "TD":
		r.listen()
	case "BINARY", "BINARY2":
		r.binary = name
	case "STREAM":
		if attribute(e, "href") != "" {
			return errors.New("its rows lie elsewhere")
		}
		if encoding := attribute(e, "encoding"); r.binary != "" && !strings.EqualFold(encoding, "base64") {
			return fmt.Errorf("its rows are encoded as %.40q", encoding)
		}
		r.listen()
	case "FITS":
		return errors.New("its rows are in FITS")
	}
	return nil
}

// limit notes what a parameter may be.
func (r *reader) limit(name, value string) {
	switch {
	case r.param == nil:
	case name == "MIN":
		r.param.Min = value
	case name == "MAX":
		r.param.Max = value
	default:
		r.param.Options = append(r.param.Options, value)
	}
}

func (r *reader) listen() {
	r.text.Reset()
	r.listens = true
}

// heard is the text of an element that ends.
func (r *reader) heard() string {
	r.listens = false
	return strings.TrimSpace(r.text.String())
}

func (r *reader) count(cells int) error {
	if r.cells += cells; r.cells > mostCells {
		return fmt.Errorf("it has more than %d cells", mostCells)
	}
	return nil
}

func (r *reader) end(name string) error {
	r.depth--
	if len(r.resources) == 0 {
		return nil
	}
	switch name {
	case "RESOURCE":
		r.resources = r.resources[:len(r.resources)-1]
	case "GROUP":
		r.groups = r.groups[:len(r.groups)-1]
	case "PARAM":
		r.param = nil
	case "TABLE":
		r.table = nil
	case "INFO":
		infos := r.resources[len(r.resources)-1].Infos
		infos[len(infos)-1].Text = r.heard()
	}
	if r.table == nil {
		return nil
	}
	switch name {
	case "TD":
		if len(r.table.Rows) == 0 {
			return errors.New("it has a cell outside of a row")
		}
		row := &r.table.Rows[len(r.table.Rows)-1]
		if len(*row) == len(r.table.Fields) {
			return errors.New("it has a row with more cells than columns")
		}
		*row = append(*row, r.heard())
		return r.count(1)
	case "STREAM":
		return r.unpack(r.heard(), r.binary == "BINARY2")
	case "BINARY", "BINARY2":
		r.binary = ""
	}
	return nil
}
