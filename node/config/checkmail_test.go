package config

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestMistakesInTheMailRelayAreNamed(t *testing.T) {
	const relay = "relay: 'smtp.example.org:587', from: 'Starling <s@example.org>'"
	for keys, want := range map[string]string{
		relay: "",
		"relay: '127.0.0.1:25', from: s@example.org, tls: none, user: s, passwordFile: p": "",
		"from: s@example.org":                           "mail.relay: is needed",
		"relay: smtp.example.org, from: s@example.org":  "mail.relay: is not HOST:PORT",
		"relay: 'smtp.example.org:587'":                 "mail.from",
		relay + ", user: s":                             "mail.passwordFile: is needed",
		relay + ", user: s, passwordFile: p, tls: none": "unencrypted",
		relay + ", perHour: 0":                          "mail.perHour",
	} {
		if _, err := load(t, "mail: {"+keys+"}\n", nil); want == "" {
			assert.NoError(t, err, keys)
		} else {
			assert.ErrorContains(t, err, want, keys)
		}
	}
}
