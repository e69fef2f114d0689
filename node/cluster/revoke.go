package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"starling/accounting"
	"starling/api/wire"
	"starling/consensus"
	"starling/federation/backoff"
)

// Revoked is the state of a node whose certificate was revoked: nobody speaks to it.
const Revoked = "revoked"

// Unapproved is the error of a revocation that is on record, and waits for a second site. It says what to do.
type Unapproved struct{ Advice []string }

func (u *Unapproved) Error() string { return strings.Join(u.Advice, "; ") }

// Revocations are all certificates that are revoked, by node and time.
func (c *Cluster) Revocations() []accounting.RevokeCertificate { return c.revoked.list() }

// Revoke keeps a node's certificate out at every node that applies the record, which
// the function record writes and waits for; here at once, should the record not get
// on. (Not before: the node may be the one that leads the record.) A node that is cut
// off hears of it when it is back; until then it believes the certificate. Where the
// others have a majority without the node, it is taken out of the log, too.
func (c *Cluster) Revoke(ctx context.Context, r wire.Revocation, by string, record func(context.Context, accounting.RevokeCertificate) error) (wire.Exclusion, error) {
	fingerprints, err := c.meant(ctx, r)
	if err != nil {
		return wire.Exclusion{}, err
	}
	var out wire.Exclusion
	for _, fingerprint := range fingerprints {
		one := accounting.RevokeCertificate{
			Fingerprint: accounting.Fingerprint(fingerprint), Node: accounting.NodeName(r.Node), Reason: r.Reason,
			By: accounting.OwnerID(by), Time: accounting.At(c.now()),
		}
		if err := one.Validate(); err != nil {
			return wire.Exclusion{}, fmt.Errorf("%w: %w", ErrRefused, err)
		}
		out.Revocations = append(out.Revocations, one)
	}
	out.Messages = []string{fmt.Sprintf("%s has the key of gossip still: exchange that, too (starling nodes keys)", r.Node)}
	var waiting []string
	for _, one := range out.Revocations {
		var unapproved *Unapproved
		if err := record(ctx, one); errors.As(err, &unapproved) {
			waiting = append(waiting, unapproved.Advice...)
		} else if err != nil {
			c.revoked.add(out.Revocations...)
			out.Messages = append(out.Messages, fmt.Sprintf("%s refuses the certificate from now on, the others once they have that on record: %s. "+
				"If %s leads the record itself and keeps it back, revoke it at the other voters as well", c.name, err, r.Node))
			if stopped := c.standstill(); stopped != nil {
				out.Messages = append(out.Messages, stopped.Error())
			}
			return out, nil
		}
	}
	if len(waiting) > 0 {
		return wire.Exclusion{Revocations: []accounting.RevokeCertificate{}, Pending: true, Messages: waiting}, nil
	}
	if err := c.dismiss(ctx, r.Node); err != nil {
		out.Messages = append(out.Messages, c.whyStillCounted(r.Node, err).Error())
		return out, nil
	}
	out.Removed = true
	return out, nil
}

// whyStillCounted explains the error of dismiss. Gossip may not have noticed yet that another voter is down.
func (c *Cluster) whyStillCounted(node string, err error) error {
	if stopped := c.standstill(); stopped != nil {
		return stopped
	}
	if errors.Is(err, ErrLeaderless) {
		return fmt.Errorf("the record may have stopped: no leader has answered within %s. If it has, `starling health` soon says how to go on. "+
			"Afterwards run `starling nodes remove %s`", departurePatience, node)
	}
	return fmt.Errorf("nobody speaks to %s any more, but it is still counted in the log: %w. When that is mended: starling nodes remove %[1]s", node, err)
}

// dismiss takes a node out of the log, if it is there.
func (c *Cluster) dismiss(ctx context.Context, node string) error {
	if !slices.ContainsFunc(c.log.Servers(), func(s consensus.Server) bool { return s.Node == node }) {
		return nil
	}
	tries := 0
	patience, cancel := context.WithTimeout(ctx, departurePatience)
	defer cancel()
	for {
		err := explained(c.log.Expel(patience, node))
		if !errors.Is(err, ErrRefused) || !backoff.Sleep(patience, dismissPause) {
			return err
		}
		// The leader may have committed the revocation and not applied it yet: to it
		// the node is alive. That passes; another reason doesn't.
		if tries++; tries == dismissTries {
			return err
		}
	}
}

// How often, and in which pauses, a leader that refuses is asked again.
const (
	dismissTries = 5
	dismissPause = 300 * time.Millisecond
)

// meant are the certificates that are to be revoked. Without one that is named, they
// are those that the node has shown, and it is asked to show what it has now: what
// others say of it would be no proof.
func (c *Cluster) meant(ctx context.Context, r wire.Revocation) ([]string, error) {
	switch {
	case c.credentials == nil:
		return nil, fmt.Errorf("%w: the nodes of this federation have no certificates (--dev)", ErrRefused)
	case r.Node == c.name, r.Fingerprint == c.credentials.Fingerprint():
		return nil, fmt.Errorf("%w: that is %s itself, which would be the first to be cut off; ask another node (--node URL)", ErrRefused, c.name)
	case r.Fingerprint != "":
		return []string{r.Fingerprint}, nil
	}
	if address, known := c.find(r.Node); known {
		c.port.Meet(ctx, r.Node, address)
	}
	var fresh []string
	shown := c.port.Certificates(r.Node)
	for _, fingerprint := range shown {
		if _, revoked := c.revoked.why(fingerprint); !revoked {
			fresh = append(fresh, fingerprint)
		}
	}
	switch {
	case len(shown) == 0:
		return nil, fmt.Errorf("%w: %s has shown no certificate to %s since that was started; name it by its file (--certificate) or its SHA-256 (--fingerprint)", ErrUnknown, r.Node, c.name)
	case len(fresh) == 0:
		return nil, fmt.Errorf("%w: every certificate that %s has shown is revoked already (starling nodes revoked)", ErrRefused, r.Node)
	}
	return fresh, nil
}

// disgrace is that this node's own certificate is revoked; nil if it isn't, as far as
// anybody has said.
func (c *Cluster) disgrace() error {
	if c.credentials != nil {
		if why, is := c.revoked.why(c.credentials.Fingerprint()); is {
			return errors.New("no other node speaks to this one: " + why)
		}
	}
	if err := c.port.Shunned(); err != nil {
		return fmt.Errorf("no other node speaks to this one: %w", err)
	}
	return nil
}
