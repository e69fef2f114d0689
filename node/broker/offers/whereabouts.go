package offers

import (
	"cmp"
	"context"
	"slices"

	"starling/api/ivoa"
	"starling/api/wire"
	"starling/federation/identity"
	"starling/node/broker/request"
	"starling/node/engine"
	"starling/node/worker"
	"starling/scheduling/bandwidth"
)

// Whereabouts asks the catalogues where data are.
func (svc *Service) Whereabouts(ctx context.Context, caller identity.Caller, names []string, data []ivoa.DataResource) []wire.Whereabouts {
	all := make([]wire.Whereabouts, len(data))
	places := make(chan struct{}, mostLookedUp)
	var asking worker.Group
	for i, d := range data {
		places <- struct{}{}
		asking.Go(func() {
			defer func() { <-places }()
			all[i] = svc.whereabouts(ctx, caller, names[i], d)
		})
	}
	asking.Wait()
	return all
}

func (svc *Service) whereabouts(ctx context.Context, caller identity.Caller, name string, d ivoa.DataResource) wire.Whereabouts {
	w := wire.Whereabouts{Name: name}
	if !svc.Catalogues.Knows(d) {
		w.Problem = "this node has no catalogue for such data; its operator can configure one under `catalogues`"
		return w
	}
	finding := svc.Catalogues.Find(ctx, caller.User, d, svc.tokensOf(caller))
	w.Catalogue, w.Pending = finding.Catalogue, finding.Pending
	if finding.Err != nil {
		w.Problem = finding.Err.Error()
	}
	found := finding.Found
	if found == nil {
		return w
	}
	w.Asked, w.Files, w.Bytes, w.Copies = found.Asked, len(found.Files), found.Bytes(), copiesIn(found)
	if w.Files == 1 {
		w.Checksums = found.Files[0].Checksums
	}
	d.Place().Found = found
	w.Sites = svc.distances(request.Items(d))
	return w
}

// copiesIn counts what each place has.
func copiesIn(found *ivoa.Found) (all []wire.Copies) {
	for _, f := range found.Files {
		for _, c := range f.Copies {
			at := cmp.Or(c.Element, request.URLHost(c.Location))
			i := slices.IndexFunc(all, func(o wire.Copies) bool { return o.At == at })
			if i < 0 {
				i, all = len(all), append(all, wire.Copies{At: at})
			}
			all[i].Files++
			all[i].Bytes += f.Size
			all[i].Tape = all[i].Tape || c.Tape
		}
	}
	return all
}

// distances estimates how long data take to each site, by what that tells of its links.
func (svc *Service) distances(items []bandwidth.Item) (all []wire.Distance) {
	add := func(node identity.NodeName, model *bandwidth.Model) {
		plan := model.Estimate(items)
		all = append(all, wire.Distance{Node: node, Seconds: plan.Span.Duration().Seconds(), Moved: plan.Moved})
	}
	var own *bandwidth.Model
	svc.Engine.Decide(func(tx *engine.Tx) { own = svc.dispatch.Transfers(tx) })
	add(svc.Name, own)
	if svc.Network != nil {
		for _, k := range svc.Network.Known() {
			switch {
			case k.Self || k.Slow == nil:
			case k.Transfers != nil:
				add(k.Node, k.Transfers)
			default:
				add(k.Node, k.Slow.Transfers(k.Node))
			}
		}
	}
	slices.SortStableFunc(all, func(a, b wire.Distance) int {
		return cmp.Or(cmp.Compare(a.Seconds, b.Seconds), cmp.Compare(a.Node, b.Node))
	})
	return all
}
