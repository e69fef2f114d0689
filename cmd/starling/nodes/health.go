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
	"starling/node/config"
)

// NewHealth returns the command that Docker, systemd and Kubernetes ask.
func NewHealth(a *cli.App) *cobra.Command {
	var file string
	var exchange bool
	cmd := &cobra.Command{
		Use:   "health",
		Short: "Check whether a node takes work",
		Long: `Check whether a node takes work. The exit status is 0 if it does, and 1 if it
doesn't; the reasons are then printed. No token is needed.

Without --node, the command checks the node of this machine that uses the
configuration in --config. It doesn't verify that node's certificate, because
it sends nothing secret.

With --exchange, it then exchanges your token as that node would, and fails if
you lose groups by that. It also gets and refreshes the tokens that jobs need
for other sites and for storage. This needs a login at the node that may use
that storage, and the right to read the secret of the node's client.`,
		Example: `  starling health --config /etc/starling/site.yaml
  starling health --node https://broker.example.org`,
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
			if err := tellHealth(a, ctx, ask); err != nil || !exchange {
				return err
			}
			c, err := loadConfig(a, cmd.Flags(), settings{file: file})
			if err != nil {
				return err
			}
			return tryExchange(a, cmd.Context(), c)
		},
	}
	cmd.Flags().StringVar(&file, "config", "", "configuration file of a node of this machine (STARLING_CONFIG)")
	cmd.Flags().BoolVar(&exchange, "exchange", false, "also try the token exchanges and refreshes that jobs need")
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
	transport := &http.Transport{DialContext: client.WithLocalhost((&net.Dialer{}).DialContext)}
	q := healthQuestion{client: &http.Client{
		Transport:     transport,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
	if healthByURL(a, file) {
		authorities, err := a.Authorities()
		if err != nil {
			return q, err
		}
		transport.TLSClientConfig = &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: authorities}
		u, err := url.Parse(a.NodeURL())
		if err != nil || u.Host == "" {
			return q, cli.Usage("--node: %q is not the URL of a node; write it as http://127.0.0.1:7733", a.NodeURL())
		}
		q.url = strings.TrimRight(a.NodeURL(), "/")
		return q, nil
	}
	c, err := loadConfig(a, cmd.Flags(), settings{file: file})
	if err != nil {
		return q, err
	}
	scheme, address, err := listens(c)
	if err != nil {
		return q, err
	}
	transport.TLSClientConfig = &tls.Config{MinVersion: tls.VersionTLS12, InsecureSkipVerify: true} //nolint:gosec // see Long
	q.url = scheme + "://" + address
	return q, nil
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
	URL      string   `json:"url"`
	Ready    bool     `json:"ready"`
	Drained  bool     `json:"drained"`
	Reasons  []string `json:"reasons,omitempty"`
	Messages []string `json:"messages,omitempty"`
	Planned  []string `json:"planned,omitempty"`
}

func tellHealth(a *cli.App, ctx context.Context, ask healthQuestion) error {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, ask.url+"/readyz", nil)
	if err != nil {
		return err
	}
	answer, err := ask.client.Do(r)
	if err != nil {
		return fmt.Errorf("the node doesn't answer: %w", err)
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(io.LimitReader(answer.Body, maxReadiness))
	if err != nil {
		return fmt.Errorf("the answer of the node at %s is incomplete: %w", ask.url, err)
	}
	var said struct {
		Reasons, Messages, Planned []string
		Drained                    bool
	}
	understood := json.Unmarshal(text, &said) == nil
	if a.ForPrograms() {
		if err := a.WriteDocument(health{ask.url, answer.StatusCode == http.StatusOK && understood, said.Drained, said.Reasons, said.Messages, said.Planned}); err != nil {
			return err
		}
	}
	switch {
	case answer.StatusCode == http.StatusOK && understood:
		state := "takes work"
		if said.Drained {
			state = "is well, and drained"
		}
		if a.ForPrograms() {
			return nil
		}
		cli.Say(a.Out, "the node at %s %s", ask.url, state)
		for _, p := range said.Planned {
			cli.Say(a.Out, "%s", display.Local(p, a.Now()))
		}
		for _, m := range said.Messages {
			cli.Say(a.Err, "! %s", m)
		}
		return nil
	case len(said.Reasons) > 0:
		return fmt.Errorf("the node at %s takes no work: %s", ask.url, strings.Join(said.Reasons, "; "))
	}
	return fmt.Errorf("%s is not a node that takes work: its /readyz answers %s", ask.url, answer.Status)
}
