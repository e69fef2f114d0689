package admission

import (
	"encoding/json/v2"
	"errors"

	"starling/accounting"
	"starling/api/feature"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/engine"
	"starling/node/site"
	"starling/node/store"
)

// A large array has its items apart from its request (store.Items). So the record has room for it, and neither its
// document nor a run costs more for its size.

// An array is large beyond these sizes, which leave room for the rest of its origin and its description in the record.
const (
	maxInlineRequest = accounting.MaxOriginBytes - 16<<10
	maxInlineUploads = accounting.MaxStateBytes / 2
)

// readItemList gives a new request the items that its user has uploaded for it.
func (svc *Service) readItemList(caller identity.Caller, timing *ivoa.ArrayTiming) error {
	if timing.ItemList.IsZero() {
		return nil
	}
	if timing.Items().Count() > 0 {
		return wrong("itemList", errors.New("give either items or itemList"))
	}
	items, err := svc.ReadItemList(caller.User, timing.ItemList)
	if err != nil {
		return err
	}
	if err := timing.SetItems(items.ItemList); err != nil {
		return wrong("itemList", err)
	}
	return nil
}

// packed is the request of an array as it is stored.
type packed struct {
	request []byte
	uploads []store.Staging // that its session must name
	// Only a large array has the others.
	items    []byte
	location ivoa.Location
	uncopied error // why other nodes can't get the items
}

// pack encodes the request of an array whose runs need some uploads.
func (svc *Service) pack(user string, request *ivoa.ExecutionRequest, uploads []store.Staging) (p packed, err error) {
	if p.request, err = ivoa.Encode(ivoa.JSON, request); err != nil {
		return p, err
	}
	timing, size := Wanted(request), 0
	items := store.Items{ItemList: timing.Items(), Uploads: map[string][]string{}}
	for _, upload := range uploads {
		f, _ := upload.Location.Upload()
		items.Uploads[f.Node], size = append(items.Uploads[f.Node], f.SHA256), size+len(upload.Location.Unredacted())
	}
	if len(items.Each) > formerMaxItems {
		if err := svc.Require(feature.LargeArrays, "an array over this many files"); err != nil {
			return p, err
		}
	}
	if len(p.request) <= maxInlineRequest && size <= maxInlineUploads || items.Count() == 0 || !svc.Enabled(feature.LargeArrays) {
		p.uploads = uploads
		return p, nil
	}
	if p.items, err = json.Marshal(items); err == nil {
		err = site.CheckItemList(p.items)
	}
	if err != nil {
		return p, err
	}
	p.location, p.uncopied = svc.KeepList(user, ivoa.ItemListName, p.items)
	p.uploads = []store.Staging{{Location: p.location}}
	short, schedule := *request, *request.Schedule
	short.Schedule, schedule.Timing = &schedule, timing.WithoutItems()
	p.request, err = ivoa.Encode(ivoa.JSON, &short)
	return p, err
}

// save writes the offer set of a session.
func (p packed) save(tx *engine.Tx, s *store.Session) {
	set := &store.OfferSet{ID: s.OfferSet, User: string(s.Owners.User.ID), Offers: []identity.UUID{s.ID}, Request: p.request, Created: s.Created, Expires: s.Created}
	tx.PutOfferSet(set)
	if p.items != nil {
		tx.Store(func(disk *store.Tx) error { return disk.PutItems(set.ID, p.items) })
	}
}
