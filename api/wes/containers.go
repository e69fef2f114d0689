package wes

import (
	"cmp"
	"io"
	"net/url"
	"path"
	"slices"
	"strings"

	"starling/api/internal/web"
	"starling/api/ivoa"
)

// noteContainers finds the containers that a CWL workflow's attachments require, as `starling run` does in its
// files: they decide the engine, and whether any site can run the workflow. All documents together are read within
// the limits of one request. The engine checks what can't be read here, before its first step.
func (h *Handlers) noteContainers(v *web.Context, w *ivoa.Workflow) {
	if !strings.EqualFold(w.Type, "CWL") {
		return
	}
	f := imageFinder{unread: map[string]string{}, left: ivoa.DefaultLimits()}
	f.open = func(sha256 string) (io.ReadCloser, error) { return h.Broker.Sent(v.Caller, sha256) }
	for _, a := range w.Attachments {
		if sent, is, err := ivoa.ParseSent(a.Location); is && err == nil {
			f.unread[a.Name] = sent.SHA256
		}
	}
	f.process(f.load(w.URL, ""))
	if len(f.images) > 0 {
		w.Containers, w.Images = ivoa.ContainersRequired, slices.Compact(slices.Sorted(slices.Values(f.images)))
	}
}

// imageFinder follows the steps of a workflow through its attachments.
type imageFinder struct {
	open   func(sha256 string) (io.ReadCloser, error)
	unread map[string]string // checksums, by the attachment's name
	left   ivoa.Limits       // the bytes and values that may still be read
	images []string
}

// part is a value in an attachment. It is empty if there is nothing to read.
type part struct {
	ivoa.Node
	file string
}

// load reads the attachment that a reference in another names, unless it has been read before.
func (f *imageFinder) load(reference, from string) part {
	name, _, _ := strings.Cut(reference, "#")
	if plain, err := url.PathUnescape(name); err == nil {
		name = plain
	}
	name = path.Join(path.Dir(from), name)
	sum, found := f.unread[name]
	if !found || f.left.Bytes <= 0 || f.left.Values <= 0 {
		return part{}
	}
	delete(f.unread, name)
	document, err := f.read(sum)
	if err != nil { // which may have cost all that was left
		clear(f.unread)
	}
	f.left.Values -= countValues(document)
	return f.resolve(part{document, name})
}

func (f *imageFinder) read(sha256 string) (ivoa.Node, error) {
	file, err := f.open(sha256)
	if err != nil {
		return ivoa.Node{}, err
	}
	defer file.Close()
	limits := f.left
	text, err := io.ReadAll(io.LimitReader(file, int64(limits.Bytes)+1))
	if err != nil {
		return ivoa.Node{}, err
	}
	f.left.Bytes -= len(text)
	return ivoa.ReadYAML(text, limits)
}

func countValues(n ivoa.Node) int {
	count := 1
	for _, item := range n.Items {
		count += countValues(item)
	}
	return count
}

// resolve replaces an $import by its document.
func (f *imageFinder) resolve(p part) part {
	if imported := p.Member("$import"); imported != nil {
		return f.load(imported.Text, p.file)
	}
	return p
}

func (f *imageFinder) member(p part, name string) part {
	if value := p.Member(name); value != nil {
		return f.resolve(part{*value, p.file})
	}
	return part{}
}

// process looks through a workflow, a step or a tool. CWL writes collections as lists, or as maps by name.
func (f *imageFinder) process(p part) {
	requirements := f.member(p, "requirements")
	for i, item := range requirements.Items {
		r := f.resolve(part{item, requirements.file})
		class := f.member(r, "class").Text
		if requirements.Form == ivoa.ObjectForm {
			class = requirements.Names[i]
		}
		if class == "DockerRequirement" {
			f.noteImage(r)
		}
	}
	for _, name := range []string{"$graph", "steps"} {
		inner := f.member(p, name)
		for _, item := range inner.Items {
			f.process(f.resolve(part{item, inner.file}))
		}
	}
	run := f.member(p, "run")
	if run.Text != "" {
		run = f.load(run.Text, run.file)
	}
	if run.Form == ivoa.ObjectForm {
		f.process(run)
	}
}

// noteImage notes the image of a DockerRequirement; "" if it has to be built. One that couldn't be read is left out.
func (f *imageFinder) noteImage(requirement part) {
	if requirement.Form == ivoa.ObjectForm {
		f.images = append(f.images, cmp.Or(f.member(requirement, "dockerPull").Text, f.member(requirement, "dockerImageId").Text))
	}
}
