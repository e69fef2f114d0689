//go:build linux

package slurmtest

import (
	"crypto/rand"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/stretchr/testify/require"
)

// Account is the one that pays for the jobs of Ada and Ben.
const Account = "astronomy"

// StartWithAccounts is StartMachines for a test of WithLogins. Its Slurm authenticates users with munge, and keeps their jobs in slurmdbd.
func StartWithAccounts(t T, machines []Machine, lines ...string) *Cluster {
	t.Helper()
	Need(t, "munged", "slurmdbd", "mariadbd", "mariadb-install-db", "sacctmgr")
	c := newCluster(t, machines)
	port := FreePorts(t, 1)[0]
	authentication := []string{"AuthType=auth/munge", "AuthInfo=socket=" + c.path("munge.socket")}
	c.configure(append(append(authentication,
		"CredType=cred/munge", "AccountingStorageType=accounting_storage/slurmdbd", "AccountingStorageHost=127.0.0.1",
		fmt.Sprint("AccountingStoragePort=", port), "AccountingStoragePass="+c.path("munge.socket"), "AccountingStorageEnforce=associations",
	), lines...))
	c.write("slurm.conf", c.text)
	c.startMunge()
	c.startDatabase()
	settings := fmt.Sprintf("%s\n%s\nDbdHost=localhost\nDbdPort=%d\nSlurmUser=root\nPidFile=%s\nStorageType=accounting_storage/mysql\nStorageUser=root\n",
		authentication[0], authentication[1], port, c.path("slurmdbd.pid"))
	require.NoError(t, os.WriteFile(c.path("slurmdbd.conf"), []byte(settings), 0o600))
	c.startService("slurmdbd", "env", "SLURM_CONF="+c.Config, "MYSQL_UNIX_PORT="+c.path("database.socket"), find("slurmdbd"), "-D")
	c.Await("slurmdbd answers", func() bool {
		_, err := c.Try("sacctmgr", "--immediate", "add", "cluster", "test")
		return err == nil
	})
	c.Run("sacctmgr", "--immediate", "add", "account", Account)
	c.Run("sacctmgr", "--immediate", "add", "user", Ada().Name+","+Ben().Name, "account="+Account)
	c.startSlurm()
	return c
}

func (c *Cluster) path(name string) string { return filepath.Join(c.dir, name) }

func (c *Cluster) startService(label string, command ...string) {
	c.services = append(c.services, c.start(label, command...))
}

func (c *Cluster) awaitFile(name string) {
	c.Await("there is "+name, func() bool {
		_, err := os.Stat(c.path(name))
		return err == nil
	})
}

func (c *Cluster) startMunge() {
	require.NoError(c.t, os.WriteFile(c.path("munge.key"), []byte(rand.Text()+rand.Text()), 0o600))
	c.startService("munged", find("munged"), "--foreground", "--force", "--key-file="+c.path("munge.key"), "--socket="+c.path("munge.socket"),
		"--pid-file="+c.path("munge.pid"), "--seed-file="+c.path("munge.seed"))
	c.awaitFile("munge.socket")
}

func (c *Cluster) startDatabase() {
	options := []string{"--no-defaults", "--user=root", "--datadir=" + c.path("database"), "--innodb-log-file-size=8M", "--innodb-flush-log-at-trx-commit=0"}
	out, err := exec.Command(find("mariadb-install-db"), append(options, "--skip-test-db")...).CombinedOutput()
	require.NoError(c.t, err, "%s", out)
	c.startService("mariadbd", append(append([]string{find("mariadbd")}, options...), "--skip-networking", "--socket="+c.path("database.socket"))...)
	c.awaitFile("database.socket")
}

// TryAs is Try as a login.
func (c *Cluster) TryAs(l Login, name string, args ...string) (string, error) {
	cmd := exec.Command(name, args...)
	cmd.Dir = "/"
	l.Become(cmd)
	return c.output(cmd)
}

// RunAs is Run as a login.
func (c *Cluster) RunAs(l Login, name string, args ...string) string {
	c.t.Helper()
	out, err := c.TryAs(l, name, args...)
	require.NoError(c.t, err, "%s %v: %s", name, args, out)
	return out
}
