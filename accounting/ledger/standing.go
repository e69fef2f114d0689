package ledger

import (
	"slices"

	"starling/accounting"
)

// This file decides what is given up of a site that isn't in the log:
//
//	the site                                       its signature and money   its users' data
//	is absent: a recovery has dropped it           are kept                  are awaited
//	has left                                       are given up              are awaited
//	is removed: an operator says that it is lost   are given up              are given up
//
// Absence and removal are stored as reports of silence, so a site refutes both when it returns.

// Witnesses that are no sites.
const (
	byRemoval  accounting.NodeName = ""
	byRecovery accounting.NodeName = "(recovery)"
)

// RecordAbsence is for the one node that a recovery leaves in the log, before others copy its state.
func RecordAbsence(tx accounting.Tx, site accounting.NodeName) error {
	return tx.Put(silenceKey(site, byRecovery), present)
}

func applyRecordRemoval(c accounting.RecordRemoval, s *state) (accounting.Result, error) {
	s.put(silenceKey(c.Site, byRemoval), present)
	return accounting.Result{}, nil
}

func (s *state) isRemoved(site accounting.NodeName) bool { return s.has(silenceKey(site, byRemoval)) }

// Removed lists the sites that were taken out for good, and haven't reported since.
func Removed(view accounting.View) []accounting.NodeName {
	sites, _ := Silence(view, byRemoval)
	return sites
}

// Absent lists the sites that have neither returned since a recovery, nor been removed.
func Absent(view accounting.View) []accounting.NodeName { return (&state{under: view}).absent() }

func (s *state) absent() (sites []accounting.NodeName) {
	for _, k := range s.keys([]byte{tagSilence}) {
		site, witness := readSilenceKey(k)
		if witness == byRecovery && !s.isRemoved(site) {
			sites = append(sites, site)
		}
	}
	return sites
}

// sites lists those whose signature and money count; none at a node by itself.
func (s *state) sites() ([]accounting.NodeName, error) {
	if s.origin.Members == nil {
		return nil, nil
	}
	members, err := s.origin.Members()
	if !s.isAtLeast(accounting.AbsenceSince) {
		return members, err
	}
	return union(members, s.absent()), err
}

// DataHolders lists the sites that may still have users' data: some sites, and all that have left.
func DataHolders(view accounting.View, sites []accounting.NodeName) []accounting.NodeName {
	return (&state{under: view}).dataHolders(sites)
}

func (s *state) dataHolders(sites []accounting.NodeName) []accounting.NodeName {
	var known []accounting.NodeName
	for _, k := range s.keys([]byte{tagObserved}) {
		known = append(known, accounting.NodeName(k[1:len(k)-1]))
	}
	return union(sites, slices.DeleteFunc(known, s.isRemoved))
}

func union(a, b []accounting.NodeName) []accounting.NodeName {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b))))
}
