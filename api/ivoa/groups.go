package ivoa

// MaxFilesPerRun bounds ArrayTiming.FilesPerRun. Each file may take a mount.
const MaxFilesPerRun = 1000

// FilesVariable tells a run with several files which are its own, one on each line.
const FilesVariable = "STARLING_FILES"

// FilesPlaceholder stands for those files.
const FilesPlaceholder = "{files}"

// NamesFiles reports whether a text has that placeholder.
func NamesFiles(text string) bool {
	return RunValues{Files: []string{"a"}}.Fill(text, nil) != RunValues{Files: []string{"b"}}.Fill(text, nil)
}

// ItemsOfRun returns the positions of the nth run's items in an input: from one up to, but not including, another.
// They are equal if there is no such run.
func (t *ArrayTiming) ItemsOfRun(in *ArrayInput, n int) (from, to int) {
	from, to = n, n+1
	if in == t.Each && len(t.GroupEnds) > 0 {
		if n < 0 || n >= len(t.GroupEnds) {
			return 0, 0
		}
		from, to = 0, int(t.GroupEnds[n])
		if n > 0 {
			from = int(t.GroupEnds[n-1])
		}
	}
	if from < 0 || from > to || to > len(in.Items) {
		return 0, 0
	}
	return from, to
}

// RunsOf returns for how many runs an input has items.
func (t *ArrayTiming) RunsOf(in *ArrayInput) int {
	if in == t.Each && len(t.GroupEnds) > 0 {
		return len(t.GroupEnds)
	}
	return len(in.Items)
}

// FillCommand is Fill for a command, in which a word {files} becomes a word for each file.
func (v RunValues) FillCommand(command []string) (filled []string) {
	for _, word := range command {
		if word == FilesPlaceholder && len(v.Files) > 0 {
			filled = append(filled, v.Files...)
			continue
		}
		filled = append(filled, v.Fill(word, nil))
	}
	return filled
}

// NamesOneFile reports whether a text has {file}, {name} or {stem}.
func NamesOneFile(text string) bool {
	return RunValues{File: "a"}.Fill(text, nil) != RunValues{File: "b"}.Fill(text, nil)
}
