package ledger

import (
	"bytes"
	"slices"

	"starling/accounting"
)

func silenceKey(site, witness accounting.NodeName) []byte {
	return nameKey(tagSilence, string(site), string(witness))
}

func readSilenceKey(k []byte) (site, witness accounting.NodeName) {
	first, second, _ := bytes.Cut(k[1:len(k)-1], []byte{nul})
	return accounting.NodeName(first), accounting.NodeName(second)
}

func applyReportSilence(c accounting.ReportSilence, s *state) (accounting.Result, error) {
	concerned := append([]accounting.NodeName{c.Node}, c.Silent...)
	for _, k := range s.keys([]byte{tagSilence}) {
		if site, witness := readSilenceKey(k); site == c.Node || witness == c.Node {
			s.delete(k)
			concerned = append(concerned, site)
		}
	}
	for _, site := range c.Silent {
		s.put(silenceKey(site, c.Node), present)
	}
	for _, site := range concerned {
		if err := s.observe(site, c.Time); err != nil {
			return accounting.Result{}, err
		}
	}
	return accounting.Result{}, nil
}

// mayActFor reports whether the sender may decide about a site's sessions: it is that site, the site is removed, a
// third site has found it silent, or there is no third.
func (s *state) mayActFor(site accounting.NodeName) (bool, error) {
	if !s.strict() || site == s.origin.Sender {
		return true, nil
	}
	members, err := s.origin.Members()
	if err != nil {
		return false, err
	}
	third := func(m accounting.NodeName) bool { return m != site && m != s.origin.Sender }
	witness := func(m accounting.NodeName) bool { return third(m) && s.has(silenceKey(site, m)) }
	return !slices.Contains(members, site) || !slices.ContainsFunc(members, third) || slices.ContainsFunc(members, witness), nil
}

// Silence returns the sites that a node has reported as silent, sorted, and whether another has reported that node.
func Silence(view accounting.View, node accounting.NodeName) (silent []accounting.NodeName, suspected bool) {
	for k := range view.Scan(accounting.Prefix([]byte{tagSilence})) {
		site, witness := readSilenceKey(k)
		if witness == node {
			silent = append(silent, site)
		}
		suspected = suspected || site == node
	}
	return silent, suspected
}
