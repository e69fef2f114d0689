package store

import (
	"bytes"

	"starling/accounting"
	"starling/scheduling"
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
func (tx *Tx) HomeContacts(home string) ([]HomeContact, error) {
	return metaRows[HomeContact](tx, HomeContact{Home: home}.key())
}

// BudgetContact is a member or a manager who is warned by mail about a proposal's allocations.
type BudgetContact struct {
	Proposal string `json:"proposal"`
	User     string `json:"user"`
	To       string `json:"to"`
	// Seen is about when she last used this node for the proposal.
	Seen scheduling.Instant `json:"seen"`
	// Sent are the keys of the warnings that were mailed to her, and that still hold.
	Sent []string `json:"sent,omitempty"`
}

const budgetContactPrefix = "budget-contact\x00"

// key ends with the user, by whom EraseKeys finds it.
func (c BudgetContact) key() []byte {
	return []byte(budgetContactPrefix + c.Proposal + "\x00" + c.User)
}

// PutBudgetContact replaces a contact.
func (tx *Tx) PutBudgetContact(c BudgetContact) error { return tx.put(bucketMeta, c.key(), c) }

// DeleteBudgetContact forgets a contact.
func (tx *Tx) DeleteBudgetContact(c BudgetContact) error {
	return tx.Bucket(bucketMeta).Delete(c.key())
}

// BudgetContact returns a contact. One that isn't stored has no address.
func (tx *Tx) BudgetContact(proposal, user string) (BudgetContact, error) {
	c := BudgetContact{Proposal: proposal, User: user}
	_, err := tx.get(bucketMeta, c.key(), &c)
	return c, err
}

// BudgetContacts lists all of them.
func (tx *Tx) BudgetContacts() ([]BudgetContact, error) {
	return metaRows[BudgetContact](tx, []byte(budgetContactPrefix))
}

func metaRows[T any](tx *Tx, prefix []byte) (all []T, err error) {
	cursor := tx.Bucket(bucketMeta).Cursor()
	for key, value := cursor.Seek(prefix); bytes.HasPrefix(key, prefix); key, value = cursor.Next() {
		var row T
		if err := decode(bucketMeta, key, value, &row); err != nil {
			return nil, err
		}
		all = append(all, row)
	}
	return all, nil
}
