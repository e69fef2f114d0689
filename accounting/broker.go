package accounting

import "strings"

// BrokerPrefix begins the executor and the tariff of an attempt that a broker of another make
// ran: "broker:abroad". Its node has recorded what that broker reported, and provided nothing itself.
const BrokerPrefix = "broker:"

// IsBroker reports whether a name has that prefix.
func IsBroker(name string) bool { return strings.HasPrefix(name, BrokerPrefix) }
