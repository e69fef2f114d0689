package proxy

import (
	"net/http"
	"strings"
)

// The two ends of a shell: the user's and the executor's. Both are WebSockets.
const (
	ShellPath     = "/sessions/:uuid/shell"
	JoinShellPath = "/history/:ref/shells/:shell"
)

// copyHandshake copies the headers of a WebSocket's handshake.
func copyHandshake(to, from http.Header) {
	for _, name := range []string{"Connection", "Upgrade", "Sec-Websocket-Key", "Sec-Websocket-Version", "Sec-Websocket-Accept"} {
		if values := from[name]; len(values) > 0 {
			to[name] = values
		}
	}
}

// opensShell reports whether an answer accepts the WebSocket that the client has asked for.
func (p *proxiedRequest) opensShell(answer *http.Response) bool {
	return p.form == asShell && answer.StatusCode == http.StatusSwitchingProtocols &&
		strings.EqualFold(p.Request().Header.Get("Upgrade"), "websocket")
}

// shellAnswers keeps nothing of the owner's answer but the handshake.
func (p *proxiedRequest) shellAnswers(answer *http.Response) {
	p.answered()
	kept := http.Header{}
	copyHandshake(kept, answer.Header)
	answer.Header = kept
}
