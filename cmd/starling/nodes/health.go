package nodes

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"starling/api/client"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/federation/outbound"
	"starling/node/config"
)

// NewHealth returns the command that Docker, systemd and Kubernetes ask.
func NewHealth(a *cli.App) *cobra.Command {
	var file string
	var exchange, proxy, strict bool
	cmd := &cobra.Command{
		Use:   "health",
		Short: "Check whether a node is healthy",
		Long: `Check whether a node is healthy, and print its problems. No token is needed.

The exit status is 1 if the node doesn't answer, is stopping, or can't store
jobs. With --strict, the status is also 1 if the node has a warning, for example
because another site is down, no executor is connected or the node is drained. Use
--strict for monitoring, but not for probes that restart the node.

With --config, starling health checks the node on this machine that uses that
configuration file. This check doesn't verify the node's certificate, because the check
sends nothing secret.

With --proxy, starling health also tries what a proxy in front of the node must do: it
sends a large upload, a stream and a WebSocket to the node's public URL, and checks the
forwarded scheme and address. It names each setting that is missing, and then exits
with status 1.

With --exchange, starling health also exchanges your token for a new token at the
issuer, as the node would. The check fails if the new token lacks any of your groups.
starling health also tries to get and refresh the tokens that jobs need for other sites
and for storage. You must be logged in at the node, have access to that storage, and be
able to read the node's client secret.`,
		Example: `  starling health --config /etc/starling/site.yaml
  starling health --config /etc/starling/site.yaml --proxy
  starling health --strict --node https://broker.example.org`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if exchange && healthByURL(a, file) {
				return cli.Usage("--exchange needs the node's configuration: give --config, and not --node")
			}
			ask, err := readHealthFlags(a, cmd, file)
			if err != nil {
				return err
			}
			defer ask.client.CloseIdleConnections()
			ctx, cancel := context.WithTimeout(cmd.Context(), min(a.Timeout, healthTimeout))
			defer cancel()
			if err := tellHealth(a, ctx, ask, strict); err != nil {
				return err
			}
			if proxy {
				if err := tryPublicURL(a, cmd, file); err != nil {
					return err
				}
			}
			if !exchange {
				return nil
			}
			c, err := loadConfig(a, cmd.Flags(), settings{file: file})
			if err != nil {
				return err
			}
			return tryExchange(a, cmd.Context(), c)
		},
	}
	cmd.Flags().StringVar(&file, "config", "", "configuration file of a node on this machine (STARLING_CONFIG)")
	cmd.Flags().BoolVar(&exchange, "exchange", false, "also try the token exchanges and refreshes that jobs need")
	cmd.Flags().BoolVar(&proxy, "proxy", false, "also try the proxy in front of the node")
	cmd.Flags().BoolVar(&strict, "strict", false, "exit with status 1 if the node has any warning")
	_ = cmd.MarkFlagFilename("config", "yaml", "yml")
	return cmd
}

// healthTimeout bounds the question: who asks asks again in seconds.
const healthTimeout = 10 * time.Second

// healthQuestion is whom to ask, and how.
type healthQuestion struct {
	url    string
	client *http.Client
}

func readHealthFlags(a *cli.App, cmd *cobra.Command, file string) (healthQuestion, error) {
	if healthByURL(a, file) {
		return questionAt(a, a.NodeURL())
	}
	c, err := loadConfig(a, cmd.Flags(), settings{file: file})
	if err != nil {
		return healthQuestion{}, err
	}
	scheme, address, err := listens(c)
	if err != nil {
		return healthQuestion{}, err
	}
	return newQuestion(scheme+"://"+address, &tls.Config{MinVersion: tls.VersionTLS12, InsecureSkipVerify: true}), nil //nolint:gosec // see Long
}

// questionAt is for a URL whose certificate is verified.
func questionAt(a *cli.App, node string) (healthQuestion, error) {
	authorities, err := a.Authorities()
	if err != nil {
		return healthQuestion{}, err
	}
	u, err := url.Parse(node)
	if err != nil || u.Host == "" {
		return healthQuestion{}, cli.Usage("--node: %q is not the URL of a node; write it as http://127.0.0.1:7733", node)
	}
	return newQuestion(strings.TrimRight(node, "/"), &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: authorities}), nil
}

func newQuestion(node string, private *tls.Config) healthQuestion {
	return healthQuestion{url: node, client: &http.Client{
		Transport:     &http.Transport{DialContext: client.WithLocalhost((&net.Dialer{}).DialContext), TLSClientConfig: private},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
}

// tryPublicURL tries the proxy at the URL that users have.
func tryPublicURL(a *cli.App, cmd *cobra.Command, file string) error {
	node := a.NodeURL()
	if !healthByURL(a, file) {
		c, err := loadConfig(a, cmd.Flags(), settings{file: file})
		if err != nil {
			return err
		}
		node = c.URL
	}
	ask, err := questionAt(a, node)
	if err != nil {
		return err
	}
	defer ask.client.CloseIdleConnections()
	return tryProxy(a, cmd.Context(), ask)
}

// healthByURL reports whether a URL says which node is asked, rather than the
// configuration of one of this machine.
func healthByURL(a *cli.App, file string) bool {
	switch {
	case a.Node != "" || file != "":
		return a.Node != ""
	case a.Getenv("STARLING_NODE") != "":
		return true
	}
	return a.Getenv("STARLING_CONFIG") == ""
}

// listens is where on this machine a node with this configuration is reached.
func listens(c config.Config) (scheme, address string, err error) {
	scheme = "http"
	if c.TLS.Set() {
		scheme = "https"
	}
	host, port, err := net.SplitHostPort(c.HTTP)
	if err != nil {
		return "", "", fmt.Errorf("http: %w", err)
	}
	if ip, err := netip.ParseAddr(host); host == "" || err == nil && ip.IsUnspecified() {
		host = "127.0.0.1"
		if err == nil && ip.Is6() {
			host = "::1"
		}
	}
	return scheme, net.JoinHostPort(host, port), nil
}

// maxReadiness bounds what is read of an answer, in bytes.
const maxReadiness = 64 << 10

// health is how a node is, for programs.
type health struct {
	Answer   string   `json:"answer,omitempty"` // earlier releases have none
	URL      string   `json:"url"`
	Ready    bool     `json:"ready"`
	Drained  bool     `json:"drained"`
	Reasons  []string `json:"reasons,omitempty"`
	Messages []string `json:"messages,omitempty"`
	Planned  []string `json:"planned,omitempty"`
}

func tellHealth(a *cli.App, ctx context.Context, ask healthQuestion, strict bool) error {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, ask.url+"/readyz", nil)
	if err != nil {
		return err
	}
	answer, err := ask.client.Do(r)
	if err != nil {
		return fmt.Errorf("the node doesn't answer: %w", err)
	}
	defer answer.Body.Close()
	if answer.StatusCode >= http.StatusBadGateway && outbound.FromProxy(answer) {
		return fmt.Errorf("the node at %s doesn't answer: %s", ask.url, outbound.ProxyFailure(answer.StatusCode))
	}
	text, err := io.ReadAll(io.LimitReader(answer.Body, maxReadiness))
	if err != nil {
		return fmt.Errorf("the answer of the node at %s is incomplete: %w", ask.url, err)
	}
	var said health
	understood := json.Unmarshal(text, &said) == nil
	said.URL, said.Ready = ask.url, answer.StatusCode == http.StatusOK && understood
	if err := said.write(a); err != nil {
		return err
	}
	switch {
	case said.Ready && strict && len(said.Messages) > 0, !said.Ready && said.showsAnswer(a):
		return cli.ErrSaid
	case said.Ready:
		return nil
	case len(said.Reasons) > 0:
		return fmt.Errorf("the node at %s takes no work: %s", ask.url, strings.Join(said.Reasons, "; "))
	}
	return fmt.Errorf("%s is not a node that takes work: its /readyz answers %s", ask.url, answer.Status)
}

// showsAnswer reports whether the node's own sentence is printed. Scripts get the line that they know.
func (h health) showsAnswer(a *cli.App) bool {
	return h.Answer != "" && a.OutWidth > 0 && !a.ForPrograms()
}

func (h health) write(a *cli.App) error {
	switch {
	case a.ForPrograms():
		return a.WriteDocument(h)
	case h.showsAnswer(a):
		cli.Say(a.Out, "%s", display.Local(h.Answer, a.Now()))
	case !h.Ready:
		return nil
	case h.Drained:
		cli.Say(a.Out, "the node at %s is well, and drained", h.URL)
	default:
		cli.Say(a.Out, "the node at %s takes work", h.URL)
	}
	for _, p := range h.Planned {
		cli.Say(a.Out, "%s", display.Local(p, a.Now()))
	}
	for _, m := range h.Messages {
		if !h.showsAnswer(a) || !strings.Contains(strings.ToLower(h.Answer), strings.ToLower(m)) {
			cli.Say(a.Err, "! %s", m)
		}
	}
	return nil
}
