package issuer

import (
	"crypto/rand"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"
)

// The times of a login that waits for its user (RFC 8628 section 3.2).
const (
	deviceLife     = 10 * time.Minute
	deviceInterval = 5 * time.Second // between two questions of a program
)

// maxDevices bounds the logins that wait.
const maxDevices = 1000

// device is a program that waits for its user to say yes.
type device struct {
	code      string // the program's
	user      string // the one that the user types
	grant     Grant
	challenge string // of PKCE, where that is required
	expires   time.Time
	interval  time.Duration
	next      time.Time // when it may ask again
	answered  bool
	allowed   bool
}

// devices are the logins that wait. They are kept in memory: who is in the middle of one
// when the issuer is restarted begins anew.
type devices struct {
	now func() time.Time

	mu      sync.Mutex
	waiting []*device
}

// expire drops the logins whose time is over.
func (d *devices) expire() {
	d.waiting = slices.DeleteFunc(d.waiting, func(w *device) bool { return !d.now().Before(w.expires) })
}

// find returns the login that still waits and fits, or nil.
func (d *devices) find(fits func(*device) bool) *device {
	d.expire()
	if at := slices.IndexFunc(d.waiting, fits); at >= 0 {
		return d.waiting[at]
	}
	return nil
}

// begin makes the two codes of a login.
func (d *devices) begin(grant Grant, challenge string) (*device, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	w := &device{
		code: rand.Text(), user: newUserCode(), grant: grant, challenge: challenge,
		expires: d.now().Add(deviceLife), interval: deviceInterval, next: d.now().Add(deviceInterval),
	}
	d.expire()
	if len(d.waiting) >= maxDevices {
		return nil, refuse(http.StatusTooManyRequests, "temporarily_unavailable", "too many logins wait for their users; try again in a moment")
	}
	d.waiting = append(d.waiting, w)
	return w, nil
}

// newUserCode draws consonants alone, so that no word comes of it (RFC 8628 section 6.1).
func newUserCode() string {
	const letters = "BCDFGHJKLMNPQRSTVWXZ"
	code := make([]byte, 8)
	_, _ = rand.Read(code) // it never fails
	for i, b := range code {
		code[i] = letters[int(b)%len(letters)]
	}
	return string(code[:4]) + "-" + string(code[4:])
}

// The answers to a program that asks (RFC 8628 section 3.5).
var (
	errPending  = invalid("authorization_pending", "the user has not answered yet")
	errSlowDown = invalid("slow_down", "that was too soon; wait five seconds longer between questions")
	errDenied   = invalid("access_denied", "the user has said no")
	errExpired  = invalid("expired_token", "the code has expired or has been used; begin again")
)

// ask answers a program that asks for its user's answer. A yes or no is told once.
func (d *devices) ask(form url.Values, client string) (Grant, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	w := d.find(func(w *device) bool { return w.code == form.Get("device_code") && w.grant.Client == client })
	switch {
	case w == nil:
		return Grant{}, errExpired
	case w.challenge != "" && !verifies(form, w.challenge):
		return Grant{}, invalid("invalid_grant", "the code_verifier is missing or wrong")
	case w.answered:
		w.expires = time.Time{}
		if !w.allowed {
			return Grant{}, errDenied
		}
		return w.grant, nil
	}
	early := d.now().Before(w.next)
	if early {
		w.interval += deviceInterval
	}
	w.next = d.now().Add(w.interval)
	if early {
		return Grant{}, errSlowDown
	}
	return Grant{}, errPending
}

// decide is the user's answer: a nil user says no. It reports whether the code is one that
// waits.
func (d *devices) decide(typed string, as *User) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	plain := strings.NewReplacer("-", "", " ", "")
	typed = plain.Replace(strings.ToUpper(typed))
	w := d.find(func(w *device) bool { return plain.Replace(w.user) == typed && !w.answered })
	if w == nil {
		return false
	}
	w.answered, w.allowed = true, as != nil
	if as != nil {
		w.grant.User, w.grant.Groups = as.Name, as.Groups
	}
	return true
}

// deviceCodes is what a program is told (RFC 8628 section 3.2).
type deviceCodes struct {
	Device    string `json:"device_code"`
	User      string `json:"user_code"`
	Page      string `json:"verification_uri"`
	WholePage string `json:"verification_uri_complete"`
	ExpiresIn int64  `json:"expires_in"`
	Interval  int64  `json:"interval"`
}

// deviceCode answers POST /devicecode.
func (s *Server) deviceCode(w http.ResponseWriter, c Client, form url.Values) error {
	grant, err := asked(c, form)
	if err != nil {
		return err
	}
	challenge := ""
	if s.Imitate == Keycloak {
		if err := checkChallenge(form); err != nil {
			return err
		}
		challenge = form.Get("code_challenge")
	}
	begun, err := s.devices.begin(grant, challenge)
	if err != nil {
		return err
	}
	page := strings.TrimSuffix(s.URL, "/") + pagePath
	write(w, http.StatusOK, deviceCodes{
		Device: begun.code, User: begun.user, Page: page, WholePage: page + "?user_code=" + begun.user,
		ExpiresIn: int64(deviceLife.Seconds()), Interval: int64(deviceInterval.Seconds()),
	})
	return nil
}

// byDevice gives a program the tokens of its user.
func (s *Server) byDevice(c Client, form url.Values) (*tokenAnswer, error) {
	grant, err := s.devices.ask(form, c.ID)
	if err != nil {
		return nil, err
	}
	return s.begin(grant, s.Lifetime)
}
