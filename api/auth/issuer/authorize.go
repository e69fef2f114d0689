package issuer

import (
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"
)

// An authorization is what a page asks for that has sent its user here (RFC 6749 section 4.1, with
// PKCE, RFC 7636).
type authorization struct {
	redirect  *url.URL
	state     string
	challenge string
	silent    bool // the user is not to be asked
	grant     Grant
}

// errPage is for a page that users aren't sent back to.
var errPage = errors.New("redirect_uri: want a page on this machine, as http://127.0.0.1:7733/")

// authorization reads what is asked for. A refusal goes back to the page that has asked; another
// error is for its user to read.
func (s *Server) authorization(query url.Values) (*authorization, error) {
	client, known := s.clients[query.Get("client_id")]
	if !known || client.Secret != "" {
		return nil, errors.New("client_id: there is no such public client")
	}
	to, err := url.Parse(query.Get("redirect_uri"))
	if err != nil || !here(to) {
		return nil, errPage
	}
	a := &authorization{redirect: to, state: query.Get("state"), challenge: query.Get("code_challenge"), silent: query.Get("prompt") == "none"}
	if query.Get("response_type") != "code" {
		return a, invalid("unsupported_response_type", "response_type: want code")
	}
	if err := checkChallenge(query); err != nil {
		return a, err
	}
	a.grant, err = asked(client, query)
	return a, err
}

// checkChallenge refuses a request without PKCE.
func checkChallenge(request url.Values) error {
	if len(request.Get("code_challenge")) != base64.RawURLEncoding.EncodedLen(sha256.Size) || request.Get("code_challenge_method") != "S256" {
		return invalid("invalid_request", "want a code_challenge, with code_challenge_method S256")
	}
	return nil
}

// verifies reports whether a request for tokens has the verifier of a challenge.
func verifies(form url.Values, challenge string) bool {
	sum := sha256.Sum256([]byte(form.Get("code_verifier")))
	return subtle.ConstantTimeCompare([]byte(base64.RawURLEncoding.EncodeToString(sum[:])), []byte(challenge)) == 1
}

// here reports whether a page is on this machine, as those of development nodes are.
func here(page *url.URL) bool {
	return (page.Scheme == "http" || page.Scheme == "https") && page.User == nil && page.Fragment == "" &&
		(loopback(page.Host) || strings.HasSuffix(strings.ToLower(page.Hostname()), ".localhost"))
}

// sendBack sends the user back, with a code or the reason why there is none.
func (s *Server) sendBack(w http.ResponseWriter, r *http.Request, a *authorization, code string, err error) {
	to, query := *a.redirect, a.redirect.Query()
	var refused *refusal
	switch {
	case errors.As(err, &refused):
		query.Set("error", refused.Code)
		query.Set("error_description", refused.Description)
	case err != nil:
		s.fail(w, r, err)
		return
	default:
		query.Set("code", code)
	}
	query.Set("state", a.state)
	query.Set("iss", s.URL) // RFC 9207
	to.RawQuery = query.Encode()
	http.Redirect(w, r, to.String(), http.StatusSeeOther)
}

// userCookie has a browser's last user, whom a page may have again without asking.
const userCookie = "issuer-user"

// authorize answers GET /authorize.
func (s *Server) authorize(w http.ResponseWriter, r *http.Request) {
	a, err := s.authorization(r.URL.Query())
	if a == nil {
		s.show(w, http.StatusBadRequest, page{Done: err.Error()})
		return
	}
	if err != nil {
		s.sendBack(w, r, a, "", err)
		return
	}
	last := lastUser(r)
	if !a.silent {
		s.show(w, http.StatusOK, page{Request: r.URL.RawQuery, Back: a.redirect, User: last.Name, Groups: strings.Join(last.Groups, " ")})
		return
	}
	user, err := s.chosen(page{User: last.Name, Groups: strings.Join(last.Groups, " ")})
	if err != nil {
		s.sendBack(w, r, a, "", invalid("login_required", "nobody has logged in"))
		return
	}
	code, err := s.codes.begin(a, user)
	s.sendBack(w, r, a, code, err)
}

func lastUser(r *http.Request) (user User) {
	if cookie, err := r.Cookie(userCookie); err == nil {
		text, _ := base64.RawURLEncoding.DecodeString(cookie.Value)
		_ = json.Unmarshal(text, &user) // what can't be read is nobody
	}
	return user
}

// takeAuthorization answers POST /authorize: what the user has said.
func (s *Server) takeAuthorization(w http.ResponseWriter, r *http.Request) {
	sent := page{Request: r.PostFormValue("request"), User: strings.TrimSpace(r.PostFormValue("user")), Groups: r.PostFormValue("groups")}
	query, _ := url.ParseQuery(sent.Request)
	a, err := s.authorization(query)
	if a == nil {
		s.show(w, http.StatusBadRequest, page{Done: err.Error()})
		return
	}
	if err == nil && r.PostFormValue("answer") != "yes" {
		err = errDenied
	}
	if err != nil {
		s.sendBack(w, r, a, "", err)
		return
	}
	user, err := s.chosen(sent)
	if err != nil {
		sent.Wrong, sent.Back = err.Error(), a.redirect
		s.show(w, http.StatusBadRequest, sent)
		return
	}
	text, _ := json.Marshal(user) // names can always be written
	http.SetCookie(w, &http.Cookie{
		Name: userCookie, Value: base64.RawURLEncoding.EncodeToString(text), Path: authorizePath,
		HttpOnly: true, Secure: strings.HasPrefix(s.URL, "https:"), SameSite: http.SameSiteLaxMode,
	})
	s.Logger.Info("a user has logged in by a page", "user", user.Name, "page", a.redirect.Host)
	code, err := s.codes.begin(a, user)
	s.sendBack(w, r, a, code, err)
}

// codeLife is how long a page has to ask for the token.
const codeLife = time.Minute

// codes are those that wait for their pages. They are kept in memory, and work once.
type codes struct {
	now func() time.Time

	mu      sync.Mutex
	waiting []pageCode
}

type pageCode struct {
	code, redirect, challenge string
	grant                     Grant
	expires                   time.Time
}

// begin makes a code for what a page has asked, and its user has granted.
func (c *codes) begin(a *authorization, user User) (string, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := c.now()
	c.waiting = slices.DeleteFunc(c.waiting, func(w pageCode) bool { return !now.Before(w.expires) })
	if len(c.waiting) >= maxDevices {
		return "", refuse(http.StatusTooManyRequests, "temporarily_unavailable", "too many pages wait for their tokens; try again in a moment")
	}
	a.grant.User, a.grant.Groups = user.Name, user.Groups
	w := pageCode{code: rand.Text(), redirect: a.redirect.String(), challenge: a.challenge, grant: a.grant, expires: now.Add(codeLife)}
	c.waiting = append(c.waiting, w)
	return w.code, nil
}

// take returns what a code stands for, and forgets it.
func (c *codes) take(code string) (w pageCode, found bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	at := slices.IndexFunc(c.waiting, func(w pageCode) bool { return w.code == code })
	if at < 0 || !c.now().Before(c.waiting[at].expires) {
		return w, false
	}
	w = c.waiting[at]
	c.waiting = slices.Delete(c.waiting, at, at+1)
	return w, true
}

var errCode = invalid("invalid_grant", "the code has expired, has been used, or is another page's; log in again")

// byCode gives a page the tokens of its user.
func (s *Server) byCode(c Client, form url.Values) (*tokenAnswer, error) {
	w, found := s.codes.take(form.Get("code"))
	if !found || w.grant.Client != c.ID || w.redirect != form.Get("redirect_uri") || !verifies(form, w.challenge) {
		return nil, errCode
	}
	return s.begin(w.grant, s.Lifetime)
}
