package request

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/data/catalogue"
	"starling/node/store"
	"starling/scheduling/bandwidth"
)

// What catalogues have found of data (package catalogue): a single file, or the many of a
// dataset, each of which is fetched by itself.

// filesOf are the files of data that have several, or one with a name of its own, or the groups of a
// large dataset; none: the data are a single file, or nobody has found any.
func filesOf(d ivoa.DataResource) []ivoa.FoundFile {
	found := d.Place().Found
	if found == nil || len(found.Files) == 1 && found.Files[0].Name == "" {
		return nil
	}
	return found.Parts()
}

// checkFound checks what a catalogue, or another node, says of data.
func checkFound(d ivoa.DataResource) error {
	found := d.Place().Found
	if found == nil {
		return nil
	}
	if _, uploaded := found.List.Upload(); !found.List.IsZero() && (!uploaded || len(found.Files) > 0) {
		return errors.New("the dataset's file list isn't stored at any node")
	}
	if len(found.Parts()) == 0 || len(found.Parts()) > catalogue.MaxInline {
		return fmt.Errorf("a catalogue lists %d files, but the number must be from 1 to %d", len(found.Parts()), catalogue.MaxInline)
	}
	for _, f := range found.Parts() {
		if err := catalogue.CheckFile(f); err != nil {
			return err
		}
	}
	if found.Count() > catalogue.MostFiles {
		return catalogue.ErrTooMany
	}
	return nil
}

// copiesOfFile are the places of a file. The site's own elements know URLs of those that have none.
func copiesOfFile(f ivoa.FoundFile) []copied {
	var all []copied
	for i, c := range f.Copies {
		if c.Tape { // it can't be fetched before it has been read from there
			continue
		}
		at := copied{source: c.Element, location: c.At(), place: i}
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
func partsOf(files []ivoa.FoundFile, beside func([]copied, despatch.Stage) []copied) (parts []bandwidth.Item, copies [][]copied) {
	for _, f := range files {
		found := fetchable(copiesOfFile(f))
		if beside != nil {
			found = beside(found, fileStage(despatch.Stage{}, f))
		}
		bytes, sized := f.Bytes()
		parts, copies = append(parts, bandwidth.Item{Name: f.Name, Bytes: bytes, Sized: sized, Sources: sourcesOf(found)}), append(copies, found)
	}
	return parts, copies
}

// together are parts with those of the same places as one, for whoever only wants to know how long
// they take.
func together(parts []bandwidth.Item) (fewer []bandwidth.Item) {
	at := map[string]int{}
	for _, p := range parts {
		places := strings.Join(p.Sources, "\x00")
		i, known := at[places]
		if !known || p.Unsized() || fewer[i].Unsized() { // what is unknown stays so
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
		q.DataKinds = AddOnce(q.DataKinds, stagingNeeds(kind, c.location.Unredacted()))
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

// fileStage says of a file what to expect, as whole does of the data that have it.
func fileStage(whole despatch.Stage, f ivoa.FoundFile) despatch.Stage {
	whole.Bytes, whole.Location = f.Size, ""
	whole.SHA256, whole.Checksums = checksumsOfFile(f)
	return whole
}

// Staged is what an action stages: a piece of the session's data, counted from 1, and whether that is
// complete after it; 0 for any other action.
func Staged(s *store.Session, action string) (n int, last bool) {
	number, staging := strings.CutPrefix(action, StagePrefix)
	number, file, _ := strings.Cut(number, "-")
	n, err := strconv.Atoi(number)
	if !staging || err != nil || n < 1 || n > len(s.Staging) {
		return 0, false
	}
	return n, file == "" || file == strconv.Itoa(len(s.Staging[n-1].Files))
}

// noteList records that the files of data are in a list, which only some executors read.
func (q *Parsed) noteList(s *store.Staging, found *ivoa.Found) {
	if !found.List.IsZero() {
		s.Location, s.Count = found.List, found.Count()
		q.DataKinds = AddOnce(q.DataKinds, despatch.KindListing)
	}
}
