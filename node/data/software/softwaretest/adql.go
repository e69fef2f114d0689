package softwaretest

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// query is a SELECT over the three tables, joined as their identifiers have it.
type query struct {
	top     int // -1: all
	columns []string
	where   condition
}

type condition func(Row) bool

// A token is a literal with its quotes, a name with dots, a number or a sign.
var tokens = regexp.MustCompile(`^\s*('(?:[^']|'')*'|[A-Za-z_][\w.]*|\d+|[(),=])`)

// joined is the only FROM that is understood.
const joined = "FROM sdm.software s JOIN sdm.artifact a ON a.software_id = s.id LEFT JOIN sdm.resource_requirements r ON r.software_id = s.id WHERE"

// parser reads ADQL: enough of it for conditions on texts.
type parser struct {
	tokens []string
	err    error
}

func parse(text string) (q query, err error) {
	p := &parser{}
	for rest := text; strings.TrimSpace(rest) != ""; {
		found := tokens.FindStringSubmatch(rest)
		if found == nil {
			return q, fmt.Errorf("syntax error at %.20q", rest)
		}
		p.tokens, rest = append(p.tokens, found[1]), rest[len(found[0]):]
	}
	p.want("SELECT")
	q.top = -1
	if p.take("TOP") {
		q.top, _ = strconv.Atoi(p.next())
	}
	for q.columns = []string{p.next()}; p.take(","); {
		q.columns = append(q.columns, p.next())
	}
	for _, word := range strings.Fields(joined) {
		p.want(word)
	}
	q.where = p.either()
	if len(p.tokens) > 0 {
		p.fail("nothing after the condition")
	}
	for _, column := range q.columns {
		if _, known := (Row{}).value(column); !known {
			p.fail("a column instead of " + column)
		}
	}
	return q, p.err
}

func (p *parser) fail(wanted string) {
	if p.err == nil {
		p.err = errors.New("syntax error: want " + wanted)
	}
	p.tokens = nil
}

func (p *parser) next() string {
	if len(p.tokens) == 0 {
		p.fail("more")
		return ""
	}
	token := p.tokens[0]
	p.tokens = p.tokens[1:]
	return token
}

func (p *parser) take(word string) bool {
	if len(p.tokens) == 0 || !strings.EqualFold(p.tokens[0], word) {
		return false
	}
	p.tokens = p.tokens[1:]
	return true
}

func (p *parser) want(word string) {
	if !p.take(word) {
		p.fail(word)
	}
}

func (p *parser) either() condition {
	one := p.both()
	for p.take("OR") {
		before, next := one, p.both()
		one = func(r Row) bool { return before(r) || next(r) }
	}
	return one
}

func (p *parser) both() condition {
	one := p.comparison()
	for p.take("AND") {
		before, next := one, p.comparison()
		one = func(r Row) bool { return before(r) && next(r) }
	}
	return one
}

func (p *parser) comparison() condition {
	if p.take("(") {
		defer p.want(")")
		return p.either()
	}
	lower := p.take("LOWER")
	if lower {
		p.want("(")
	}
	column := p.next()
	if _, known := (Row{}).value(column); !known {
		p.fail("a column instead of " + column)
	}
	if lower {
		p.want(")")
	}
	value := func(r Row) string {
		text, _ := r.value(column)
		if lower {
			return strings.ToLower(text)
		}
		return text
	}
	switch {
	case p.take("="):
		want := p.literal()
		return func(r Row) bool { return value(r) == want }
	case p.take("LIKE"):
		pattern := like(p.literal())
		return func(r Row) bool { return pattern.MatchString(value(r)) }
	}
	p.want("IN")
	p.want("(")
	list := []string{p.literal()}
	for p.take(",") {
		list = append(list, p.literal())
	}
	p.want(")")
	return func(r Row) bool { return slices.Contains(list, value(r)) }
}

func (p *parser) literal() string {
	token := p.next()
	if len(token) < 2 || token[0] != '\'' {
		p.fail("a literal")
		return ""
	}
	return strings.ReplaceAll(token[1:len(token)-1], "''", "'")
}

// like is a pattern, in which % stands for any text and _ for any character.
func like(pattern string) *regexp.Regexp {
	return regexp.MustCompile(`(?s)^` + strings.NewReplacer("%", ".*", "_", ".").Replace(regexp.QuoteMeta(pattern)) + `$`)
}
