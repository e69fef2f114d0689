package crate

import (
	"crypto/sha256"
	"fmt"
	"path"
	"slices"
)

// Links and printed output are not among an action's results: clients of the first release with crates would report
// them as new. Each has a collection, which is absent if a site doesn't know them.

func (e *encoder) addLinks(j *Job) {
	e.addOutputs(j, linksID, "Symbolic links among the results", func(run *Job) (links []*entity, known bool) {
		for _, link := range run.Links {
			links = append(links, &entity{Name: string(link.Path), EncodingFormat: linkType, Text: escape(string(link.Target))})
		}
		return links, run.LinksListed
	})
}

func (e *encoder) addPrinted(j *Job) {
	empty := fmt.Sprintf("%x", sha256.Sum256(nil))
	e.addOutputs(j, printedID, "Standard output, where no files were written", func(run *Job) ([]*entity, bool) {
		if len(run.Results) > 0 || run.Printed == empty {
			return nil, true
		}
		return []*entity{{Name: "(standard output)", SHA256: run.Printed}}, run.Printed != ""
	})
}

func (e *encoder) addOutputs(j *Job, id, name string, of func(run *Job) (outputs []*entity, known bool)) {
	var all []*entity
	for _, run := range slices.DeleteFunc(e.runsOf(j), func(run *Job) bool { return len(run.Attempts) == 0 }) {
		outputs, known := of(run)
		if !known {
			return
		}
		for _, output := range outputs {
			if j.Array {
				output.Name = path.Join(run.Run, output.Name)
			}
			all = append(all, output)
		}
	}
	collection := &entity{ID: id, Type: "CreativeWork", Name: name, About: refs{{jobPrefix + j.ID}}}
	e.root.Mentions = append(e.root.Mentions, e.add(collection))
	for _, output := range all {
		output.ID, output.Type, output.AlternateName = id+"/"+escape(output.Name), "CreativeWork", output.Name
		collection.HasPart = append(collection.HasPart, e.add(output))
	}
}

// outputs returns the targets or checksums in a collection by their names; nil if the crate lacks it.
func (g graph) outputs(id string) map[string]string {
	collection, found := g[id]
	if !found {
		return nil
	}
	outputs := map[string]string{}
	for _, part := range collection.HasPart {
		n := g[part.ID]
		outputs[n.AlternateName] = n.SHA256 + n.Text
	}
	return outputs
}
