package auth

import "starling/federation/identity"

// email reads the claims email and email_verified. An address that can't be shown is ignored:
// it must not lock its user out.
func (c claims) email() (e identity.Email) {
	if c.read("email", &e.Address) != nil || name("email", e.Address) != nil {
		return identity.Email{}
	}
	switch string(c.Others["email_verified"]) {
	case "", "null":
	case "true", `"true"`: // some issuers write a string
		e.Verified = identity.EmailVerified
	default:
		e.Verified = identity.EmailUnverified
	}
	return e
}
