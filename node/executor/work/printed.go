package work

import (
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"

	"starling/api/despatch"
)

// settingOf reads what an executable says of its output. What can't be read its backend has
// refused.
func settingOf(run *despatch.Run) Setting {
	var has struct{ Setting }
	if json.Unmarshal(run.Executable, &has) != nil {
		return Setting{}
	}
	return has.Setting
}

// copyPrinted writes what a run has printed to the files of the session that its user wants.
func (a *Attempt) copyPrinted(set Setting, step despatch.Step) error {
	outputs := []struct {
		to, from string
		part     despatch.Part
	}{{set.Stdout, StdoutFile, step.Stdout}, {set.Stderr, StderrFile, step.Stderr}}
	for n, o := range outputs {
		if o.to == "" {
			continue
		}
		both := n == 1 && o.to == set.Stdout // the one behind the other
		if err := a.copyPart(o.to, o.from, o.part, both); err != nil {
			return fmt.Errorf("the program's output can't be written to %s: %w", o.to, reason(err))
		}
	}
	return nil
}

// copyPart writes a part of a file of the attempt to one of the session's, which programs have
// left there as anything.
func (a *Attempt) copyPart(to, from string, part despatch.Part, behind bool) error {
	if _, err := a.inVolume(to); err != nil {
		return err
	}
	name, err := relative(to)
	if err != nil {
		return err
	}
	if !a.Mounts.inWritable(name) {
		return errors.New("its volume is read-only")
	}
	if err := makeOpen(a.Dir.Work(), path.Dir(name)); err != nil {
		return err
	}
	root, err := os.OpenRoot(a.Dir.Work())
	if err != nil {
		return err
	}
	defer root.Close()
	how := os.O_WRONLY | os.O_APPEND
	if !behind {
		if err := root.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		how |= os.O_CREATE | os.O_EXCL
	}
	in, err := os.Open(a.Dir.Join(from))
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := root.OpenFile(name, how, 0o666)
	if err != nil {
		return err
	}
	_, err = io.Copy(out, io.NewSectionReader(in, part.From, part.To-part.From))
	return errors.Join(err, out.Close())
}
