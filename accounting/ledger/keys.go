package ledger

import (
	"encoding/binary"

	"starling/accounting"
)

// The state is one ordered set of keys. The first byte says what follows;
// identifiers are raw bytes, numbers big-endian, and names end with a NUL,
// which no valid name contains.
const (
	tagAccount      = 'a' // account               -> accountHead
	tagBalance      = 'b' // account               -> total, number of entries
	tagEntry        = 'e' // account, number       -> entryRow
	tagAttempt      = 'h' // ref                   -> attemptHead
	tagByTime       = 't' // opened, ref           -> nothing
	tagByUser       = 'x' // user, opened, ref     -> nothing
	tagByProposal   = 'y' // proposal, opened, ref -> nothing
	tagBySession    = 'z' // session, opened, ref  -> nothing
	tagHold         = 'p' // hold                  -> holdRow
	tagUpdate       = 'u' // ref, number           -> Update
	tagUpdateKey    = 'k' // ref, key              -> nothing
	tagNote         = 'n' // ref, number           -> Note
	tagOwner        = 'w' // kind, id              -> OwnerRecord
	tagAccountIndex = 'o' // owner, period, resource, unit, side -> account
	tagLine         = 'l' // owner, period, session, ref -> lineRow
	tagBudget       = 'g' // owner, period, resource, unit -> Budget
	tagAllowance    = 'q' // node, owner, period, resource, unit -> Allowance
	tagAdjustment   = 'd' // adjustment            -> digest of its order
	tagAllocation   = 'f' // owner, time, adjustment -> Allocate
	tagAdjusted     = 'j' // ref, number           -> Adjustment
	tagRevocation   = 'c' // fingerprint           -> RevokeCertificate
	tagTrail        = 'r' // time, audit record   -> AuditRecord
	tagTrailByUser  = 's' // user, time, audit record -> nothing
	tagOverdraft    = 'v' // owner, period, resource, unit, hold or ref -> overdraftRow

	tagPledge   = '@' // node, period -> Pledge
	tagUsage    = '&' // kind, month, owner, node, cores -> usageRow
	tagTotalled = '*' // nothing -> nothing; present once usage totals are kept

	tagService     = '[' // month, node -> serviceRow
	tagServiceKept = ']' // nothing -> nothing; present once those are kept
	tagObserved    = '{' // node -> observedRow
	tagOutage      = '}' // node, start -> outageRow

	tagRate           = '$' // currency, currency -> RecordedRate
	tagGrantors       = '#' // nothing -> Grantors
	tagGrantsRequired = '^' // nothing -> nothing; present while grants are required
	tagApproval       = '!' // subject, node -> Approve
	tagTariff         = '%' // node, hash -> its source
	tagErasure        = '~' // time -> Erasure
	tagDispute        = '?' // ref -> Dispute

	tagCustody     = 'C' // session -> Custody
	tagOrigin      = 'O' // session -> its request
	tagByCustodian = 'I' // node, session -> nothing
	tagByKeeper    = 'K' // node, session -> nothing
	tagNotice      = 'N' // node, session -> epoch
	tagArrayRun    = 'A' // array, run -> ArrayRun
	tagRelocation  = 'R' // session -> Relocation
	tagSilence     = 'S' // site, witness -> nothing; without a witness: it was removed

	tagOutcome      = 'E' // session -> Outcome
	tagEndedAt      = 'D' // node, session -> nothing
	tagEarlyRun     = 'B' // array, session -> nothing; a run whose array isn't on record yet
	tagUntaken      = 'Q' // session -> nothing; it has ended, and no node has taken its request yet
	tagOutcomesKept = 'V' // nothing -> nothing; present once outcomes are kept

	tagCounted  = '=' // nothing -> the key before which lines are in totals
	tagTotals   = '+' // owner, period -> totals
	tagPeriod   = '(' // period -> periodRow
	tagClosing  = ')' // period, part -> closingRow
	tagCarried  = '<' // account -> total and number of its deleted entries
	tagArchived = '>' // user, period, TAG, programme, proposal, "member" or nothing -> archivedRow
)

const nul = 0

func key(tag byte, id [16]byte) []byte {
	return append(append(make([]byte, 0, 17), tag), id[:]...)
}

func numberedKey(tag byte, id [16]byte, n uint64) []byte {
	k := append(append(make([]byte, 0, 25), tag), id[:]...)
	return binary.BigEndian.AppendUint64(k, n)
}

func nameKey(tag byte, names ...string) []byte {
	k := append(make([]byte, 0, 96), tag)
	for _, name := range names {
		k = append(append(k, name...), nul)
	}
	return k
}

// ownerKey is the prefix of an owner's rows, of those whose keys begin with one.
func ownerKey(tag byte, owner accounting.Owner) []byte {
	return nameKey(tag, string(owner.Kind), string(owner.ID))
}

// timedKey ends every index of attempts and of the audit trail, so that each is in
// order of time.
func timedKey(prefix []byte, at accounting.Instant, ref [16]byte) []byte {
	return append(binary.BigEndian.AppendUint64(prefix, uint64(at)), ref[:]...)
}

// timedRef takes the end of a timed key apart.
func timedRef(k []byte) (at accounting.Instant, ref [16]byte) {
	tail := k[len(k)-24:]
	return accounting.Instant(binary.BigEndian.Uint64(tail)), [16]byte(tail[8:])
}
