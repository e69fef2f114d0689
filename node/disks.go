package node

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/api/wire"
	"starling/node/data/blob"
	"starling/node/engine"
)

// DiskUse says what each owner's results, home and uploads take at this node. Its caller must see all.
func (b *Broker) DiskUse(ctx context.Context) (wire.DiskUse, error) {
	all := wire.DiskUse{Node: string(b.site.Name), Disks: []wire.Disk{}, Owners: []wire.OwnerUse{}}
	free := b.site.FreeForResults()
	for _, name := range slices.Sorted(maps.Keys(free)) {
		all.Disks = append(all.Disks, wire.Disk{Name: string(name), FreeBytes: max(0, free[name])})
	}
	byOwner, err := b.knownOwners(ctx)
	if err != nil {
		return all, err
	}
	change := func(owner string, by func(*wire.OwnerUse)) {
		use := byOwner[owner]
		use.Owner = owner
		by(&use)
		byOwner[owner] = use
	}
	b.site.Engine.Decide(func(tx *engine.Tx) {
		for user, bytes := range b.booking.Space.KeptByUser(tx) {
			change(accounting.User(accounting.OwnerID(user)).String(), func(use *wire.OwnerUse) { use.Results = bytes })
		}
	})
	homes, err := b.Stores.HomeSizes(ctx, slices.Collect(maps.Keys(byOwner)))
	if err != nil {
		return all, err
	}
	for _, home := range homes {
		change(home.Owner, func(use *wire.OwnerUse) { use.Home, use.Counting = home.Bytes, home.Counting })
	}
	if err := b.addUploads(byOwner); err != nil {
		return all, err
	}
	for _, use := range byOwner {
		if use.Total() > 0 || use.Counting {
			all.Owners = append(all.Owners, use)
		}
	}
	slices.SortFunc(all.Owners, func(x, y wire.OwnerUse) int {
		return cmp.Or(cmp.Compare(y.Total(), x.Total()), cmp.Compare(x.Owner, y.Owner))
	})
	return all, nil
}

// knownOwners returns the users and proposals of the ledger, with their names. Homes and uploads lie under digests of their
// owners' ids, which can't be turned back.
func (b *Broker) knownOwners(ctx context.Context) (map[string]wire.OwnerUse, error) {
	known := map[string]wire.OwnerUse{}
	return known, b.site.Record.View(ctx, func(view accounting.View) error {
		for cursor, more := accounting.Cursor(""), true; more; more = cursor != "" {
			page, next, err := ledger.Budgets(view, accounting.BudgetFilter{Caller: accounting.Everyone()}, cursor, accounting.MaxLimit)
			if err != nil {
				return err
			}
			for _, budget := range page {
				owner := budget.Owner
				if _, isKnown := known[owner.String()]; !isKnown && (owner.Kind == accounting.KindUser || owner.Kind == accounting.KindProposal) {
					found, _ := ledger.FindOwner(view, owner) // it may have no name
					known[owner.String()] = wire.OwnerUse{Owner: owner.String(), Name: found.Name}
				}
			}
			cursor = next
		}
		return nil
	})
}

// addUploads adds what users have sent for their jobs.
func (b *Broker) addUploads(byOwner map[string]wire.OwnerUse) error {
	files := b.site.UserFiles
	if files == nil {
		return nil
	}
	names := map[string]string{}
	for name := range byOwner {
		var owner accounting.Owner
		if owner.UnmarshalText([]byte(name)) == nil && owner.Kind == accounting.KindUser {
			names[blob.Owner(string(owner.ID)).String()] = name
		}
	}
	refs, err := files.Attempts()
	for _, ref := range refs {
		name := cmp.Or(names[ref.String()], ref.String())
		use := byOwner[name]
		bytes, unread := files.UsedBy(ref)
		use.Owner, use.Uploads, err = name, bytes, cmp.Or(err, unread)
		byOwner[name] = use
	}
	return err
}
