package offers

import (
	"slices"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/request"
	"starling/node/problem"
	"starling/node/store"
	"starling/node/verdict"
)

// planNotifications checks the notifications that the request asks for.
func (q *Inquiry) planNotifications(caller identity.Caller) {
	q.notifications = request.PlanNotifications(q.svc.Node, q.Request.Notify, caller.Subject.Email, q.Purpose == ToPlace)
	q.Hopeless = q.Hopeless || q.notifications.Hopeless
	q.object(verdict.Unfit, q.notifications.Objections...)
}

// ignoresNotifications reports whether a peer's offer is of a release without notifications, where some are required.
func (q *Inquiry) ignoresNotifications(offer *ivoa.Session) bool {
	return len(offer.Notify) == 0 && slices.ContainsFunc(q.Request.Notify, func(t ivoa.NotifyTarget) bool { return !t.Optional })
}

// notifiesAll reports whether the site of an offer would send all notifications.
func (q *Inquiry) notifiesAll(offer *ivoa.Session) bool {
	return len(q.Request.Notify) == 0 || len(offer.Notify) > 0 && !slices.ContainsFunc(offer.Notify, func(t ivoa.NotifyStatus) bool { return t.Disabled })
}

// NotifyOfArray gives an array the notifications of its request; its runs have none. This node
// sends them, so its NO is the answer whatever other sites could do.
func (svc *Service) NotifyOfArray(caller identity.Caller, req *ivoa.ExecutionRequest, array *store.Session) error {
	plan := request.PlanNotifications(svc.Node, req.Notify, caller.Subject.Email, false)
	if len(plan.Objections) == 0 {
		plan.Apply(array)
		return nil
	}
	no := &ivoa.OfferSet{Result: ivoa.No}
	no.Kind = ivoa.KindOfferSet
	no.AddMessages(plan.Objections...)
	if !plan.Hopeless && svc.Network != nil {
		no.AddMessages(ivoa.NewMessage(svc.Now().Time(), ivoa.LevelInfo, ivoa.MessageNotification,
			"notifications for an array or a dependent job are sent by the node that you submit it to; try another node"))
	}
	return &problem.Problem{Code: problem.CodeRefused, Detail: "there is no offer: the messages say why", Offers: no}
}
