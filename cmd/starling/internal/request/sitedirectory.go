package request

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"starling/api/ivoa"
	"starling/cmd/starling/internal/display"
	"starling/cmd/starling/internal/upload"
)

// SiteDirectory is a directory of a home or a store that is mounted itself as the job's working directory.
type SiteDirectory struct {
	// Name is how messages call it.
	Name string
	At   ivoa.Stored
	// Below is its subdirectory that stands for the one where the command was typed; "": itself.
	Below string
	// Has reports which of some paths it has. They are relative to where the command was typed.
	Has func(names ...string) (map[string]bool, error)
	// Script is the job's path of a job script that lies only there; "": none.
	Script string
}

// Local files go into a volume of their own, so that jobs with different versions of a script don't disturb each other.
// Their archive has a name: nodes take one without for an uploaded working directory, and would track its changes.
const (
	localVolume  = "/starling-local"
	localArchive = "files/"
)

// Interpreters are the programs that run scripts, by the extensions of their names.
var Interpreters = map[string]string{".sh": "bash", ".bash": "bash", ".py": "python3", ".pl": "perl", ".R": "Rscript"}

// chooseLocal finds the local files that a command names, and points the command at their copies. Of a name that the
// site's directory has too, only a script is sent: anything else may be data that the jobs there have changed. The node
// applies that rule again when the job starts, to the files that were sent.
func (b *builder) chooseLocal(w *Wish) {
	if w.Site == nil && w.ScriptOnly {
		b.wrong("--script-only", errors.New("it applies only to jobs that work in a directory at a site: add --workdir home@SITE:PATH"))
	}
	if w.Site == nil || w.Notebook {
		return
	}
	all := localMentions(*w)
	var names, sent, shared, missing []string
	for _, m := range all {
		names = append(names, m.name)
	}
	atSite, err := w.Site.Has(names...)
	if err != nil {
		b.err = cmp.Or[error](b.err, Unsent{err})
		return
	}
	b.localFiles, w.Command = map[string]string{}, slices.Clone(w.Command)
	for _, m := range all {
		switch sendable := !w.ScriptOnly && !m.loose && isRegular(m.name); {
		case sendable && (!atSite[m.name] || isScript(m.name)):
			sent, b.localFiles[filepath.Clean(m.name)] = append(sent, m.name), m.name
			w.Command[m.word] = replaceName(w.Command[m.word], m.name, ivoa.LocalPath(m.name))
		case sendable:
			shared = append(shared, m.name)
		case !atSite[m.name]:
			missing = append(missing, m.name)
		}
	}
	some := func(names []string) string {
		return display.Some(slices.Compact(slices.Sorted(slices.Values(names))), 3)
	}
	if len(missing) > 0 {
		b.hint("not uploaded, and not in %s: %s; `starling cp -r` copies files there", w.Site.Name, some(missing))
	}
	if len(shared) > 0 {
		b.hint("the job uses the site's %s, not your local copy", some(shared))
	}
	if len(sent) > 0 {
		b.told("--workdir")(fmt.Sprintf("the job can read your local %s in %s", some(sent), ivoa.LocalFilesDir))
	}
	b.script = scriptPlace{name: w.Site.Script}
	if w.Script != "" && w.Site.Script == "" {
		name := filepath.Clean(w.Script)
		if !filepath.IsLocal(name) {
			for name = filepath.Base(name); b.localFiles[name] != ""; {
				name = "script-" + name
			}
		}
		b.localFiles[name], b.script.name = w.Script, ivoa.LocalPath(name)
	}
}

// localMentions returns the mentions of files here that a job in a site's directory may read, other than its script.
func localMentions(w Wish) []mention {
	all := mentions(w.Command)
	for _, name := range w.Reads { // the launcher opens these in the directory
		all = append(all, mention{name: name, loose: true})
	}
	target := copyTarget(w.Command)
	return slices.DeleteFunc(all, func(m mention) bool {
		if m.word == target && isRegular(m.name) { // an old result, whose upload would be read-only
			return true
		}
		isBelow := filepath.IsLocal(m.name) && filepath.Clean(m.name) != "."
		return m.written || m.name == w.Script || !isBelow || !exists(m.name) || m.loose && !looksLikePath(m.name)
	})
}

// copyTarget returns the index of the word that a cp or mv writes to, or -1.
func copyTarget(command []string) int {
	if len(command) < 3 || !slices.Contains([]string{"cp", "mv"}, path.Base(command[0])) {
		return -1
	}
	target := -1
	for i, word := range command {
		switch isLong := strings.HasPrefix(word, "--"); {
		case !strings.HasPrefix(word, "-"):
			target = i
		case strings.HasPrefix(word, "--t"), !isLong && strings.Contains(word, "t"): // with --target-directory, all files are read
			return -1
		}
	}
	return target
}

// uploadsThatGiveWay tells the node which of the local files are no scripts; nil if all are.
func (b *builder) uploadsThatGiveWay(w Wish) *ivoa.LocalFiles {
	local := &ivoa.LocalFiles{Site: path.Join(Workdir, w.Site.Below)}
	for _, name := range slices.Sorted(maps.Keys(b.localFiles)) {
		if file := b.localFiles[name]; file == w.Script || isScript(file) {
			local.Scripts = append(local.Scripts, name)
		} else {
			local.Names = append(local.Names, file)
		}
	}
	if len(local.Names) == 0 {
		return nil
	}
	return local
}

func isScript(file string) bool {
	return Interpreters[filepath.Ext(file)] != "" || strings.HasPrefix(strings.TrimPrefix(smallText(file), ByteOrderMark), "#!")
}

// replaceName replaces the first whole name in a word of a command, but not the key of KEY=VALUE.
func replaceName(word, name, by string) string {
	for at := range len(word) {
		rest, found := strings.CutPrefix(word[at:], name)
		if found && (at == 0 || isSeparator(rune(word[at-1]))) && (rest == "" || rest[0] != '=' && isSeparator(rune(rest[0]))) {
			return word[:at] + by + rest
		}
	}
	return word
}

// startAtSite mounts the site's directory, and the local files beside it.
func (b *builder) startAtSite(w Wish) {
	if w.Sync != nil {
		b.wrong("--sync", fmt.Errorf("the job changes %s itself, not a copy, so there is nothing to sync; download it with `starling cp -r %[1]s .`", w.Site.Name))
	}
	dir := simpleData(w.Site.At.Location().Unredacted())
	dir.NeedMeta().Name = b.unique("workdir")
	b.request.Data = append(b.request.Data, dir)
	b.mount(dir.Name(), Workdir, ivoa.ReadWrite)
	b.setting().Workdir = Workdir
	for _, job := range slices.Concat(w.After, w.AfterAny, w.AfterEach) { // for its provenance
		if id, _, _ := strings.Cut(job, "_"); !slices.Contains(b.request.Synced, id) {
			b.request.Synced = append(b.request.Synced, id)
		}
	}
	if len(b.localFiles) == 0 {
		return
	}
	b.setting().LocalFiles = b.uploadsThatGiveWay(w)
	tree, err := upload.Renamed(b.localFiles)
	if err != nil {
		b.wrong("upload the files named in the command", err)
		return
	}
	var names []string
	for _, file := range b.localFiles {
		if names = append(names, file); file == w.Marked || markedProgram([]string{"./" + file}) != "" {
			tree.Skip(file, int64(len(ByteOrderMark)))
		}
	}
	slices.Sort(names)
	label := strings.Join(names, ", ")
	b.describe(tree, label)
	for _, p := range tree.Parcels(localArchive, label) {
		b.read(b.bring(p, "").Name(), localVolume)
	}
}

// checkMounts refuses volumes within the site's directory. They would hide its files, and leave their mount points there.
func (b *builder) checkMounts(w Wish) {
	if w.Site == nil {
		return
	}
	within := func(at string) bool { return !path.IsAbs(at) || strings.HasPrefix(path.Clean(at)+"/", Workdir+"/") }
	for _, at := range w.Outputs {
		if within(at) {
			b.wrong("--output", fmt.Errorf("everything that the job writes in %s stays there; to keep separate results, name a directory such as /output", w.Site.Name))
		}
	}
	for flag, inputs := range map[string][]string{"--data": w.Data, "--each": w.Each} {
		for _, input := range inputs {
			if _, at := splitMount(input); within(at) && !exists(input) {
				b.wrong(flag, fmt.Errorf("%s would hide a part of %s: choose a path outside %s", at, w.Site.Name, Workdir))
			}
		}
	}
}

// eachInPlace has the runs use files of the site's directory where they lie, unless copies are asked for.
func (b *builder) eachInPlace(w Wish, all *sources) {
	if w.Site != nil && len(all.local) > 0 {
		b.hint("--each: the runs get copies of your local %s;\nfor the site's files, write --each '%sPATTERN'",
			display.Some(all.local, 3), w.Site.Name+strings.TrimPrefix(w.Site.Below+"/", "/"))
	}
	if w.Site == nil || all.at != defaultInput || slices.Contains(w.Writable, defaultInput) {
		return
	}
	inside, outside := false, len(all.local) > 0
	for _, source := range all.remote {
		_, isSimple := source.data.(*ivoa.SimpleDataResource)
		outside = outside || !isSimple
		locations := ivoa.ItemLocations(strings.Join(source.Items, " "))
		if isSimple && source.Items == nil {
			locations = append(locations, ivoa.LocationOf(source.data))
		}
		for _, location := range locations {
			_, is := location.PathIn(w.Site.At)
			inside, outside = inside || is, outside || !is
		}
	}
	if inside && outside {
		b.wrong("--each", errors.New("only some of the files are in --workdir: make two arrays, one for those files and one for the rest"))
	}
	if inside {
		all.at = Workdir
	}
}

// notebookAtSite returns the job's path of a notebook in the site's directory. A local one could not be saved.
func notebookAtSite(w Wish, name string) (string, error) {
	if filepath.IsLocal(name) {
		atSite, err := w.Site.Has(name)
		if err != nil {
			return "", Unsent{err}
		}
		if atSite[name] || len(w.After)+len(w.AfterAny) > 0 && !exists(name) {
			return name, nil
		}
	}
	return "", fmt.Errorf("there is no notebook %s in %s: `starling cp` uploads a notebook", name, w.Site.Name)
}
