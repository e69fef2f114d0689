package store

import (
	"bytes"

	"starling/accounting"
)

// HomeContact is a user who is warned by mail before files of a home expire.
type HomeContact struct {
	Home  string           `json:"home"` // the name of its directory
	Owner accounting.Owner `json:"owner"`
	User  string           `json:"user"`
	To    string           `json:"to"`
}

const contactPrefix = "contact\x00"

// key ends with the user, by whom EraseKeys finds it.
func (c HomeContact) key() []byte { return []byte(contactPrefix + c.Home + "\x00" + c.User) }

// PutHomeContact replaces a user's address for a home.
func (tx *Tx) PutHomeContact(c HomeContact) error { return tx.put(bucketMeta, c.key(), c) }

// HasHomeContact reports whether a contact is stored as it is.
func (tx *Tx) HasHomeContact(c HomeContact) (bool, error) {
	var stored HomeContact
	_, err := tx.get(bucketMeta, c.key(), &stored)
	return stored == c, err
}

// HomeContacts lists the contacts of a home.
func (tx *Tx) HomeContacts(home string) (all []HomeContact, err error) {
	prefix, cursor := HomeContact{Home: home}.key(), tx.Bucket(bucketMeta).Cursor()
	for key, value := cursor.Seek(prefix); bytes.HasPrefix(key, prefix); key, value = cursor.Next() {
		var c HomeContact
		if err := decode(bucketMeta, key, value, &c); err != nil {
			return nil, err
		}
		all = append(all, c)
	}
	return all, nil
}
