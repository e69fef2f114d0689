package submission

import (
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/request"
)

// maxScript is how much of a script is examined, in bytes: as much as Slurm accepts.
const maxScript = 4 << 20

// readScript reads the text of a file that may be a script. It stops at binary data, which a
// program or a self-extracting archive has.
func readScript(path string) (string, error) {
	file, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer file.Close()
	body, err := io.ReadAll(io.LimitReader(file, maxScript))
	if err != nil {
		return "", err
	}
	start := strings.TrimPrefix(strings.TrimPrefix(string(body[:min(len(body), 6)]), "\xff\xfe"), "\xfe\xff")
	if strings.HasPrefix(start, "#\x00!\x00") || strings.HasPrefix(start, "\x00#\x00!") {
		return "", cli.Usage("%s is saved as UTF-16, which can't be run: save it as UTF-8, with Unix line ends", path)
	}
	text, _, _ := strings.Cut(string(body), "\x00")
	return text, nil
}

// checkLineEnds refuses a script that its line ends would break. A shell takes a carriage return
// for part of the last word, and goes on with wrong file names and values; other interpreters
// read Windows line ends well.
func checkLineEnds(path, text string, forShell bool) error {
	first, _, _ := strings.Cut(text, "\n")
	if strings.Contains(strings.TrimRight(first, "\r"), "\r") {
		return cli.Usage(`%s has old Mac line ends (CR), so it would run as one line: save it with Unix line ends (LF)`, path)
	}
	if at := strings.Index(text+"\n", "\r\n"); at >= 0 && forShell {
		return cli.Usage(`%s:%d has a Windows line end (CRLF), which would become part of a name or value: convert the file with sed -i 's/\r$//' %[1]s`,
			path, 1+strings.Count(text[:at], "\n"))
	}
	return nil
}

func isShell(program string) bool {
	return slices.Contains([]string{"sh", "bash", "dash", "ash", "ksh", "zsh", "csh", "tcsh"}, filepath.Base(program))
}

// checkInvoked examines a script that a plain command runs, as in `-- ./job.sh` or `bash job.sh`.
func (q *Request) checkInvoked(a *cli.App, command []string) error {
	if len(command) == 0 || q.Wish.Image != "" && q.Wish.Workdir == "" {
		return nil
	}
	name, byShell := command[0], isShell(command[0])
	if byShell {
		i := slices.IndexFunc(command[1:], func(word string) bool { return !strings.HasPrefix(word, "-") })
		name = command[1+i]
	}
	path := filepath.Join(q.Wish.Workdir, name)
	if q.site != nil {
		path = name
	}
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() || !filepath.IsLocal(name) || !byShell && !strings.Contains(name, "/") {
		return nil
	}
	text, err := readScript(path)
	if err != nil {
		return err
	}
	if !byShell && !strings.HasPrefix(strings.TrimPrefix(text, request.ByteOrderMark), "#!") {
		return nil
	}
	if found := directiveLine().FindStringSubmatch(text); found != nil {
		cli.Say(a.Err, "the %s lines of %s are not read: to use them, name the script first, without -- or a shell before it", found[1], path)
	}
	return checkLineEnds(path, text, true) // the kernel, too, keeps a carriage return in the #! line
}
