package workflow

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"

	"go.yaml.in/yaml/v3"

	"starling/federation/text"
)

// converter turns YAML into the values of JSON, for engines that read nothing else and for nodes
// of earlier releases. It interprets as little as it can: a number keeps its digits, and what YAML
// readers disagree on (0123, 1_000, 2024-03-01, 12:30:00) stays the text that was written.
type converter struct{ values, depth int }

// Aliases can make a small document huge, or endless.
const (
	maxValues = 1 << 22
	maxDepth  = 100
)

func (c *converter) value(node *yaml.Node) (any, error) {
	c.values++
	c.depth++
	defer func() { c.depth-- }()
	if c.values > maxValues || c.depth > maxDepth {
		return nil, fmt.Errorf("line %d: there are too many values, or they are nested too deeply", node.Line)
	}
	switch node = resolve(node); node.Kind {
	case yaml.SequenceNode:
		return c.list(node)
	case yaml.MappingNode:
		return c.object(node)
	}
	return scalar(node), nil
}

func (c *converter) list(node *yaml.Node) (_ any, err error) {
	list := make([]any, len(node.Content))
	for i, item := range node.Content {
		if list[i], err = c.value(item); err != nil {
			return nil, err
		}
	}
	return list, nil
}

func (c *converter) object(node *yaml.Node) (any, error) {
	all, err := members(node)
	if err != nil {
		return nil, err
	}
	object := make(map[string]any, len(all))
	for name, member := range all {
		if object[name], err = c.value(member); err != nil {
			return nil, err
		}
	}
	return object, nil
}

// members returns the values of a mapping by their keys, with those that merge keys (<<) add.
func members(mapping *yaml.Node) (map[string]*yaml.Node, error) {
	all := map[string]*yaml.Node{}
	return all, merge(all, mapping, map[*yaml.Node]bool{})
}

// merge adds the members of a mapping whose keys aren't taken.
func merge(into map[string]*yaml.Node, mapping *yaml.Node, merged map[*yaml.Node]bool) error {
	if merged[mapping] {
		return nil
	}
	if merged[mapping] = true; mapping.Kind != yaml.MappingNode {
		return fmt.Errorf("line %d: << can only merge mappings", mapping.Line)
	}
	var bases []*yaml.Node
	own := map[string]bool{}
	for i := 0; i+1 < len(mapping.Content); i += 2 {
		key, value := resolve(mapping.Content[i]), mapping.Content[i+1]
		switch {
		case key.Kind != yaml.ScalarNode:
			return fmt.Errorf("line %d: a key must be a name or a number", key.Line)
		case key.ShortTag() == "!!merge" && resolve(value).Kind == yaml.SequenceNode:
			bases = append(bases, resolve(value).Content...)
		case key.ShortTag() == "!!merge":
			bases = append(bases, value)
		case own[key.Value]:
			return fmt.Errorf("line %d: %s is given twice", key.Line, key.Value)
		case into[key.Value] == nil:
			into[key.Value] = value
		}
		own[key.Value] = true
	}
	for _, base := range bases {
		if err := merge(into, resolve(base), merged); err != nil {
			return err
		}
	}
	return nil
}

func resolve(node *yaml.Node) *yaml.Node {
	if node.Kind == yaml.AliasNode {
		return node.Alias
	}
	return node
}

// decimal is a number in a notation that all YAML readers take alike, or that JSON has.
var decimal = text.Pattern(`^(?:\+|(-))?(?:(0|[1-9][0-9]*)(\.[0-9]*)?|(\.[0-9]+))([eE][-+]?[0-9]+)?$`)

func scalar(node *yaml.Node) any {
	tag := node.ShortTag()
	number := decimal().FindStringSubmatch(node.Value)
	switch {
	case tag == "!!null":
		return nil
	case tag == "!!bool":
		return strings.EqualFold(node.Value, "true")
	case number == nil, node.Style != 0 && tag != "!!int" && tag != "!!float":
		return node.Value
	}
	sign, whole, fraction, exponent := number[1], cmp.Or(number[2], "0"), number[3]+number[4], number[5]
	if fraction == "." {
		fraction = ".0"
	}
	return json.Number(sign + whole + fraction + exponent)
}
