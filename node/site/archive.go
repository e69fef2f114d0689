package site

import (
	"starling/consensus/outbox"
	"starling/federation/certificate"
	"starling/node/config"
)

// Archive says where a node keeps the archives of closed periods, and how long it keeps the rest.
type Archive struct {
	Dir string
	// Keys sign archives. Without them the node makes a key of its own.
	Keys      certificate.Files
	Retention config.Retention
	// Outbox is that of a node by itself, which keeps all commands; nil in a federation.
	Outbox *outbox.Outbox
}
