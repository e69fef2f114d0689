package filestore

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"starling/api/ivoa"
	"starling/federation/identity"
)

// Summary describes a store to a user.
type Summary struct {
	Name     string `json:"name"`
	Proposal string `json:"proposal,omitempty"` // whose home it is
	ReadOnly bool   `json:"readOnly,omitzero"`
	// AsUser says that only jobs can use it.
	AsUser bool `json:"asUser,omitzero"`
	// UsedBytes and QuotaBytes are those of a home.
	UsedBytes  int64 `json:"usedBytes,omitzero"`
	QuotaBytes int64 `json:"quotaBytes,omitzero"`
	// Counting says that the first count of a home hasn't ended, so that it may have more than UsedBytes.
	Counting bool `json:"counting,omitzero"`
}

// Overview lists the homes and the site's stores that a caller may use.
func (svc *Service) Overview(caller identity.Caller) ([]Summary, error) {
	list := []Summary{}
	if h, served := svc.homes, svc.serves(caller, ivoa.StoreHome); h != nil && (served || svc.hasHome(caller)) {
		own, err := svc.summarize(h.ofUser(caller.User), Summary{Name: ivoa.StoreHome, ReadOnly: !served}, storeTrash)
		if err != nil {
			return nil, err
		}
		list = append(list, own...)
		for _, proposal := range slices.Sorted(slices.Values(caller.Proposals)) {
			if !served || svc.configured(ivoa.StoreProposal) != nil {
				break
			}
			home := Summary{Name: ivoa.StoreProposal, Proposal: proposal}
			common, err := svc.summarize(h.ofProposal(proposal), home, storeProposalTrash)
			if err != nil {
				return nil, err
			}
			list = append(list, common...)
		}
	}
	for _, n := range svc.named {
		if svc.serves(caller, n.Name) {
			list = append(list, Summary{Name: n.Name, ReadOnly: n.ReadOnly, AsUser: n.AsUser})
		}
	}
	return list, nil
}

// summarize completes the summary of a home, and adds that of its trash unless that is empty.
func (svc *Service) summarize(spec homeSpec, home Summary, trash string) (_ []Summary, err error) {
	h, ctx := svc.homes, context.Background()
	home.UsedBytes, err = onHomes(ctx, h, "home used", h.usedIfAny, spec.Name)
	if err != nil {
		return nil, err
	}
	status, _ := onHomes(ctx, h, "home status", h.status, spec.Name) // an executor of an older release doesn't say
	home.QuotaBytes, home.Counting = int64(spec.Quota), status.Uncounted
	if !status.HasTrash || svc.configured(trash) != nil {
		return []Summary{home}, nil
	}
	return []Summary{home, {Name: trash, Proposal: home.Proposal, ReadOnly: true}}, nil
}

// HomeSize is what a home takes. Owner is the name of its directory if nobody knows whose it is.
type HomeSize struct {
	Owner    string
	Bytes    int64
	Counting bool
}

// HomeSizes lists all homes. Known are owners, as user:ID or proposal:ID, who may have one.
func (svc *Service) HomeSizes(ctx context.Context, known []string) (sizes []HomeSize, err error) {
	h := svc.homes
	if h == nil {
		return nil, nil
	}
	listed, err := onHomes(ctx, h, "list homes", h.list, none{})
	if err != nil {
		return nil, err
	}
	owners := map[string]string{}
	for _, home := range listed { // the name of a directory begins with a plain id
		id, _, _ := strings.Cut(strings.TrimPrefix(home.Name, "proposal."), ".")
		known = append(known, "user:"+id, "proposal:"+id)
	}
	for _, name := range known {
		owners[nameOfOwner(name)] = name
	}
	for _, home := range listed {
		bytes, err := onHomes(ctx, h, "home used", h.usedIfAny, home.Name)
		if err != nil {
			return nil, err
		}
		status, _ := onHomes(ctx, h, "home status", h.status, home.Name) // an executor of an older release doesn't say
		sizes = append(sizes, HomeSize{cmp.Or(owners[home.Name], home.Name), bytes, status.Uncounted})
	}
	return sizes, nil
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
