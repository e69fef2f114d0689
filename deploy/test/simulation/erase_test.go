package simulation

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.etcd.io/bbolt"

	"starling/node/config"
)

// The user's id is a canary: she and others do what puts it on record, and then no row of any database may have it.
func TestAnErasedUsersIDIsInNoDatabase(t *testing.T) {
	dir := t.TempDir()
	simulate(t, 3, func(t *testing.T, f *federation) {
		her := user{User: "zq7canary", Proposal: "P-1", Groups: []string{"pulsars"}}
		f.a.do(operator, "allocate proposal:P-1 10 core-hours --reason test")
		f.c.do(pia, "limit %s 50%% --reason %[1]s", her.User)
		f.b.do(her, "cp %s archive@a:%s/table", f.file("table", "1 2 3"), her.User)
		id := f.a.do(her, "run --detach --share --site b --name %s-fit --data archive@a:%[1]s/table --output /output=home@c:%[1]s/ -- sim fit 30s", her.User)
		f.a.await(her, id, "RUNNING")
		for _, line := range []string{
			"cancel JOB", "hold JOB", "unshare JOB", "share JOB", "explain JOB", "logs JOB", "rerun --detach JOB",
			"cancel --user HER", "queue --user HER", "history --user HER", "audit --user HER", "enrol user:HER", "erase HER --yes",
		} {
			for _, u := range []user{bob, carol, operator} {
				if u.User != operator.User || !strings.HasPrefix(line, "cancel") {
					f.c.try(u, "%s", strings.NewReplacer("JOB", id, "HER", her.User).Replace(line))
				}
			}
		}
		require.Error(t, f.c.get(bob, "/sessions?owner="+her.User, new(any)))
		f.a.await(her, id, "COMPLETED")
		f.a.do(her, "run --site c --data session:%s -- sim next 1s", id) // c keeps the provenance of both
		f.settle()
		require.Contains(t, f.a.do(operator, "audit --user bob -o json"), her.User)

		time.Sleep(11 * time.Minute) // sites return what they have set aside of her limit
		f.a.do(operator, "erase %s --yes", her.User)
		f.eventually("all sites to have erased her", func() bool { return !strings.Contains(f.a.do(operator, "approvals -o json"), her.User) })
		time.Sleep(2 * time.Minute) // audit records that count repeats are written again
		for _, s := range f.sites {
			copied := filepath.Join(f.dir, "copy-"+s.name)
			s.copyData(copied)
			assert.Empty(t, rowsWith(t, filepath.Join(copied, "state.db"), her.User), s.name)
			assert.Empty(t, rowsWith(t, filepath.Join(s.backup(), "sessions.db"), her.User), s.name) // with its journal applied
			assert.NotContains(t, s.do(operator, "audit --limit 1000 -o json"), her.User)
		}
	}, withManagers, func(c *config.Config) {
		c.Stores = []config.Store{{Name: "archive", Directory: dir, Serves: config.StoreServes{Groups: []string{"pulsars"}}}}
	})
}

func rowsWith(t *testing.T, file, text string) (rows []string) {
	db, err := bbolt.Open(file, 0, &bbolt.Options{ReadOnly: true})
	require.NoError(t, err)
	defer db.Close()
	require.NoError(t, db.View(func(tx *bbolt.Tx) error {
		return tx.ForEach(func(name []byte, bucket *bbolt.Bucket) error {
			if string(name) == "outbox" { // like the log, it drops old commands as new ones come
				return nil
			}
			return bucket.ForEach(func(key, value []byte) error {
				if row := fmt.Sprintf("%s %q %q", name, key, value); strings.Contains(row, text) {
					rows = append(rows, row)
				}
				return nil
			})
		})
	}))
	return rows
}
