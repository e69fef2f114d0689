package wire

import "time"

const (
	// ProxyCheckPath is where a client finds out what the proxy in front of a node does to requests.
	ProxyCheckPath = "/proxy-check"
	// ProxyCheckPause lies between the two halves of a body there. A proxy that buffers the body delivers both at once.
	ProxyCheckPause = 2 * time.Second
	// MaxProxyCheck is how many bytes of a body the node reads there.
	MaxProxyCheck = 16 << 20
	// ClaimedAddress is what that client sends as X-Forwarded-For. No machine has it (RFC 5737).
	ClaimedAddress = "192.0.2.77"
)

// ProxyCheck says how a request has arrived at a node.
type ProxyCheck struct {
	// Trusted says that it came from one of the configuration's proxies.
	Trusted bool `json:"trusted"`
	// TLS says that the node itself has decrypted it.
	TLS bool `json:"tls"`
	// Private says that the node would send tokens in its answer.
	Private bool `json:"private"`
	// ForwardedFor says that X-Forwarded-For ends with another address than ClaimedAddress.
	ForwardedFor bool   `json:"forwardedFor"`
	Host         string `json:"host"`
	// Bytes and Seconds are the length of its body, and the time from the header to the body's end.
	Bytes   int64   `json:"bytes"`
	Seconds float64 `json:"seconds"`
}
