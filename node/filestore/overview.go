package filestore

import (
	"context"
	"slices"

	"starling/api/ivoa"
	"starling/federation/identity"
)

// Summary describes a store to a user.
type Summary struct {
	Name     string `json:"name"`
	Proposal string `json:"proposal,omitempty"` // whose home it is
	ReadOnly bool   `json:"readOnly,omitzero"`
	// UsedBytes and QuotaBytes are those of a home.
	UsedBytes  int64 `json:"usedBytes,omitzero"`
	QuotaBytes int64 `json:"quotaBytes,omitzero"`
}

// Overview lists the homes and the site's stores that a caller may use.
func (svc *Service) Overview(caller identity.Caller) ([]Summary, error) {
	list := []Summary{}
	if h, served := svc.homes, svc.serves(caller, ivoa.StoreHome); h != nil && (served || svc.hasHome(caller)) {
		home := h.ofUser(caller.User)
		used, err := onHomes(context.Background(), h, "home used", h.usedIfAny, home.Name)
		if err != nil {
			return nil, err
		}
		list = append(list, Summary{Name: ivoa.StoreHome, ReadOnly: !served, UsedBytes: used, QuotaBytes: int64(home.Quota)})
		list = svc.withTrash(list, home, Summary{Name: storeTrash})
		for _, proposal := range slices.Sorted(slices.Values(caller.Proposals)) {
			if !served || svc.configured(ivoa.StoreProposal) != nil {
				break
			}
			home = h.ofProposal(proposal)
			if used, err = onHomes(context.Background(), h, "home used", h.usedIfAny, home.Name); err != nil {
				return nil, err
			}
			list = append(list, Summary{Name: ivoa.StoreProposal, Proposal: proposal, UsedBytes: used, QuotaBytes: int64(home.Quota)})
			list = svc.withTrash(list, home, Summary{Name: storeProposalTrash, Proposal: proposal})
		}
	}
	for _, n := range svc.named {
		if svc.serves(caller, n.Name) {
			list = append(list, Summary{Name: n.Name, ReadOnly: n.ReadOnly})
		}
	}
	return list, nil
}

// withTrash adds the trash of a home, unless it is empty, or an executor of an older release has the homes.
func (svc *Service) withTrash(list []Summary, home homeSpec, trash Summary) []Summary {
	status, _ := onHomes(context.Background(), svc.homes, "expiry status", svc.homes.status, home.Name)
	if !status.HasTrash || svc.configured(trash.Name) != nil {
		return list
	}
	trash.ReadOnly = true
	return append(list, trash)
}

// ResultsSummary is what a user's results take at a node.
type ResultsSummary struct {
	UsedBytes int64 `json:"usedBytes"`
	// QuotaBytes changes with the results of others.
	QuotaBytes int64 `json:"quotaBytes,omitzero"`
}

// ResultsOverview returns the caller's.
func (svc *Service) ResultsOverview(caller identity.Caller) (r ResultsSummary) {
	if svc.ResultsOf != nil {
		r.UsedBytes, r.QuotaBytes = svc.ResultsOf(caller.User)
	}
	return r
}
