package offers

import (
	"context"

	"starling/api/ivoa"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/node/broker/request"
	"starling/node/filestore"
	"starling/node/problem"
	"starling/node/verdict"
	"starling/node/workflow"
)

// inputs is what the stores and the catalogues say about the data of a request.
type inputs struct {
	stores storeCheck
	// missing are objections that all sites would make, and untold is what nobody could tell.
	missing []objection
	untold  []ivoa.Message
	// onlyHere says that no other site could get access to a store later.
	onlyHere bool
	// keeper is the node whose storage the job uses in place; zero: none.
	keeper identity.Tag
}

// objection is a reason for a NO, with its cause.
type objection struct {
	cause verdict.Cause
	ivoa.Message
}

func objections(cause verdict.Cause, messages ...ivoa.Message) (list []objection) {
	for _, m := range messages {
		list = append(list, objection{cause, m})
	}
	return list
}

// findInputs looks up the data of a request, and writes their sizes and copies into it.
func (q *Inquiry) findInputs(ctx context.Context, caller identity.Caller, req *ivoa.ExecutionRequest) (in inputs, err error) {
	svc := q.svc
	if err := q.awaitHolders(req); err != nil {
		return in, err
	}
	workflow.PlaceData(req, svc.mayRunImage)
	in.stores = svc.lookUp(ctx, caller, req, q.Asking)
	in.onlyHere = svc.lacksGrants(in.stores, q.Asking)
	if in.onlyHere && !svc.canGetGrantsLater(caller, req, q.Asking) {
		in.stores.requireGrants()
	}
	in.missing = svc.applyToInputs(caller, req, in.stores)
	in.keeper = svc.keeperOf(req)
	in.missing = append(in.missing, svc.keepToAsUserStores(&in)...)
	if steps := workflow.StepData(req); len(steps.Data) > 0 && q.Purpose != ToPlace {
		in.missing = append(in.missing, svc.applyToInputs(caller, steps, svc.lookUp(ctx, caller, steps, Asking{}))...)
	}
	unknown, untold, err := svc.locate(ctx, caller, req)
	if err != nil && len(in.missing) == 0 {
		return in, err
	}
	if in.missing, in.untold = append(in.missing, unknown...), untold; len(in.missing) == 0 {
		in.missing = objections(verdict.Unfit, request.ApplyPins(req, in.stores.stamps(req), svc.Now().Time())...)
	}
	return in, nil
}

// awaitHolders keeps a run or a step back while the site of one of its inputs is down. It would only take the place of
// one that can start.
func (q *Inquiry) awaitHolders(req *ivoa.ExecutionRequest) error {
	if q.Purpose != ToStart || q.Estimate || !q.For.IsZero() || q.svc.Network == nil {
		return nil
	}
	for _, p := range filestore.InputsOf(req) {
		holder := identity.NodeName(p.At().Node)
		if p.Use == fanout.Read && holder != "" && q.svc.IsMember(holder) && !q.svc.Peer(holder).Alive {
			return problem.Obstructed(problem.CodeUnreachable, verdict.Because(verdict.InputDown, string(holder)+" holds one of the job's inputs, but can't be reached"))
		}
	}
	return nil
}

// needInputs objects to the data that weren't found.
func (q *Inquiry) needInputs(in inputs) {
	q.Remarks = append(q.Remarks, in.untold...)
	for _, o := range in.missing {
		q.Hopeless = true
		q.object(o.cause, o.Message)
	}
}
