package drills

import "github.com/stretchr/testify/require"

const backupPage = "operate/backup.md"

func backupDrills() []drill {
	return []drill{
		{"restore the federation", 1, (*federation).restoreAll},
		{"start without a backup", 2, (*federation).startEmpty},
		{"restore a node", 1, (*federation).restoreNode},
		{"lose the majority", 2, (*federation).loseMajority},
		{"replace a damaged record", 1, (*federation).replaceRecord},
	}
}

func (s *site) backUp(flags string) {
	s.do("rm -rf backup/*; %s %s", s.command(backupPage, "starling backup"), flags)
}

func (s *site) restore(flag string) {
	s.follow(backupPage, "starling restore "+flag, "2026-11-22", "*")
}

func (s *site) recoverAlone() {
	s.stop()
	s.follow(backupPage, "starling debug recover --data")
	s.follow(backupPage, "starling debug recover --yes")
	s.start()
}

func (s *site) rejoin() {
	s.follow(backupPage, "starling debug recover --rejoin")
	s.start()
}

// regainMajority is the step that only two sites need, when one has lost its vote.
func (f *federation) regainMajority(lost *site) {
	if len(f.sites) == 2 {
		f.others(lost)[0].recoverAlone()
	}
}

func (f *federation) restoreAll() {
	keeper := f.last()
	keeper.backUp("--record")
	f.check()
	for _, s := range f.others(keeper) {
		s.backUp("")
	}
	for _, s := range f.sites {
		s.loseDisk()
	}
	keeper.restore("--record")
	keeper.start()
	for _, s := range f.others(keeper) {
		s.restore("--data")
		s.start()
	}
}

func (f *federation) startEmpty() {
	s := f.first()
	s.loseDisk()
	require.NoError(f.t, s.node.Start())
	require.Contains(f.t, s.awaitExit(), "replace bootstrap by join")
	f.regainMajority(s)
	s.setJoin(f.last())
	s.start()
}

func (f *federation) restoreNode() {
	s := f.last()
	s.do("echo 1 2 3 > table; as bob cp table home:")
	s.backUp("")
	f.check()
	s.loseDisk()
	s.restore("--data")
	f.regainMajority(s)
	s.start()
	s.do("as bob cp home:table restored; cmp table restored")
}

func (f *federation) loseMajority() {
	survivor := f.last()
	for _, s := range f.others(survivor) {
		s.node.Kill()
	}
	survivor.recoverAlone()
	survivor.awaitText("starling health", "starling nodes remove")
	for _, s := range f.others(survivor) {
		require.NoError(f.t, s.node.Start())
		s.awaitText("starling health", "debug recover --rejoin")
		s.stop()
		s.rejoin()
	}
}

func (f *federation) replaceRecord() {
	s := f.first()
	s.backUp("")
	s.stop()
	s.do("LC_ALL=C sed -i s/P-1/P-2/g data/state.db")
	require.NoError(f.t, s.node.Start())
	require.Contains(f.t, s.awaitExit(), "state.db")
	if len(f.sites) == 1 {
		s.do("mv data damaged")
		s.restore("--data")
	} else {
		s.follow("operate/disks.md", "starling debug recover --rejoin")
	}
	f.regainMajority(s)
	s.start()
}
