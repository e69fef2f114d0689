package api

import (
	"fmt"
	"math"
	"net/http"
	"net/netip"
	"strconv"

	"github.com/prometheus/client_golang/prometheus"

	"starling/api/internal/proxy"
	"starling/api/internal/web"
	"starling/federation/identity"
	"starling/node/config"
)

// mostAskers are remembered of each kind, those who asked last.
const mostAskers = 1 << 16

// throttle slows down who asks too often. Who shows a good token is counted by
// it, wherever it comes from; only the others are counted by their address, so
// that nobody is kept out by what somebody else does behind the same one.
type throttle struct {
	users     *rateTable[user]
	executors *rateTable[string]
	peers     *rateTable[identity.NodeName]
	addresses *rateTable[netip.Addr]
	failures  *rateTable[netip.Addr]
	refused   *prometheus.CounterVec // by what was counted
}

// user is one who asks. What pages of her sessions ask for counts by itself: they
// come from anybody's container, and could use up all that is hers.
type user struct {
	name     string
	programs bool
}

func newThrottle(r config.Rates) throttle {
	of := func(perSecond int) requestRate {
		return requestRate{PerSecond: float64(perSecond), Burst: int(float64(perSecond) * r.Burst.Seconds())}
	}
	return throttle{
		users:     newRateTable[user](of(r.PerUser), mostAskers),
		executors: newRateTable[string](of(r.PerExecutor), mostAskers),
		peers:     newRateTable[identity.NodeName](of(r.PerPeer), mostAskers),
		addresses: newRateTable[netip.Addr](of(r.PerAddress), mostAskers),
		failures:  newRateTable[netip.Addr](requestRate{PerSecond: float64(r.FailedLogins) / 60, Burst: r.FailedLogins}, mostAskers),
	}
}

// By what requests are counted.
const (
	byUser         = "user"
	byExecutor     = "executor"
	byPeer         = "peer"
	byAddress      = "address"
	byFailedLogins = "failed-logins"
)

// throttled counts a request, whose sender is established as far as it will be,
// and says whether it comes too soon. refusal is why it isn't let in, if so.
func (t *throttle) check(v *web.Context, refusal error) error {
	switch caller := v.Caller; {
	case v.Local, v.Path() == healthPath, v.Path() == readyPath:
		return nil // whoever watches over the node must not take it for dead
	case len(caller.Via) > 0:
		return slow(v, t.refused, t.peers, caller.Via[len(caller.Via)-1], byPeer, "of this node")
	case caller.Has(identity.RoleExecutor):
		return slow(v, t.refused, t.executors, caller.User, byExecutor, "of this executor")
	case caller.User != "":
		programs := v.Path() == proxy.ConnectBare || v.Path() == proxy.ConnectInside
		return slow(v, t.refused, t.users, user{caller.User, programs}, byUser, "of yours")
	case v.Entered:
		return slow(v, t.refused, t.users, user{proxy.CountedAs(v), true}, byUser, "of this page")
	}
	return t.checkStranger(v, refusal)
}

// throttledStranger counts a request that nobody is known to have sent. A token
// is looked at before its bearer's address is: a good one is good there, too.
func (t *throttle) checkStranger(v *web.Context, refusal error) error {
	from := v.SourceAddress()
	if f, ok := refusal.(*web.Fault); ok && f.Status == http.StatusUnauthorized && len(v.Request().Header["Authorization"]) > 0 {
		if err := slow(v, t.refused, t.failures, from, byFailedLogins, "with bad tokens from your address"); err != nil {
			return err
		}
	}
	return slow(v, t.refused, t.addresses, from, byAddress, "without a good token from your address")
}

// slow takes a request out of a bucket, or says when there will be one.
func slow[K comparable](v *web.Context, refused *prometheus.CounterVec, table *rateTable[K], asker K, policy, who string) error {
	wait := table.Take(asker, v.Began)
	if wait <= 0 {
		return nil
	}
	v.Throttled = true
	refused.WithLabelValues(policy).Inc()
	rate, seconds := table.Rate(), int(math.Ceil(wait.Seconds()))
	// draft-ietf-httpapi-ratelimit-headers-10
	v.Header().Set("RateLimit-Policy", `"`+policy+`";q=`+strconv.Itoa(rate.Burst)+`;w=`+strconv.Itoa(rate.Window()))
	v.Header().Set("RateLimit", `"`+policy+`";r=0;t=`+strconv.Itoa(seconds))
	return &web.Fault{Status: http.StatusTooManyRequests, Code: "limit", Retry: wait,
		Detail: fmt.Sprintf("there are too many requests %s: the limit is %.4g a second, and %d at once; wait for the time in Retry-After", who, rate.PerSecond, rate.Burst)}
}
