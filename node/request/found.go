package request

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strconv"
	"strings"
	"unicode"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/catalogue"
	"starling/node/store"
	"starling/scheduling/transfer"
)

// What catalogues have found of data (package catalogue): a single file, or the many of a
// dataset, each of which is fetched by itself.

// filesOf are the files of data that have several, or one with a name of its own; none: the data
// are a single file, or nobody has found any.
func filesOf(d ivoa.DataResource) []ivoa.FoundFile {
	found := d.Place().Found
	if found == nil || len(found.Files) == 1 && found.Files[0].Name == "" {
		return nil
	}
	return found.Files
}

// checkFound checks what a catalogue, or another node, says of data.
func checkFound(d ivoa.DataResource) error {
	found := d.Place().Found
	if found == nil {
		return nil
	}
	if len(found.Files) == 0 || len(found.Files) > catalogue.MostFiles {
		return fmt.Errorf("a catalogue names %d files, and there can be from 1 to %d", len(found.Files), catalogue.MostFiles)
	}
	for _, f := range found.Files {
		if name := f.Name; name != "" && (!fs.ValidPath(name) || name == "." || len(name) > maxFileName || strings.ContainsFunc(name, unicode.IsControl)) {
			return fmt.Errorf("a catalogue has a file %.80q, which no directory can have", name)
		}
		for _, bytes := range []int64{f.Size, f.About} {
			if bytes < 0 || bytes > ivoa.LargestFile {
				return fmt.Errorf("a catalogue has a file of %d bytes", bytes)
			}
		}
		for _, c := range f.Copies {
			if ivoa.HolderOf(c.Location) != "" {
				return errors.New("a catalogue has a file at a node: what users have sent there is in no catalogue")
			}
		}
		for _, sum := range f.Checksums {
			if _, err := ivoa.NewChecksum(sum.Type, sum.Value); err != nil {
				return fmt.Errorf("a catalogue has a checksum that can't be compared: %w", err)
			}
		}
	}
	return nil
}

// maxFileName bounds the path of a file in a dataset, in bytes.
const maxFileName = 1000

// copiesOfFile are the places of a file. The site's own elements know URLs of those that have none.
func copiesOfFile(f ivoa.FoundFile) []copied {
	var all []copied
	for i, c := range f.Copies {
		if c.Tape { // it can't be fetched before it has been read from there
			continue
		}
		at := copied{source: c.Element, location: c.Location, place: i}
		if at.source == "" {
			at.source, at.host = URLHost(c.Location), true
		}
		if at.source != "" {
			all = append(all, at)
		}
	}
	return all
}

// partsOf are the files of data as transfers know them, with the copies of each that count here,
// and those that a site has beside.
func partsOf(files []ivoa.FoundFile, beside func([]copied, despatch.Stage) []copied) (parts []transfer.Item, copies [][]copied) {
	for _, f := range files {
		found := fetchable(copiesOfFile(f))
		if beside != nil {
			found = beside(found, fileStage(despatch.Stage{}, f))
		}
		bytes, _ := f.Bytes()
		parts, copies = append(parts, transfer.Item{Name: f.Name, Bytes: bytes, Sources: sourcesOf(found)}), append(copies, found)
	}
	return parts, copies
}

// together are parts with those of the same places as one, for whoever only wants to know how long
// they take.
func together(parts []transfer.Item) (fewer []transfer.Item) {
	at := map[string]int{}
	for _, p := range parts {
		places := strings.Join(p.Sources, "\x00")
		i, known := at[places]
		if !known || p.Bytes == 0 || fewer[i].Bytes == 0 { // what is unknown stays so
			at[places] = len(fewer)
			fewer = append(fewer, p)
			continue
		}
		fewer[i].Bytes += p.Bytes
	}
	return fewer
}

// stageFiles says how the files of data come: the chosen copy of each.
func (q *Parsed) stageFiles(s *store.Staging, kind string, copies [][]copied, choices []int) {
	for i, choice := range choices {
		if choice < 0 {
			s.Files = append(s.Files, -1)
			q.DataKinds = AddOnce(q.DataKinds, kind)
			continue
		}
		c := copies[i][choice]
		s.Files, s.Host = append(s.Files, c.place), c.host && !s.Local
		q.DataKinds = AddOnce(q.DataKinds, stagingNeeds(kind, c.location))
	}
	q.DataKinds = AddOnce(q.DataKinds, despatch.KindTask) // whose executors take names and places of files
}

// FileLocations are the URLs from which the files of data are fetched that have several.
func FileLocations(d ivoa.DataResource, s store.Staging) (all []string) {
	for i, f := range filesOf(d) {
		if i < len(s.Files) && s.Files[i] >= 0 && s.Files[i] < len(f.Copies) {
			all = append(all, f.Copies[s.Files[i]].Location)
		}
	}
	return all
}

// stagesOf is an action for each file of data that have several, made of that for the data.
func stagesOf(whole despatch.Stage, n int, files []ivoa.FoundFile, chosen []int) (staging []despatch.Action) {
	for i, f := range files {
		stage := fileStage(whole, f)
		if i < len(chosen) && chosen[i] >= 0 && chosen[i] < len(f.Copies) {
			stage.Location = f.Copies[chosen[i]].Location
		}
		if whole.Path != "" {
			stage.Path = path.Join(whole.Path, path.Dir(f.Name))
		}
		stage.File = path.Base(f.Name)
		staging = append(staging, despatch.Action{ID: StagePrefix + strconv.Itoa(n) + "-" + strconv.Itoa(i+1), Kind: despatch.ActionStageData, Stage: &stage})
	}
	return staging
}

// fileStage says of a file what to expect, as whole does of the data that have it.
func fileStage(whole despatch.Stage, f ivoa.FoundFile) despatch.Stage {
	whole.Bytes, whole.Location = f.Size, ""
	whole.SHA256, whole.Checksums = checksumsOfFile(f)
	return whole
}

// Staged is what an action stages: a piece of the session's data, counted from 1, and which of its
// files; 0 for any other action. A single file is the last of its data.
func Staged(s *store.Session, action string) (n int, last bool) {
	number, staging := strings.CutPrefix(action, StagePrefix)
	number, file, _ := strings.Cut(number, "-")
	n, err := strconv.Atoi(number)
	if !staging || err != nil || n < 1 || n > len(s.Staging) {
		return 0, false
	}
	files := len(s.Staging[n-1].Files)
	return n, files == 0 && file == "" || file == strconv.Itoa(files)
}
