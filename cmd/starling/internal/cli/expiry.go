package cli

import (
	"slices"
	"sync"
)

// warner returns a function that prints each warning once; nil where the warnings would disturb. Programs parse
// all that commands such as sbatch print, standard error included.
func (a *App) warner() func(warning string) {
	worksWithFiles := slices.Contains([]string{"ls", "cp", "mv", "rm", "run"}, a.command) && !a.ForPrograms()
	if a.ErrWidth == 0 && !worksWithFiles {
		return nil
	}
	var mu sync.Mutex
	said := map[string]bool{}
	return func(warning string) {
		mu.Lock()
		defer mu.Unlock()
		if !said[warning] {
			said[warning] = true
			Say(a.Err, "warning: %s", warning)
		}
	}
}
