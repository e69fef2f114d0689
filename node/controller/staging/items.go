package staging

import (
	"starling/api/ivoa"
	"starling/node/data/blob"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
)

// listedFiles returns the uploads that the item list of an array names; none for other sessions, or while no valid list is here.
func (svc *Service) listedFiles(s *store.Session) (files []ivoa.SentFile, err error) {
	if !store.HasItemList(s) {
		return nil, nil
	}
	items, err := svc.node.ItemsOf(s)
	if problem.Is(err, problem.CodeGone) || problem.Is(err, problem.CodeInvalid) || problem.Is(err, problem.CodeTooLarge) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	for node, sums := range items.Uploads {
		for _, sum := range sums {
			if blob.Checksum(sum) { // a peer may have written it
				files = append(files, ivoa.SentFile{Node: node, SHA256: sum, Name: sum})
			}
		}
	}
	return files, nil
}

// eachListedFile visits the listedFiles of this node's live arrays: those of a user, or all if user is "".
func (svc *Service) eachListedFile(user string, visit func(*store.Session, ivoa.SentFile)) error {
	var arrays []*store.Session
	svc.node.Engine.Decide(func(tx *engine.Tx) {
		for _, s := range tx.Resident() {
			if store.HasItemList(s) && (user == "" || string(s.Owners.User.ID) == user) {
				arrays = append(arrays, s)
			}
		}
	})
	for _, s := range arrays {
		files, err := svc.listedFiles(s)
		if err != nil {
			return err
		}
		for _, f := range files {
			visit(s, f)
		}
	}
	return nil
}
