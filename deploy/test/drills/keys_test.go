package drills

import (
	"fmt"
	"strings"
	"syscall"

	"github.com/stretchr/testify/require"
)

const keysPage = "operate/keys.md"

func keyDrills() []drill {
	return []drill{
		{"change the CA", 1, func(f *federation) { changeCA(f.sites) }},
		{"replace the gossip key", 1, func(f *federation) { replaceGossipKey(f.sites) }},
		{"revoke by mistake", 3, (*federation).reinstate},
		{"lose a machine with its keys", 2, (*federation).replaceStolenMachine},
	}
}

// invite gives another machine its configuration. The federation's CA is kept outside of all sites.
func (s *site) invite(other *site) {
	s.do("%s --config etc/site.yaml; mv *.invitation %s", s.command(keysPage, "starling invite uksrc", "uksrc", other.name, "DIR", "../ca"), other.dir)
	other.follow(keysPage, "starling init --join", "uksrc", other.name, "--url URL", other.initFlags())
	other.bindLoopback()
}

// replace gives a file of the configuration the contents of some others.
func (s *site) replace(name, sources string) {
	s.do("umask 077; cat %s > etc/%[2]s.new; mv etc/%[2]s.new etc/%[2]s", sources, name)
	s.reload()
}

// reload stands for `systemctl reload starling`.
func (s *site) reload() {
	const sources = 3 // for clients, other nodes and gossip
	reloads := func() int { return strings.Count(s.node.Said(), "files were read again, and are in use") }
	before := reloads()
	s.do("starling config check -f etc/site.yaml")
	require.NoError(s.f.t, syscall.Kill(s.node.Pid(), syscall.SIGHUP))
	require.Eventually(s.f.t, func() bool { return reloads() >= before+sources }, timeout, pollInterval)
}

func (s *site) renewCertificate() {
	s.follow(keysPage, "starling keygen node", "uksrc", s.name, "--ca ca", "--ca ../ca")
	for _, step := range []string{"install -o starling -m 600", "install -o starling -m 644", "cd /etc/starling"} {
		s.follow(keysPage, step, "-o starling", "", "uksrc", "new/"+s.name)
	}
	s.do("rm -r new")
	s.reload()
}

func changeCA(sites []*site) {
	sites[0].do("rm -rf ../old-ca; mv ../ca ../old-ca; %s --out ../ca", sites[0].command(keysPage, "starling keygen ca"))
	for _, step := range []func(*site){
		func(s *site) { s.replace("ca.pem", "../old-ca/ca.pem ../ca/ca.pem") },
		(*site).renewCertificate,
		func(s *site) { s.replace("ca.pem", "../ca/ca.pem") },
	} {
		for _, s := range sites {
			step(s)
		}
	}
	sites[0].stop() // only new connections use the new certificates
	sites[0].start()
}

func replaceGossipKey(sites []*site) {
	sites[0].do("cp etc/gossip.keys ../old.keys; starling keygen gossip --out new.keys; mv new.keys ..")
	for _, keys := range []string{"../old.keys ../new.keys", "../new.keys ../old.keys", "../new.keys"} {
		for _, s := range sites {
			s.replace("gossip.keys", keys)
		}
	}
	sites[0].awaitText(sites[0].command(keysPage, "starling nodes keys"), fmt.Sprintf("%[1]d of %[1]d living nodes have it, %[1]d encrypt with it", len(sites)))
}

func (s *site) revocation() string {
	return s.command(keysPage, "starling nodes revoke ", "jpsrc", s.name)
}

func (f *federation) reinstate() {
	s := f.last()
	f.orderByTwo(f.others(s), s.revocation())
	f.first().awaitText("starling nodes", s.name+" revoked")
	f.orderByTwo(f.others(s), s.command(keysPage, "starling nodes reinstate")+" "+s.name)
}

func (f *federation) replaceStolenMachine() {
	stolen, left := f.first(), f.others(f.first())
	stolen.backUp("")
	stolen.loseDisk()
	stolen.do("rm -r etc")
	if len(left) == 1 {
		left[0].recoverAlone()
		left[0].removeLost(stolen)
		changeCA(left)
	} else {
		f.orderByTwo(left, stolen.revocation())
		require.Contains(f.t, left[0].follow(keysPage, "starling nodes revoked"), stolen.name)
	}
	replaceGossipKey(left)
	left[0].invite(stolen)
	stolen.restore("--data")
	stolen.start()
}
