package tes

import (
	"fmt"
	"net/http"
	"path"
	"slices"
	"strconv"
	"strings"

	"starling/api/internal/web"
	"starling/api/ivoa"
)

// check looks for members of a task that nothing can be made of. What images, programs and
// amounts a site takes is the broker's to say.
func (t *Task) check() error {
	if len(t.Executors) == 0 {
		return web.Invalid("/executors", "a task has at least one executor")
	}
	c := checker{}
	for i, e := range t.Executors {
		c.executor(at("/executors", i), e)
	}
	for i, in := range t.Inputs {
		c.input(at("/inputs", i), in)
	}
	for i, out := range t.Outputs {
		c.output(at("/outputs", i), out)
	}
	for i, volume := range t.Volumes {
		c.path(at("/volumes", i), volume, true)
		c.volume(at("/volumes", i), path.Clean(volume))
	}
	c.resources(t.Resources)
	return c.err
}

// checkSize refuses a task that has more than limit bytes without the content of its inputs.
func (t *Task) checkSize(limit int) error {
	kept, err := t.keep(make([]ivoa.Location, len(t.Inputs)))
	if err != nil || len(kept) <= limit {
		return err
	}
	return &web.Fault{Status: http.StatusRequestEntityTooLarge, Code: "too-large", Detail: fmt.Sprintf(
		"the task has %d bytes without the content of its inputs, and may have %d; move long texts into an input, or name directories instead of their files",
		len(kept), limit)}
}

func at(list string, i int) string { return list + "/" + strconv.Itoa(i) }

// checker keeps the first fault.
type checker struct{ err error }

func (c *checker) wrong(field, format string, values ...any) {
	if c.err == nil {
		c.err = web.Invalid(field, fmt.Sprintf(format, values...))
	}
}

func (c *checker) executor(at string, e Executor) {
	if e.Image == "" {
		c.wrong(at+"/image", "name the image of the container to run in")
	}
	if len(e.Command) == 0 || e.Command[0] == "" {
		c.wrong(at+"/command", "name the program to run, and its arguments")
	}
	if e.Workdir != "" {
		c.path(at+"/workdir", e.Workdir, true)
	}
	if e.Stdin != "" {
		c.path(at+"/stdin", e.Stdin, false)
	}
	if e.Stdout != "" {
		c.path(at+"/stdout", e.Stdout, false)
		c.volume(at+"/stdout", above(e.Stdout))
	}
	if e.Stderr != "" {
		c.path(at+"/stderr", e.Stderr, false)
		c.volume(at+"/stderr", above(e.Stderr))
	}
}

func (c *checker) input(at string, in Input) {
	c.fileType(at, in.Type)
	if in.URL.IsZero() && in.Content == nil {
		c.wrong(at+"/url", "say where the input is, or send its content")
	}
	if in.Content != nil && in.Type == Directory {
		c.wrong(at+"/content", "a directory has no content: send its files")
	}
	c.path(at+"/path", in.Path, in.Type == Directory)
	c.volume(at+"/path", in.directory())
}

func (c *checker) output(at string, out Output) {
	c.fileType(at, out.Type)
	if out.URL.IsZero() {
		c.wrong(at+"/url", "say where the output is to be sent")
	}
	c.path(at+"/path", out.Path, out.Type == Directory)
	c.volume(at+"/path", out.directory())
	switch {
	case !out.several():
	case out.PathPrefix == "":
		c.wrong(at+"/path_prefix", "the path has wildcards: say which beginning of it is not to be in the URLs")
	case !strings.HasPrefix(out.Path, out.PathPrefix):
		c.wrong(at+"/path_prefix", "the path doesn't begin with it")
	}
}

func (c *checker) fileType(at string, t FileType) {
	if t != "" && t != File && t != Directory {
		c.wrong(at+"/type", "want FILE or DIRECTORY")
	}
}

// path looks whether a path can be one of a file, or of a directory.
func (c *checker) path(field, name string, directory bool) {
	switch {
	case !strings.HasPrefix(name, "/") || strings.ContainsRune(name, 0) || slices.Contains(strings.Split(name, "/"), ".."):
		c.wrong(field, "want an absolute path without ..")
	case !directory && strings.HasSuffix(name, "/"):
		c.wrong(field, "this is the path of a directory: leave out the slash at its end, or say so by the type DIRECTORY")
	}
}

func (c *checker) volume(field, dir string) {
	if hides(dir) {
		c.wrong(field, "the image's own files are in %s: use another directory, such as /data", dir)
	}
}

// systemDirectories are those that no container starts without. A session's volume at one of
// them would hide what the image has there.
var systemDirectories = []string{
	"/", "/bin", "/etc", "/lib", "/lib32", "/lib64", "/sbin", "/usr", "/usr/bin", "/usr/lib", "/usr/local", "/usr/local/bin", "/usr/local/lib", "/usr/sbin",
}

func hides(dir string) bool {
	first, _, _ := strings.Cut(strings.TrimPrefix(dir, "/"), "/")
	return slices.Contains(systemDirectories, dir) || slices.Contains([]string{"dev", "proc", "sys"}, first)
}

func (c *checker) resources(r *Resources) {
	if r == nil {
		return
	}
	c.amount("cpu_cores", Number(r.CPUCores))
	c.amount("ram_gb", r.RAM)
	c.amount("disk_gb", r.Disk)
}

func (c *checker) amount(name string, amount Number) {
	if amount < 0 || amount > 1<<31 {
		c.wrong("/resources/"+name, "want a number from 0")
	}
}
