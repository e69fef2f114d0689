package cwl

import (
	"maps"
	"slices"
	"strings"
)

// Part is a value in a document, as YAML or JSON decode it. It is empty if there is nothing to read.
type Part struct {
	Value any
	File  string
}

// Loader returns the document that a reference in a file names.
type Loader func(reference, from string) Part

// maxImports bounds a chain of documents that consist of an $import, which may be a circle.
const maxImports = 10

func (p Part) text() string {
	text, _ := p.Value.(string)
	return text
}

func (p Part) object() map[string]any {
	object, _ := p.Value.(map[string]any)
	return object
}

// resolve replaces an $import by its document.
func (load Loader) resolve(p Part) Part {
	for range maxImports {
		reference, imports := p.object()["$import"].(string)
		if !imports {
			return p
		}
		p = load(reference, p.File)
	}
	return Part{}
}

func (load Loader) member(p Part, name string) Part {
	if mixin, found := p.object()["$mixin"].(string); found && p.object()[name] == nil {
		p = load(mixin, p.File)
	}
	return load.resolve(Part{p.object()[name], p.File})
}

// entry is a requirement, an input or a step.
type entry struct {
	name string
	Part
}

// entries reads a collection. CWL writes it as a map by name, or as a list of objects that have their names in key.
func (load Loader) entries(collection Part, key string) (all []entry) {
	list, _ := collection.Value.([]any)
	for _, item := range list {
		p := load.resolve(Part{item, collection.File})
		all = append(all, entry{load.member(p, key).text(), p})
	}
	for _, name := range slices.Sorted(maps.Keys(collection.object())) {
		all = append(all, entry{name, load.member(collection, name)})
	}
	return all
}

// shortName is an identifier without its document and its process: x for #main/x.
func shortName(id string) string { return id[strings.LastIndexAny(id, "#/")+1:] }
