package localusers

import (
	"bytes"
	"errors"
	"fmt"
	"strings"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/policy"
)

// The first words of lines.
const (
	userKind     = "user"
	proposalKind = "proposal"
)

type key struct{ kind, id string }

// An entry is a login or an account.
type entry struct {
	name string
	line int
}

type entries map[key]entry

// maxBytes bounds a map. It is enough for half a million users.
const maxBytes = 32 << 20

// parse reads lines of a kind, an id and a name. An id may have spaces. Its errors quote nothing of the text, and begin with
// the name of its source.
func parse(source string, saved []byte) (entries, error) {
	if len(saved) > maxBytes {
		return nil, fmt.Errorf("%s: it has more than %d MiB", source, maxBytes>>20)
	}
	text, err := ivoa.UTF8(saved)
	if err != nil {
		text = bytes.TrimPrefix(saved, []byte("\ufeff")) // another encoding can only be that of comments, or match nobody
	}
	all := entries{}
	lines := strings.NewReplacer("\r\n", "\n", "\r", "\n", "\t", " ", "\u00a0", " ").Replace(string(text))
	for i, line := range strings.Split(lines, "\n") {
		line, _, _ = strings.Cut(" "+line, " #")
		if err := all.add(strings.TrimSpace(line), i+1); err != nil {
			return nil, fmt.Errorf("%s:%d: %w", source, i+1, err)
		}
	}
	return all, nil
}

func (all entries) add(line string, number int) error {
	words := strings.Fields(line)
	if len(words) == 0 {
		return nil
	}
	kind, name := strings.ToLower(words[0]), words[len(words)-1]
	switch {
	case len(words) < 3 || kind != userKind && kind != proposalKind:
		return fmt.Errorf("write %s ID LOGIN, or %s ID ACCOUNT", userKind, proposalKind)
	case kind == userKind && !despatch.IsLogin(name):
		return errors.New("its last word is not the name of a login: write user ID LOGIN")
	case kind == proposalKind && !policy.IsQueueName(name):
		return errors.New("its last word is not the name of an account")
	}
	k := key{kind, strings.TrimSpace(line[len(words[0]) : len(line)-len(name)])}
	if earlier, isTaken := all[k]; isTaken && earlier.name != name {
		return fmt.Errorf("line %d gives that %s another name; keep one", earlier.line, kind)
	}
	all[k] = entry{name, number}
	return nil
}
