package nodes

import (
	"errors"
	"fmt"
	"io/fs"
	"time"

	"github.com/spf13/cobra"
	"go.etcd.io/bbolt"
	berrors "go.etcd.io/bbolt/errors"

	"starling/cmd/starling/daemon"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/federation/identity"
	"starling/node/store"
)

func newDebugSessions(a *cli.App, data *string) *cobra.Command {
	var live bool
	var limit int
	cmd := &cobra.Command{
		Use:   "sessions",
		Short: "List the jobs of all users, the newest first",
		Args:  cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			var sessions []*store.Session
			err := viewSessions(*data, func(tx *store.Tx) (err error) {
				sessions, err = newestSessions(tx, live, limit)
				return err
			})
			if err != nil {
				return err
			}
			if a.ForPrograms() {
				return a.WriteDocument(map[string]any{"sessions": sessions})
			}
			return a.WriteTable(storedTable(sessions, a.Now()), "no jobs")
		},
	}
	cmd.Flags().BoolVar(&live, "live", false, "only unfinished jobs")
	cmd.Flags().IntVar(&limit, "limit", 100, "maximum number of entries")
	return cmd
}

func newDebugSession(a *cli.App, data *string) *cobra.Command {
	return &cobra.Command{
		Use:   "session UUID",
		Short: "Show everything that is stored about one job",
		Args:  cli.Whole("a job", cli.One("a job")),
		RunE: func(_ *cobra.Command, args []string) error {
			id, err := identity.ParseUUID(args[0])
			if err != nil {
				return cli.Usage("%q: %v", args[0], err)
			}
			return viewSessions(*data, func(tx *store.Tx) error {
				session, err := tx.Session(id)
				if err == nil && session == nil {
					err = fmt.Errorf("there is no job %s in %s", id, daemon.SessionsPath(*data))
				}
				if err != nil {
					return err
				}
				session.Notify = store.WithoutAddresses(session.Notify) // this output ends up in bug reports
				return a.WriteDocument(session)
			})
		},
	}
}

// viewSessions opens the session store for reading only, which fails while a
// node has it open.
func viewSessions(data string, read func(*store.Tx) error) (err error) {
	path := daemon.SessionsPath(data)
	if err := store.Settle(path); err != nil {
		return explainOpen(data, path, err)
	}
	db, err := bbolt.Open(path, 0o600, &bbolt.Options{ReadOnly: true, Timeout: time.Second})
	if err != nil {
		return explainOpen(data, path, err)
	}
	defer db.Close()
	return db.View(func(tx *bbolt.Tx) error { return read(store.Of(tx)) })
}

// explainOpen says what to do when a file of a data directory can't be opened.
func explainOpen(data, path string, err error) error {
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("%s is not the data directory of a node: %s is missing", data, path)
	case errors.Is(err, berrors.ErrTimeout):
		return fmt.Errorf("a running node uses %s; ask that node, or stop it first", path)
	}
	return fmt.Errorf("open %s: %w", path, err)
}

// newestSessions reads up to limit sessions, all or the live ones.
func newestSessions(tx *store.Tx, live bool, limit int) ([]*store.Session, error) {
	var found []*store.Session
	err := tx.SessionsOf("", identity.UUID{}, func(l store.Listed) (bool, error) {
		s, err := tx.Session(l.ID)
		if err != nil || s == nil {
			return false, err
		}
		if !live || s.Live() {
			s.Notify = store.WithoutAddresses(s.Notify)
			found = append(found, s)
		}
		return len(found) < limit, nil
	})
	return found, err
}

func storedTable(sessions []*store.Session, now time.Time) *display.Table {
	t := display.NewTable(
		display.Column{Name: "uuid"},
		display.Column{Name: "phase"},
		display.Column{Name: "changed", Right: true},
		display.Column{Name: "user", Flexible: true},
	)
	for _, s := range sessions {
		t.Add(s.ID.String(), string(s.Phase), display.Instant(s.Modified.Time(), now), string(s.Owners.User.ID))
	}
	return t
}
