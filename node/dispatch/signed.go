package dispatch

import (
	"time"

	"starling/api/despatch"
	"starling/node/store"
)

// How long a signed URL is good: data may have to wait for others of their session, and come more
// slowly than was estimated. When it is over, the session is tried again, with another.
const (
	signedFor = 24 * time.Hour
	slower    = 10 // times
)

// sign signs the URLs of data that are read with the site's own keys, for as long as they may take to
// come. An executor gets a new one with each attempt, and never the keys.
func (svc *Service) sign(s *store.Session, sequence []despatch.Action) error {
	good := signedFor + slower*time.Duration(s.Plan.Preparing)*time.Millisecond
	for _, action := range sequence {
		if action.Stage == nil || action.Stage.Here || action.Stage.Location == "" {
			continue
		}
		signed, err := svc.Catalogues.Sign(action.Stage.Location, good)
		if err != nil {
			svc.giveUp(s.Attempt.Ref, "was not begun: "+err.Error())
			return err
		}
		action.Stage.Location = signed
	}
	return nil
}
