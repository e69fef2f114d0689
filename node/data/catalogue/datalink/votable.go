package datalink

import (
	"slices"
	"strings"
)

// voTable is what a service has sent.
type voTable struct {
	// Resources are those of the document in its order, and those within others after them.
	Resources []*voResource
}

// voResource holds tables, or describes a service.
type voResource struct {
	ID, Name, Type, Utype string

	Infos  []voInfo
	Params []*voParam
	Tables []*voRows
}

// voInfo is a remark, such as a query's status.
type voInfo struct{ Name, Value, Text string }

// voParam is a parameter with its value, and what it may be.
type voParam struct {
	// Group is the name of the group that it is in; "" where it is in none.
	Group                   string
	Name, Value, Ref, Xtype string
	Min, Max                string
	Options                 []string
}

// voField describes a column.
type voField struct{ ID, Name, Type, Size string }

// voRows has rows of texts, in each at most as many as there are fields.
type voRows struct {
	Fields []voField
	Rows   [][]string
}

// Column finds a column by its name or id; -1: there is none.
func (t *voRows) Column(name string) int {
	return slices.IndexFunc(t.Fields, func(f voField) bool { return strings.EqualFold(f.Name, name) || f.ID != "" && f.ID == name })
}

// Text is what a row has in a column; "" where it has nothing.
func (t *voRows) Text(row int, column string) string {
	if i := t.Column(column); i >= 0 && i < len(t.Rows[row]) {
		return t.Rows[row][i]
	}
	return ""
}

// voParam finds a parameter of a group by its name; nil: there is none.
func (r *voResource) Param(group, name string) *voParam {
	for _, p := range r.Params {
		if strings.EqualFold(p.Group, group) && strings.EqualFold(p.Name, name) {
			return p
		}
	}
	return nil
}
