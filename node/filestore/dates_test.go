package filestore

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"starling/federation/identity"
	"starling/federation/mail"
	"starling/node/engine"
	"starling/node/store"
)

// daysLeft returns in how many days from the real time the entries of a directory expire; -1 is never.
func (c *calendar) daysLeft(store, dir string) map[string]int {
	s := c.open(alice, store, ToRead)
	list, err := s.List(ctx, dir, "", 100)
	require.NoError(c.t, err)
	AddDates(ctx, s, dir, list)
	days := map[string]int{}
	for _, e := range list {
		days[e.Name] = -1
		if !e.Expires.IsZero() {
			days[e.Name] = int(math.Round(time.Until(e.Expires).Hours() / 24))
		}
	}
	return days
}

func TestPromise25AListingSaysWhenFilesExpire(t *testing.T) {
	everyKindOfHome(t, func(t *testing.T, c *calendar) {
		put(t, home(t, c.Service, alice), "obs/vis", "x")
		put(t, home(t, c.Service, alice), ".runs/failed/step", "x")
		assert.Equal(t, map[string]int{"obs": 90, ".runs": -1}, c.daysLeft("home", ""))
		assert.Equal(t, map[string]int{"vis": 90}, c.daysLeft("home", "obs/"))
		assert.Equal(t, map[string]int{"failed": 7}, c.daysLeft("home", ".runs/"))
		c.jump(200 * day)
		assert.Equal(t, map[string]int{"vis": 214}, c.daysLeft("home", "obs/"), "its notice has only begun")
		for _, days := range c.daysLeft("trash", "") {
			assert.Equal(t, 214, days)
		}
		assert.Len(t, c.daysLeft("trash", ""), 1)
		c.node.UserFileLimits.ExemptHomes = []string{"user:alice"}
		assert.Equal(t, map[string]int{"vis": -1}, c.daysLeft("home", "obs/"))
	})
}

func TestPromise25AWarningEndsWhenTheFilesAreUsed(t *testing.T) {
	member := identity.Caller{User: "alice", Proposals: []string{"P-7"}}
	everyKindOfHome(t, func(t *testing.T, c *calendar) {
		put(t, c.open(member, "proposal", ToWrite), "obs/deep/vis", "x")
		c.jump(75 * day)
		assert.Empty(t, c.ExpiryWarnings(member))
		c.jump(2 * day)
		require.Len(t, c.ExpiryWarnings(member), 1)
		assert.Contains(t, c.ExpiryWarnings(member)[0],
			"proposal P-7 at jodrell expire from "+c.now.Add(notice).UTC().Format(time.DateOnly))
		assert.Empty(t, c.ExpiryWarnings(alice), "who is no member")
		require.Eventually(t, func() bool { // the times of files are coarse
			get(t, c.open(member, "proposal", ToRead), "obs/deep/vis")
			return c.RefreshWarnings(ctx) == nil && len(c.ExpiryWarnings(member)) == 0
		}, time.Minute, time.Millisecond)
	})
}

func TestPromise25ThoseWhoUsedAHomeGetAMailEachWeek(t *testing.T) {
	c := newCalendar(t, newService(t))
	var mails []*store.Notification
	c.node.Relay, c.Notify = new(mail.Relay), func(_ *engine.Tx, n *store.Notification) { mails = append(mails, n) }
	for user, verified := range map[string]string{"alice": "true", "erased": "true", "unverified": "false"} {
		member := identity.Caller{User: user, Proposals: []string{"P-7"}}
		member.Subject.Email = identity.Email{Address: user + "@example.org", Verified: verified}
		put(t, c.open(member, "proposal", ToWrite), "secret", "x")
	}
	require.NoError(t, c.node.Store.Submit(func(tx *store.Tx) error { return tx.EraseKeys("erased") }, nil).Wait())
	c.jump(100 * day)
	require.Len(t, mails, 1)
	assert.Equal(t, "alice@example.org", mails[0].To)
	assert.Contains(t, mails[0].Reason, "`starling ls -la --proposal P-7 proposal@jodrell:`")
	c.run(6)
	assert.Len(t, mails, 1)
	c.run(10)
	require.Len(t, mails, 3)
	assert.Contains(t, mails[2].Reason, "have expired")
	c.run(14)
	sent := len(mails)
	c.run(8)
	assert.Len(t, mails, sent, "nothing is left")
}

// Each warning is a header, and nginx takes 4 KiB of them.
func TestAMemberOfManyProposalsIsWarnedOfTheMostUrgent(t *testing.T) {
	c, member := newCalendar(t, newService(t)), identity.Caller{User: "alice"}
	for i := range 20 {
		member.Proposals = append(member.Proposals, fmt.Sprint("P-", i))
		c.homes.warnings.set(nameOfOwner(fmt.Sprint("proposal:P-", i)), deadlines{Expiry: c.now.Add(notice - time.Duration(i))})
	}
	warnings := c.ExpiryWarnings(member)
	require.Len(t, warnings, 3)
	assert.Contains(t, warnings[0], "proposal P-19 ")
	assert.Contains(t, warnings[2], "18 more")
}

func TestToListALinkIsNoUseOfItsDirectory(t *testing.T) {
	c := newCalendar(t, newService(t))
	s := home(t, c.Service, alice)
	put(t, s, "obs/vis", "x")
	link := filepath.Join(s.(*Tree).Dir, "obs/latest")
	require.NoError(t, os.Symlink("vis", link))
	listed, modified := unix.NsecToTimeval(c.now.Add(80*day).UnixNano()), unix.NsecToTimeval(c.now.UnixNano())
	require.NoError(t, unix.Lutimes(link, []unix.Timeval{listed, modified}))
	c.expire()
	assert.Empty(t, c.list(alice, "home", "*"))
}
