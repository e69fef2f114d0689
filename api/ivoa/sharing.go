package ivoa

// PathSharing is the path of the update that says who may read a session besides its owner. It is ours.
const PathSharing = "/sharing"

// The values of that update.
const (
	SharingProposal = "PROPOSAL" // the members of the paying proposal
	SharingNone     = "NONE"
)

// SetShared is the update that shares a session with its proposal, or makes it private again.
func SetShared(shared bool) *EnumValueUpdate {
	u := &EnumValueUpdate{Target: Target{Kind: KindEnumValueUpdate, Path: PathSharing}, Value: SharingNone}
	if shared {
		u.Value = SharingProposal
	}
	return u
}
