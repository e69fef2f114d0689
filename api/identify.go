package api

import (
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"
	"unicode"

	"starling/api/auth"
	"starling/api/internal/web"
	"starling/api/ivoa"
	"starling/federation/identity"
)

// identify finds the caller. The role of a built-in executor is only ever
// given by Local: an authenticator that lets it through is not believed.
func (s *Server) identify(v *web.Context) error {
	caller, err := s.Authenticator.Authenticate(v.Request())
	switch {
	case errors.Is(err, auth.ErrUnavailable):
		return &web.Fault{Status: http.StatusServiceUnavailable, Code: "unavailable", Detail: err.Error(), Retry: 30 * time.Second}
	case errors.Is(err, auth.ErrNoRole), errors.As(err, new(auth.Withheld)), errors.As(err, new(auth.Blocked)):
		v.Challenge("insufficient_scope", err.Error())
		return &web.Fault{Status: http.StatusForbidden, Code: "forbidden", Detail: err.Error()}
	case err == nil && !caller.Has(identity.RoleBuiltIn) && caller.User != "":
		v.Caller = caller
		return s.settle(v)
	}
	detail := "the sender can't be established"
	if err != nil {
		detail = err.Error()
	}
	code := ""
	if len(v.Request().Header["Authorization"]) > 0 {
		code = "invalid_token"
	}
	v.Challenge(code, detail)
	fault := &web.Fault{Status: http.StatusUnauthorized, Code: "unauthorized", Detail: detail, Field: "Authorization"}
	if errors.Is(err, auth.ErrAudience) {
		fault.Remedy.Kind = ivoa.RemedyOtherToken
	}
	return fault
}

// settle finds out whose a request is to answer, now that it is known who asks, and
// who is to pay where that is this node.
func (s *Server) settle(v *web.Context) error {
	if v.Owner = s.proxy.OwnerOf(v); v.Owner != "" {
		return nil
	}
	return choosePayer(v)
}

// choosePayer takes the proposal that a request names, if its sender may have it
// charged: one of the caller's own, or any for an operator. What proposals there
// are is nobody's business who isn't on them.
func choosePayer(v *web.Context) error {
	return chargeTo(v, v.Request().Header.Get(web.ProposalHeader))
}

func chargeTo(v *web.Context, named string) error {
	if named == "" || named == v.Caller.Proposal {
		return nil
	}
	if !strings.HasPrefix(named, v.Caller.Namespace) {
		return &web.Fault{Status: http.StatusForbidden, Code: "forbidden", Field: web.ProposalHeader,
			Detail: "only this site's own key vouches for you, so you can charge only proposals whose names begin with " + v.Caller.Namespace}
	}
	if !v.Caller.Has(identity.RoleOperator) && !slices.Contains(v.Caller.Proposals, named) {
		advice := "`starling whoami` lists your proposals. Name no proposal to charge your default"
		if len(v.Caller.Proposals) == 0 {
			advice = "this site's rules (auth.proposals) give your groups none. Ask its operator, or name no proposal"
		}
		return &web.Fault{Status: http.StatusForbidden, Code: "forbidden", Field: web.ProposalHeader, Detail: "you can't charge this proposal; " + advice}
	}
	if len(named) > 200 || strings.ContainsFunc(named, func(r rune) bool { return !unicode.IsPrint(r) }) {
		return &web.Fault{Status: http.StatusBadRequest, Code: "invalid", Field: web.ProposalHeader,
			Detail: "a proposal's name has at most 200 printable bytes"}
	}
	v.Caller.Charge(named)
	return nil
}
