package drills

import (
	"time"

	"github.com/stretchr/testify/require"
)

func routineDrills() []drill {
	return []drill{
		{"drain", 1, (*federation).drain},
		{"move to a larger disk", 1, (*federation).moveDisk},
		{"replace damaged journals", 1, (*federation).dropJournals},
		{"erase a user", 1, (*federation).erase},
		{"close a period", 1, (*federation).closePeriod},
		{"leave and return", 2, (*federation).leave},
		{"remove a node", 2, (*federation).remove},
	}
}

func (f *federation) drain() {
	const page = "operate/maintenance.md"
	s := f.last()
	inDays := func(days int) string { return time.Now().AddDate(0, 0, days).Format(time.DateOnly) }
	executor := s.do("starling executors | awk 'NR == 2 { print $1 }'")
	s.follow(page, "starling drain --executor", "lab-7", executor, "2026-12-24", inDays(2), "2026-12-27", inDays(5))
	require.Contains(f.t, s.follow(page, "starling executors"), "new disks")
	job := s.do("%s", s.job("bob", "--detach", 500))
	s.awaitText("starling jobs --all-users", "RUNNING")
	s.follow(page, "starling drain --stop", "10m", "1s")
	s.awaitText("starling jobs --all-users", "WAITING")
	s.stop()
	s.start()
	require.Contains(f.t, s.follow(page, "starling health"), "drained")
	s.follow(page, "starling resume")
	s.awaitText("starling jobs --all-users", "RUNNING")
	s.do("as bob cancel %s", job)
}

func (f *federation) moveDisk() {
	s := f.first()
	s.stop()
	s.do("mv data small; %s small data", s.command("operate/disks.md", "cp -a"))
	s.start()
}

func (f *federation) dropJournals() {
	s := f.last()
	jobs := s.do("as bob jobs --here | grep -c COMPLETED")
	s.node.Kill()
	s.do("mv data/sessions.db.journal[12] .")
	s.start()
	require.Equal(f.t, jobs, s.do("as bob jobs --here | grep -c COMPLETED"))
}

func (f *federation) erase() {
	for _, s := range f.sites {
		s.do("%s; echo private > diary; as alice cp diary home:", s.job("alice", "", 0.1))
	}
	f.check()
	f.orderByTwo(f.sites, f.first().command("privacy.md", "starling erase"))
	for _, s := range f.sites {
		s.await("starling approvals > said; starling history --all-pages -o jsonl >> said; find data -name diary >> said; ! grep -E 'alice|diary' said")
		require.NotContains(f.t, s.do("as alice jobs"), "COMPLETED")
	}
}

func (f *federation) closePeriod() {
	const page = "archive.md"
	for _, s := range f.sites {
		s.follow(page, "starling close 2026A", "2026A", "all --early")
	}
	for _, s := range f.sites {
		s.await("starling history -o jsonl > said; ! grep . said")
		s.do("starling archives all --to backup")
		require.Contains(f.t, s.follow(page, "starling verify /backup", "2026A", "all"), "is intact")
	}
}

func (f *federation) leave() {
	s := f.first()
	s.follow("operate/federation.md", "starling leave")
	s.awaitExit()
	require.Zero(f.t, s.node.Status(), "or systemd starts it again")
	f.last().do("%s", f.last().job("bob", "", 0.1))
	s.start()
}

// removeLost repeats the order while the lost node counts as alive.
func (s *site) removeLost(lost *site) {
	s.await("%s", s.command("operate/federation.md", "starling nodes remove", "NAME", lost.name))
}

func (f *federation) remove() {
	s := f.last()
	s.do("%s", s.job("bob", "--detach", 500))
	f.first().awaitText("starling history", "RUNNING")
	s.loseDisk()
	f.regainMajority(s)
	f.first().removeLost(s)
	f.sites = f.others(s)
}
