package cli

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"io"
	"net"
	"net/http"
	"os"
	"sync/atomic"
	"time"

	"starling/cmd/starling/internal/display"
	"starling/cmd/starling/internal/guess"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"starling/api/client"
	"starling/cmd/starling/internal/login"
	"starling/federation/certificate"
	"starling/federation/outbound"
)

// defaultTimeout outlasts the 30 s that a node waits for another, so that the user hears which one is silent.
const defaultTimeout = 45 * time.Second

// App is the world that commands work in: where they read and write, what the
// clock says, and the flags that all of them have. Tests build their own.
type App struct {
	In       io.Reader
	Out, Err io.Writer
	// OutWidth and ErrWidth are the widths of the terminals that Out and Err write
	// to; 0 where they are none.
	OutWidth, ErrWidth int
	// OutHeight is how many lines the terminal has that Out writes to.
	OutHeight int
	Getenv    func(string) string
	Environ   func() []string
	Now       func() time.Time
	Sleep     func(context.Context, time.Duration) error
	ConfigDir func() (string, error)
	// Dial connects to nodes; nil: over the machine's network.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)

	Node, Token, tokenFile, Proposal, ca string
	Timeout                              time.Duration
	Output                               string // "" for people, or JSON, YAML, CSV, Lines
	Verbose                              bool   // set by the commands that have --verbose

	// Args are those of the program, and Line is the same once they are understood.
	Args []string
	Line guess.Line

	began           bool   // the command line is understood
	ignoresProposal bool   // the command was given one that it has no use for
	command         string // its name
	client          *client.Client
	issuer          *http.Client
	progress        *atomic.Pointer[display.Progress] // see newestProgress
}

// NewProgress returns a line of progress on standard error.
func (a *App) NewProgress() *display.Progress {
	line := display.NewProgress(a.Err, a.ErrWidth > 0, a.ErrWidth)
	a.newestProgress().Store(line)
	return line
}

// newestProgress has the line through which transfers say why they wait.
func (a *App) newestProgress() *atomic.Pointer[display.Progress] {
	if a.progress == nil {
		a.progress = new(atomic.Pointer[display.Progress])
	}
	return a.progress
}

// SystemApp is the world of a real process.
func SystemApp() *App {
	return &App{
		In: os.Stdin, Out: os.Stdout, Err: os.Stderr,
		OutWidth: widthOf(os.Stdout), ErrWidth: widthOf(os.Stderr), OutHeight: heightOf(os.Stdout),
		Getenv: os.Getenv, Environ: os.Environ, Now: time.Now, Sleep: sleep, ConfigDir: os.UserConfigDir,
	}
}

// sleep waits so long, or until ctx ends.
func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(d):
		return nil
	}
}

// Flags declares the flags that all commands have.
func (a *App) Flags(root *cobra.Command) {
	flags := root.PersistentFlags()
	flags.StringVar(&a.Node, "node", "", "URL of the node to ask, or several URLs separated by commas (STARLING_NODE; default: the node where you logged in, or "+defaultNode+")")
	flags.StringVar(&a.Token, "token", "", "bearer token (STARLING_TOKEN; default: your login)")
	flags.StringVar(&a.tokenFile, "token-file", "", "file that contains the token, with permissions 0600; you may replace the token in the file while starling runs")
	flags.StringVar(&a.Proposal, "proposal", "", "the proposal that pays for your jobs (STARLING_PROPOSAL; default: see starling whoami). The flag also selects whose jobs and costs are listed")
	flags.StringVar(&a.ca, "ca", "", "PEM file of an additional CA to trust, for nodes and login services (STARLING_CA; default: the one that you logged in with)")
	flags.DurationVar(&a.Timeout, "timeout", defaultTimeout, "how long to wait for the node to answer; this is not a job's time limit")
	flags.StringVarP(&a.Output, "format", "o", "", "output format: table, json or yaml; also csv for jobs, budgets, charges, statement, report, history and audit, and jsonl for history and audit")
	_ = root.MarkPersistentFlagFilename("ca", "pem", "crt")
	root.MarkFlagsMutuallyExclusive("token", "token-file")
}

// Issuers is how the issuers of tokens are spoken to.
func (a *App) Issuers() (login.Caller, error) {
	if a.issuer == nil {
		authorities, err := a.Authorities()
		if err != nil {
			return login.Caller{}, err
		}
		transport := http.DefaultTransport.(*http.Transport).Clone()
		transport.DialContext = client.WithLocalhost(transport.DialContext)
		if authorities != nil {
			transport.TLSClientConfig = &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: authorities}
		}
		a.issuer = &http.Client{
			Transport:     outbound.Patient{Next: transport, Longest: 20 * time.Second},
			CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		}
	}
	return login.Caller{HTTP: a.issuer, Now: a.Now, Sleep: a.Sleep, Timeout: a.Timeout}, nil
}

// widthOf is the width of a terminal in characters, 0 where it is none.
func widthOf(f *os.File) int {
	width, _, err := term.GetSize(int(f.Fd()))
	if err != nil {
		return 0
	}
	return max(width, 40)
}

// heightOf is the height of a terminal in lines, 0 where it is none.
func heightOf(f *os.File) int {
	_, height, err := term.GetSize(int(f.Fd()))
	if err != nil {
		return 0
	}
	return height
}

// WithTables is the same app with tables written elsewhere: what a session
// prints has the standard output to itself.
func (a *App) WithTables(to io.Writer, width int) *App {
	other := *a
	other.Out, other.OutWidth = to, width
	return &other
}

// WithNotes is the same app with what it says on the side written elsewhere.
func (a *App) WithNotes(to io.Writer, width int) *App {
	other := *a
	other.Err, other.ErrWidth = to, width
	return &other
}

// HelpWidth is the width of the help in characters: lines of more than 80 are
// hard to read.
func (a *App) HelpWidth() int {
	if a.OutWidth == 0 {
		return 80
	}
	return min(a.OutWidth, 80)
}

// Connect returns the client of the chosen node.
func (a *App) Connect() (*client.Client, error) {
	if a.client != nil {
		return a.client, nil
	}
	c, err := client.New(a.NodeURL(), a.Timeout)
	if err != nil {
		return nil, Usage("--node: %v", err)
	}
	var waitsFor atomic.Value // many uploads may wait for the same reason
	progress := a.newestProgress()
	c.OnWait = func(reason string) {
		if waitsFor.Swap(reason) == reason {
			return
		}
		if line := progress.Load(); line != nil && line.Terminal() {
			line.Say("starling: " + reason + "; waiting")
		} else {
			Say(a.Err, "starling: %s; waiting", reason)
		}
	}
	c.OnWarning = a.warner()
	c.DescribeKnown = func(k *client.Known) string { return describeKnown(k, time.Now()) }
	authorities, err := a.Authorities()
	if err != nil {
		return nil, err
	}
	if authorities != nil {
		c.Trust(authorities)
	}
	if a.Dial != nil {
		c.DialWith(a.Dial)
	}
	if c.Token, err = a.FindToken(c.Base); err != nil {
		return nil, err
	}
	if cmp.Or(a.Token, a.tokenFile, a.Getenv("STARLING_TOKEN")) == "" { // a given token may be somebody else's than the logins
		c.LoginAt = a.otherLogins()
	}
	if err := a.addFailover(c); err != nil {
		return nil, err
	}
	if !a.ignoresProposal {
		c.Proposal = cmp.Or(a.Proposal, a.Getenv("STARLING_PROPOSAL"))
	}
	a.client = c
	return c, nil
}

// Authorities are the CAs to be believed of nodes and issuers: the machine's, and that of --ca or else of the node's
// login; nil for the machine's alone.
func (a *App) Authorities() (*x509.CertPool, error) {
	path := cmp.Or(a.ca, a.Getenv("STARLING_CA"))
	if path == "" {
		path = a.loginCA()
	}
	if path == "" {
		return nil, nil
	}
	pool, err := certificate.Trust(path)
	if err != nil {
		return nil, Usage("--ca: %v", err)
	}
	return pool, nil
}

// loginCA is the file of the CA that the login for the user's own node has remembered, or "".
func (a *App) loginCA() string {
	origin, err := login.Origin(a.NodeURL())
	if err != nil { // Connect reports it
		return ""
	}
	logins, err := a.Logins()
	if err != nil { // without a home directory, nobody has logged in
		return ""
	}
	return logins.CA(origin)
}

// CA is the further CA of --ca, in PEM; nothing where there is none.
func (a *App) CA() ([]byte, error) {
	path := cmp.Or(a.ca, a.Getenv("STARLING_CA"))
	if path == "" {
		return nil, nil
	}
	return os.ReadFile(path)
}

// Close ends all connections; the next call makes new ones.
func (a *App) Close() {
	if a.client != nil {
		a.client.Close()
	}
	if a.issuer != nil {
		a.issuer.CloseIdleConnections()
	}
	a.client, a.issuer = nil, nil
}
