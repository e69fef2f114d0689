package site

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"

	"starling/api/ivoa"
	"starling/node/data/blob"
	"starling/node/data/catalogue"
)

// listName is what the list of a large dataset is called among a user's uploads.
const listName = "files.jsonl"

// Shorten replaces the files of a large dataset by groups, and keeps their list as an upload of the
// user's: that reaches the site of her session, and stays for as long as the session needs it.
func (n *Node) Shorten(user string, found *ivoa.Found) (*ivoa.Found, error) {
	if found == nil || len(found.Files) <= catalogue.MaxInline {
		return found, nil
	}
	if n.UserFiles == nil {
		return nil, fmt.Errorf("it has more than %d files, and this node has no room for their list (userFiles.space is 0)", catalogue.MaxInline)
	}
	list, groups, err := catalogue.List(found.Files)
	if err != nil {
		return nil, err
	}
	location, err := n.KeepList(user, listName, list)
	if err != nil {
		return nil, err
	}
	return &ivoa.Found{Catalogue: found.Catalogue, Asked: found.Asked, List: location, Groups: groups}, nil
}

// KeepList stores a list of files as an upload of a user's. It returns the location even if that fails.
func (n *Node) KeepList(user, name string, list []byte) (location ivoa.Location, err error) {
	digest := sha256.Sum256(list)
	sum := hex.EncodeToString(digest[:])
	location = ivoa.SentFile{Node: string(n.Name), SHA256: sum, Name: name}.Location()
	if n.UserFiles == nil {
		return location, errors.New("its node has no room for the list of its files (userFiles.space is 0)")
	}
	defer n.lists.Claim(user, sum)() // the runs of an array ask at the same time
	file := blob.OfUser(user, sum)
	if _, kept := n.UserFiles.Touch(file, sum); !kept {
		_, err = n.UserFiles.Put(file, blob.Piece{Body: bytes.NewReader(list), Bytes: int64(len(list)), SHA256: sum, Limit: int64(n.UserFileLimits.PerUser)})
	}
	if errors.Is(err, blob.ErrTooLarge) {
		return location, errors.New("your uploads leave no room for the list of its files; `starling uploads --delete` frees some")
	}
	if err != nil {
		return location, fmt.Errorf("the list of its files can't be kept: %w", err)
	}
	return location, nil
}
