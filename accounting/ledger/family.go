package ledger

// Family returns the prefix that a key shares with the rows that grow at the same end, and reports whether such rows
// pile up and seldom change. A store may compress those together.
func Family(key []byte) (prefix []byte, pilesUp bool) {
	tail := len(key) - 1
	switch key[0] {
	case tagEntry:
		tail = 8
	case tagByUser, tagByProposal, tagTrailByUser:
		tail = 8 + 16
	case tagLine:
		tail = 16 + 16
	case tagOverdraft, tagEndedAt:
		tail = 16
	case tagAttempt, tagHold, tagByTime, tagBySession, tagUpdate, tagUpdateKey, tagNote, tagAdjusted, tagTrail, tagRelocation, tagOutcome:
	default:
		return key[:1], false
	}
	return key[:max(1, len(key)-tail)], true
}
