package config

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestPromise17NoPeerGetsAUsersLoginUnlessTheSiteSaysSo(t *testing.T) {
	const federated = "federation: {gossip: '127.0.0.1:1', raft: '127.0.0.1:2', bootstrap: true}\ndev: true\nexecutors: []\n"
	const issuer = "issuers: [{url: 'https://iam.example.org', exchange: {clientID: a, secretFile: /a}}], roles: [{role: user, user: '*'}]"
	const logins = "localUsers: {map: /etc/starling/users.map}\n"
	for text, complaint := range map[string]string{
		logins: "auth.delegation: must be exchange",
		logins + "auth: {delegation: exchange, failover: true, " + issuer + "}": "auth.failover: must be false",
		logins + "auth: {delegation: exchange, " + issuer + "}":                 "",
		"localUsers: {map: /etc/starling/users.map, trustPeers: true}":          "",
	} {
		_, err := load(t, federated+text, nil)
		if complaint == "" {
			require.NoError(t, err)
			continue
		}
		assert.ErrorContains(t, err, complaint)
	}
}

func TestMistakesInLocalUsersAreNamed(t *testing.T) {
	for text, complaint := range map[string]string{
		"localUsers: {fallback: guest}":                 "localUsers.map: is missing",
		"localUsers: {map: users.map}":                  "absolute path",
		"localUsers: {map: /a, command: [/b]}":          "keep one",
		"localUsers: {map: /a, fallback: '#0'}":         "not the name of a login",
		"localUsers: {map: /a}\nexecutors: [process]\n": "executors: must be empty",
	} {
		_, err := load(t, text, nil)
		assert.ErrorContains(t, err, complaint)
	}
}

func TestPromise8AnExecutorForLoginsKeepsItsJobsInTheirSandbox(t *testing.T) {
	const mode = "executor:\n  slurm: {userDirectory: '/scratch/{login}/.starling'}\n"
	for text, complaint := range map[string]string{
		mode + "  process: {visible: [/apps, /scratch/software/bin, /home/software]}":         "",
		mode + "  process: {visible: [/home]}":                                                "leave their sandbox",
		mode + "  process: {visible: [/run/munge/munge.socket.2]}":                            "leave their sandbox",
		mode + "  process: {visible: [/var]}":                                                 "leave their sandbox",
		mode + "  process: {visible: [/scratch]}":                                             "leave their sandbox",
		mode + "  process: {bubblewrap: never}":                                               "must be always",
		mode + "stores: [{name: project, directory: /project, asUser: true}]":                 "",
		mode + "stores: [{name: scratch, directory: /scratch, asUser: true}]":                 "leave their sandbox",
		mode + "stores: [{name: project, directory: /project, asUser: true, mount: true}]":    "goes without mount",
		"stores: [{name: project, directory: /project, asUser: true}]":                        "needs localUsers",
		mode + "executors: [slurm]":                                                           "a node must not use sudo",
		mode + "shared: {directory: /lustre/starling}":                                        "no login may enter it",
		"executor: {slurm: {userDirectory: /scratch/starling}}":                               "with {login}",
		"executor: {slurm: {userDirectory: '/{login}', containers: podman}}":                  "must be apptainer or singularity",
		"executor: {slurm: {userDirectory: '/{login}', containers: apptainer, python: true}}": "",
	} {
		_, err := load(t, text, nil)
		if complaint == "" {
			require.NoError(t, err)
			continue
		}
		assert.ErrorContains(t, err, complaint)
	}
}
