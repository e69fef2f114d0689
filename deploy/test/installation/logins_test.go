//go:build docker && long

package installation

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// blocksOf returns the examples of a page of the manual, without their indentation.
func blocksOf(t *testing.T, page string) (blocks []string) {
	text, err := os.ReadFile(filepath.Join(repository, "docs", page))
	require.NoError(t, err)
	for _, found := range regexp.MustCompile("(?s)\n( *)```[a-z]*(\n.*?\n) *```").FindAllStringSubmatch(string(text), -1) {
		blocks = append(blocks, strings.ReplaceAll(found[2], "\n"+found[1], "\n")[1:])
	}
	return blocks
}

func (m *machine) appends(text, file string) {
	m.t.Helper()
	m.types("cat >>" + file + " <<'END'\n" + text + "END")
}

func (m *machine) awaitHealth(isAsWanted func(said) bool) {
	m.t.Helper()
	m.eventually("the node's health", func() bool {
		health := m.try("starling health --config /etc/starling/site.yaml")
		health.out = strings.Join(strings.Fields(health.out), " ")
		return isAsWanted(health)
	})
}

func TestASiteWithLoginsIsSetUpFromThePackageAndTheManual(t *testing.T) {
	blocks := blocksOf(t, "configure/logins.md")
	require.Len(t, blocks, 8)
	rule, helper, executor, users, node, coordinator, change, stores := blocks[0], blocks[1], blocks[2], blocks[3], blocks[4], blocks[5], blocks[6], blocks[7]

	m := newSite(t, "sudo", "passwd", "munge", "slurmctld", "slurmd", "slurmdbd", "slurm-client", "slurm-wlm-mysql-plugin", "mariadb-server-core", "mariadb-client-core").boot("broker.uksrc.example")
	m.bring("centre.sh", only(t, filepath.Join(dist, "*.deb")))
	m.types("timeout 200 sh centre.sh")
	m.types("apt-get install -y ./starling_*.deb")
	m.types("! grep -r starling /etc/sudoers /etc/sudoers.d")
	m.types("starling init --start --url https://broker.uksrc.example --issuer https://localhost:1/ --operators none")

	// Steps 1 to 5 and 8 are left out at first.
	m.types("sed -i 's/^auth:.*/&\\n  ownKey: true/' /etc/starling/site.yaml") // instead of an issuer
	m.appends(strings.Replace(users, "5f0c2e7b", "local:uksrc:alice", 1)+"user local:uksrc:bob ben\n", "/etc/starling/users.map")
	m.appends(node+"  trustPeers: true\n"+stores, "/etc/starling/site.yaml")
	m.try("sh -ec '" + change + "'")
	m.awaitHealth(func(s said) bool { return strings.Contains(s.out, "journalctl -u starling-slurm") })
	m.appends(executor+stores, "/etc/starling/slurm.yaml")
	for _, line := range []string{"sudo has no rule", "as-user.conf is missing", "sacctmgr add coordinator"} {
		m.awaitHealth(func(s said) bool { return strings.Contains(s.out, line) })
	}
	m.appends(rule, "/etc/sudoers.d/starling")
	m.appends(helper, "/etc/starling/as-user.conf")
	m.types("chmod 440 /etc/sudoers.d/starling")
	m.types("sh -ec '" + strings.ReplaceAll(coordinator, "sacctmgr", "sacctmgr --immediate") + "'")
	for _, line := range []string{"/apps/starling is missing", "starling-users"} {
		m.awaitHealth(func(s said) bool { return strings.Contains(s.out, line) })
	}
	m.types("cp /usr/bin/starling-node /apps/starling && groupadd --users ada,ben starling-users")
	m.awaitHealth(func(s said) bool { return s.status == 0 && !strings.Contains(s.out, "! executor") })

	as := func(user string) string {
		return "STARLING_NODE=https://broker.uksrc.example STARLING_CA=/etc/starling/tls.pem " +
			"STARLING_TOKEN=$(starling token --data /var/lib/starling --user " + user + ") starling "
	}
	m.types(as("alice") + "exec --workdir project@uksrc:p1 -- touch image")
	assert.Equal(t, "ada p1\n", m.types("stat -c '%U %G' /project/p1/image"))
	assert.Contains(t, m.try(as("bob")+"exec --workdir project@uksrc:p1 -- true").out, "permission denied")
	assert.Contains(t, m.try(as("carol")+"exec -- true").out, "hpc@example.org")

	job := strings.TrimSpace(m.types(as("bob") + "run --detach --output /output -- sh -c 'echo begun; sleep 5; id -un >/output/who' 2>/dev/null"))
	m.eventually("the job to begin", func() bool { return strings.Contains(m.try(as("bob")+"logs "+job).out, "begun") })
	m.types("systemctl restart starling-slurm && " + as("bob") + "wait " + job)
	assert.Equal(t, "ben\n", m.types(as("bob")+"cp session:"+job+"/output/who -"))
}
