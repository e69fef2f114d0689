package site

import (
	"bytes"
	"encoding/json/v2"
	"errors"
	"io"
	"io/fs"

	"starling/api/ivoa"
	"starling/node/data/blob"
	"starling/node/problem"
	"starling/node/store"
)

// maxListEntries bounds the memory that an item list takes when it is decoded. Commas are counted for it, also those in names.
const maxListEntries = 2_000_000

// CheckItemList refuses an encoded list that is too large.
func CheckItemList(list []byte) error {
	if len(list) > ivoa.MaxItemListBytes || bytes.Count(list, []byte(",")) > maxListEntries {
		return problem.New(problem.CodeTooLarge, "the list of the array's files has more than %d MiB or %d entries: make several arrays", ivoa.MaxItemListBytes>>20, maxListEntries)
	}
	return nil
}

// ReadItemList reads one from a user's uploads at this node. The error has CodeGone if it isn't here.
func (n *Node) ReadItemList(user string, location ivoa.Location) (*store.Items, error) {
	f, uploaded := location.Upload()
	if !uploaded {
		return nil, problem.New(problem.CodeInvalid, "%.200q is not the location of an upload", location)
	}
	missing := problem.New(problem.CodeGone, "the list of the array's files is not at %s: submit the array again", n.Name)
	if n.UserFiles == nil {
		return nil, missing
	}
	file, err := n.UserFiles.Open(blob.OfUser(user, f.SHA256), f.SHA256)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, missing
	}
	if err != nil {
		return nil, err
	}
	defer file.Close()
	list, err := io.ReadAll(io.LimitReader(file, ivoa.MaxItemListBytes+1))
	if err == nil {
		err = CheckItemList(list)
	}
	if err != nil {
		return nil, err
	}
	items := new(store.Items)
	if err := json.Unmarshal(list, items, json.RejectUnknownMembers(true)); err != nil {
		return nil, problem.New(problem.CodeInvalid, "the list of the array's files can't be read: %.200s", err)
	}
	return items, nil
}

// ItemsOf reads the items of an array that has an item list: from the store, or else from a copy among the uploads.
func (n *Node) ItemsOf(s *store.Session) (items *store.Items, err error) {
	err = n.Store.View(func(tx *store.Tx) (err error) {
		items, err = tx.Items(s.OfferSet)
		return err
	})
	if items != nil || err != nil {
		return items, err
	}
	return n.ReadItemList(string(s.Owners.User.ID), s.Array.ItemList)
}

// RestoreItems gives the stored request of a session its items back, if it has an item list.
func (n *Node) RestoreItems(s *store.Session, request *ivoa.ExecutionRequest) error {
	if !store.HasItemList(s) || request.Schedule == nil {
		return nil
	}
	items, err := n.ItemsOf(s)
	if timing, is := request.Schedule.Timing.(*ivoa.ArrayTiming); is && err == nil {
		return timing.SetItems(items.ItemList)
	}
	return err
}
