//go:build real

package page

import (
	"testing"

	"starling/deploy/test/keycloak"
)

func TestRealKeycloak(t *testing.T) {
	server := keycloak.Start(t)
	node := believing(t, server.Issuer, server.Certificate, func(url string) { server.Import(t, url) })
	server.AllowOfflineLogins(t)
	server.AddUser(t, "alice")
	fill := `(document.querySelector("#username").value = "alice", document.querySelector("#password").value = "` + keycloak.Password + `")`
	survivesAReloadAndLogsOut(t, node, server.Issuer, "An Astronomer", "#kc-login", fill, "#kc-logout")
}
