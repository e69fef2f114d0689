//go:build real

package page

import (
	"strings"
	"testing"

	"starling/deploy/test/keycloak"
)

func TestRealKeycloak(t *testing.T) {
	server := keycloak.Start(t)
	node := believing(t, server.Issuer, server.Certificate, func(url string) { server.Import(t, url) })
	server.AllowOfflineLogins(t)
	server.AddUser(t, "alice")
	fill := `(document.querySelector("#username").value = "alice", document.querySelector("#password").value = "` + keycloak.Password + `")`
	survivesAReloadAndLogsOut(t, node, server.Issuer, "alice Astronomer", "#kc-login", fill, "#kc-logout")
	newTerminal(t, node.URL, server.Certificate, node.Trust).refreshesAndLogsOut(t, server.Issuer+"/protocol/openid-connect/token", func(page string) {
		_, code, _ := strings.Cut(page, "user_code=")
		server.Confirm(t, code, "alice")
	})
}
