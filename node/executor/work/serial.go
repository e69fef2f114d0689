package work

import (
	"fmt"
	"hash/crc32"
)

// Serial chooses a program's process ids, by which many programs name their scratch files. It is 0 unless the program
// writes into a directory that other jobs or machines have, too.
func (a *Attempt) Serial() uint32 {
	d := a.Despatch
	if len(a.Mounts.Live()) == 0 && d.Gang == nil {
		return 0
	}
	serial := d.Serial
	if serial == 0 { // the node is of an earlier release
		serial = crc32.ChecksumIEEE([]byte(d.HistoryRef))
	}
	if d.Gang != nil {
		serial += uint32(d.Gang.Rank)
	}
	return serial
}

// WarnOfEqualPIDs tells the user why a program with a Serial has the same process ids as all others.
func (a *Attempt) WarnOfEqualPIDs(why error) {
	a.warn(fmt.Sprintf("this job had the same process ids as others in its shared directory (%v). "+
		"Scratch files that are named by process id, as CASA's are, can get mixed up: start each parallel job in its own subdirectory", why))
}
