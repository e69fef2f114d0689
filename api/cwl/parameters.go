package cwl

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"starling/federation/text"
)

// These bound the work for one request: the comparisons of values with types, and the names that are checked for spelling.
const (
	maxComparisons = 1_000_000
	maxIgnored     = 100
)

// maxProblems is how many wrong parameters an error names.
const maxProblems = 20

// checkParameters finds those that are missing, misspelt or of a wrong type, and returns the names that are no inputs.
func (load Loader) checkParameters(inputs Part, given map[string]any) (ignored []string, err error) {
	if inputs.Value == nil || hasDirective(given) {
		return nil, nil
	}
	var problems, unset []string
	c, declared := checker{load, maxComparisons}, map[string]bool{"id": true}
	for _, input := range load.entries(inputs, "id") {
		name, kind := shortName(input.name), c.typeOf(input)
		value, isGiven := given[name]
		if declared[name] = true; !isGiven {
			unset = append(unset, name)
		}
		switch {
		case len(problems) == maxProblems, value == nil && load.member(input.Part, "default").Value != nil, c.fits(value, kind):
		case value == nil:
			problems = append(problems, fmt.Sprintf("%s is missing (%.200s)", name, describe(kind.Value)))
		default:
			written, _ := json.Marshal(value) // it was read as JSON
			problems = append(problems, fmt.Sprintf("%s must be %.200s, and is %.100s%s", name, describe(kind.Value), written, advice(kind.Value)))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(given)) {
		if declared[name] || strings.ContainsAny(name, "$:") || len(ignored) == maxIgnored {
			continue
		}
		// One file of parameters may serve several workflows, so only a near miss is an error. file1 is none of file2.
		ignored = append(ignored, name)
		if meant := text.NearestWithin(min(2, len(name)/5), name, unset); meant != "" && unnumbered(meant) != unnumbered(name) {
			problems = append(problems, fmt.Sprintf("%s is no input: did you mean %s?", name, meant))
		}
	}
	if len(problems) > 0 {
		return nil, errors.New("the parameters don't fit the workflow: " + strings.Join(problems, "; "))
	}
	return ignored, nil
}

func unnumbered(name string) string { return strings.TrimRight(name, "0123456789") }

// hasDirective reports whether the engine replaces an object by the content of a file.
func hasDirective(object map[string]any) bool {
	return object["$import"] != nil || object["$include"] != nil || object["$mixin"] != nil
}

// checker compares values with types. In doubt a value fits.
type checker struct {
	Loader
	left int // comparisons
}

// typeOf is the type of an input or a field, which may be written as its type alone.
func (c *checker) typeOf(e entry) Part {
	if kind := c.member(e.Part, "type"); e.object() != nil {
		return kind
	}
	return e.Part
}

func (c *checker) fits(value any, kind Part) bool {
	object, _ := value.(map[string]any)
	if c.left--; c.left < 0 || hasDirective(object) {
		return true
	}
	if union, is := kind.Value.([]any); is {
		return slices.ContainsFunc(union, func(one any) bool { return c.fits(value, Part{one, kind.File}) })
	}
	if name, optional := strings.CutSuffix(kind.text(), "?"); optional {
		return value == nil || c.fits(value, Part{Value: name})
	}
	if name, isList := strings.CutSuffix(kind.text(), "[]"); isList {
		return c.allFit(value, Part{Value: name})
	}
	switch kind.object()["type"] {
	case "array":
		return c.allFit(value, c.member(kind, "items"))
	case "enum":
		symbols, listed := kind.object()["symbols"].([]any)
		c.left -= len(symbols)
		word, isText := value.(string)
		return !listed || isText && slices.ContainsFunc(symbols, func(s any) bool { return shortName(fmt.Sprint(s)) == shortName(word) })
	case "record":
		fields := c.entries(c.member(kind, "fields"), "name")
		c.left -= len(fields)
		return object != nil && !slices.ContainsFunc(fields, func(field entry) bool {
			return field.object()["default"] == nil && !c.fits(object[shortName(field.name)], c.typeOf(field))
		})
	}
	return kind.text() == "" || fitsNamed(value, kind.text())
}

func (c *checker) allFit(value any, kind Part) bool {
	list, is := value.([]any)
	return is && !slices.ContainsFunc(list, func(item any) bool { return !c.fits(item, kind) })
}

// yamlNumber matches what is text in JSON, and may be a number to an engine that reads the YAML: 0123, 1_000, .inf.
var yamlNumber = text.Pattern(`(?i)^[-+]?(0[0-9xob]|[0-9.]+_|\.inf$|\.nan$)`)

func fitsNamed(value any, kind string) bool {
	word, isText := value.(string)
	number, isNumber := value.(json.Number)
	_, isBool := value.(bool) // a number too, to engines in Python
	switch kind {
	case "null":
		return value == nil
	case "boolean":
		return isBool
	case "string":
		return isText
	case "int", "long":
		return isNumber && !strings.ContainsAny(string(number), ".eE") || isBool || yamlNumber().MatchString(word)
	case "float", "double":
		return isNumber || isBool || yamlNumber().MatchString(word)
	case "File", "Directory":
		return Part{Value: value}.object()["class"] == kind
	}
	return value != nil // Any, or a type that the workflow defines
}

// describe writes a type as CWL's short form does.
func describe(kind any) string {
	switch kind := kind.(type) {
	case []any:
		var names []string
		for _, one := range kind {
			names = append(names, describe(one))
		}
		return strings.Join(names, " or ")
	case map[string]any:
		switch kind["type"] {
		case "array":
			return describe(kind["items"]) + "[]"
		case "enum":
			return describe(kind["symbols"])
		}
		return "a record with the declared fields"
	}
	return strings.TrimSuffix(fmt.Sprint(kind), "?")
}

func advice(kind any) string {
	if class := strings.TrimRight(describe(kind), "[]"); class == "File" || class == "Directory" {
		return fmt.Sprintf(" (a %s is written {class: %[1]s, location: NAME})", class)
	}
	return ""
}
