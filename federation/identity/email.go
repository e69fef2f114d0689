package identity

// Email is the mail address that an issuer gives for a user.
type Email struct {
	Address string `json:"address,omitzero"`
	// Verified is the claim email_verified: "true", "false", or empty if the token has none.
	Verified string `json:"verified,omitzero"`
}

// The values of Email.Verified.
const (
	EmailVerified   = "true"
	EmailUnverified = "false"
)
