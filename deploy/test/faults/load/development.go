package load

import (
	"net/http"
	"time"

	"starling/api/auth"
)

// Development is a node that takes tokens of its own, and whose data directory is here.
func Development(name, url, data string, client *http.Client) Site {
	return Site{Name: name, URL: url, Client: client, Token: func(who Person) (string, error) {
		issuer, err := auth.LoadIssuer(data)
		if err != nil {
			return "", err
		}
		return issuer.Issue(auth.Grant{User: who.Name, Roles: who.Roles}, time.Now(), 24*time.Hour)
	}}
}
