package config

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestWhatIsWrongWithABrokerIsNamed(t *testing.T) {
	const url = `url: "https://broker.example.net"`
	for said, brokers := range map[string]string{
		"brokers[0].name":      `{name: "Far Away", ` + url + `}`,
		"brokers[1].name":      `{name: far, ` + url + `}, {name: far, ` + url + `}`,
		"brokers[0].url":       `{name: far, url: "ftp://broker.example.net"}`,
		"brokers[0].currency":  `{name: far, currency: euro, ` + url + `}`,
		"brokers[0].tokenURL":  `{name: far, clientID: me, ` + url + `}`,
		"brokers[0].tokenFile": `{name: far, tokenFile: t, tokenURL: "https://iam.example.org/token", clientID: me, secretFile: s, ` + url + `}`,
	} {
		_, err := load(t, "dev: true\nbrokers: ["+brokers+"]", nil)
		assert.ErrorContains(t, err, said)
	}
	_, err := load(t, "dev: true\nbrokers: [{name: far, timeout: 5s, "+url+"}]", nil)
	assert.NoError(t, err)
}
