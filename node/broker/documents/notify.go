package documents

import (
	"starling/api/ivoa"
	"starling/node/store"
)

// viewNotify shows a session's notifications without their addresses: colleagues and operators read it too.
func viewNotify(s *store.Session) (list []ivoa.NotifyStatus) {
	for _, t := range s.Notify {
		list = append(list, ivoa.NotifyStatus{Via: t.Via, On: t.On, Disabled: t.Disabled})
	}
	return list
}
