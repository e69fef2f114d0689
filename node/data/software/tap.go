package software

import (
	"bufio"
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"starling/api/wire"
	"starling/federation/identity"
	"starling/federation/text"
)

// TAP is SRCNet's software discovery: a TAP service with the schema sdm.
type TAP struct {
	// Name is what the names of its software begin with: ska.
	Name string
	URL  string // of the service: what comes before /sync
	HTTP *http.Client
}

// columns are those of an answer, in order.
var columns = []string{"uri", "description", "status", "kind", "location", "cpu_architecture", "min_cpu_cores", "min_memory", "requires_gpu"}

// formats are those of images that sites run, by what the service calls them.
var formats = map[string]wire.ImageFormat{"DOCKER": wire.Docker, "SINGULARITY": wire.Singularity}

// Find implements Service.
func (t *TAP) Find(ctx context.Context, wanted string, token identity.Secret) (found []wire.Program, more bool, err error) {
	body, err := open(ctx, t.HTTP, http.MethodPost, below(t.URL, "/sync", nil), url.Values{
		"REQUEST": {"doQuery"}, "LANG": {"ADQL"}, "FORMAT": {"csv"}, "MAXREC": {strconv.Itoa(MostPrograms + 1)}, "QUERY": {t.query(wanted)},
	}, token)
	if err != nil {
		return nil, false, err
	}
	defer body.Close()
	buffered := bufio.NewReader(body)
	if start, _ := buffered.Peek(1); string(start) == "<" { // an error, which some answer with 200
		said, _ := io.ReadAll(io.LimitReader(buffered, 16<<10))
		return nil, false, &Refused{Status: http.StatusOK, Detail: detailIn(said)}
	}
	return t.read(buffered, strings.ToLower(wanted))
}

// query asks for what has a text in it. In a pattern, % and _ stand for others, so that more may
// come: what doesn't belong there is left out of the answer.
func (t *TAP) query(wanted string) string {
	query := fmt.Sprintf("SELECT TOP %d s.uri, s.description, s.status, a.kind, a.location, a.cpu_architecture, r.min_cpu_cores, r.min_memory, r.requires_gpu"+
		" FROM sdm.software s JOIN sdm.artifact a ON a.software_id = s.id LEFT JOIN sdm.resource_requirements r ON r.software_id = s.id"+
		" WHERE s.uri LIKE %s AND a.kind IN ('DOCKER', 'SINGULARITY')", MostPrograms+1, literal(t.Name+":%"))
	if wanted != "" {
		pattern := literal("%" + strings.ToLower(wanted) + "%")
		query += fmt.Sprintf(" AND (LOWER(s.uri) LIKE %s OR LOWER(s.description) LIKE %s)", pattern, pattern)
	}
	return query
}

// literal is a text in ADQL.
func literal(text string) string { return "'" + strings.ReplaceAll(text, "'", "''") + "'" }

// read reads an answer, of which only so many rows are taken.
func (t *TAP) read(from io.Reader, wanted string) (found []wire.Program, more bool, err error) {
	rows := csv.NewReader(from)
	rows.ReuseRecord = true
	head, err := rows.Read()
	if err != nil {
		return nil, false, unread(err)
	}
	at := make([]int, len(columns))
	for i, name := range columns {
		at[i] = slices.IndexFunc(head, func(h string) bool {
			return strings.EqualFold(strings.TrimPrefix(h[strings.LastIndexByte(h, '.')+1:], "\ufeff"), name)
		})
		if at[i] < 0 {
			return nil, false, unread(fmt.Errorf("it has no column %s", name))
		}
	}
	for {
		row, err := rows.Read()
		if errors.Is(err, io.EOF) {
			return found, false, nil
		}
		if err != nil {
			return nil, false, unread(err)
		}
		p, usable := t.program(func(name string) string { return row[at[slices.Index(columns, name)]] })
		if !usable || !mentions(p, wanted) {
			continue
		}
		if len(found) == MostPrograms {
			return found, true, nil
		}
		found = append(found, p)
	}
}

func (t *TAP) program(value func(column string) string) (wire.Program, bool) {
	name, version, _ := strings.Cut(text.Line(value("uri"), mostName), "@")
	p := wire.Program{
		Name: name, Version: version, Description: text.Line(value("description"), mostDescription),
		Status: wire.ProgramStatus(strings.ToUpper(text.Line(value("status"), mostWord))), Format: formats[strings.ToUpper(value("kind"))],
		Location: text.Line(value("location"), mostLocation), Architecture: Architecture(value("cpu_architecture")),
		Cores: atLeast(number(value("min_cpu_cores"))), Memory: atLeast(number(value("min_memory"))), GPU: truth(value("requires_gpu")),
	}
	_, p.Digest, _ = strings.Cut(p.Location, "@")
	return p, p.Format != "" && p.Location != "" && strings.HasPrefix(p.Name, t.Name+":")
}

// Register implements Service.
func (*TAP) Register(context.Context, string, identity.Secret) error { return ErrNoRegistration }

// What is taken of what a service says, in bytes.
const (
	mostName        = 300
	mostDescription = 500
	mostLocation    = 1000
	mostWord        = 40
)

// atLeast is an amount that a program needs, in whole numbers; 0 where it makes no sense.
func atLeast(amount float64) int64 {
	const most = 1 << 20 // cores or GiB of one machine
	if !(amount > 0 && amount <= most) {
		return 0
	}
	return int64(math.Ceil(amount))
}

func number(text string) float64 {
	n, _ := strconv.ParseFloat(strings.TrimSpace(text), 64)
	return n
}

// truth reads a truth value as databases print them.
func truth(text string) bool {
	return slices.Contains([]string{"true", "t", "1", "yes"}, strings.ToLower(strings.TrimSpace(text)))
}

// Architecture is a machine's, as Go and container engines call it.
func Architecture(name string) string {
	name = strings.ToLower(text.Line(name, mostWord))
	switch name {
	case "x86_64", "x86-64", "x64":
		return "amd64"
	case "aarch64", "armv8":
		return "arm64"
	case "any", "noarch", "all":
		return ""
	}
	return name
}
