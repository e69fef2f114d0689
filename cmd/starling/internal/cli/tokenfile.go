package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"starling/cmd/starling/internal/login"
)

// A token goes to the node that it is for, and to no other:
//
//   - one of --token and --token-file, to the node of this command line;
//   - STARLING_TOKEN to the node of STARLING_NODE, if that is set;
//   - one of a login, or of `starling token --save`, to the origin (scheme, host
//     and port) of the node that it was got for;
//   - one in the file starling/token, which says of none what it is for, to the
//     node of STARLING_NODE, or else that on this machine.
//
// The first that there is for a node is sent. In a failover, a node that has none gets that of the user's own.

// FindToken returns where tokens for a node are from, nil where there is none,
// which a development node takes.
func (a *App) FindToken(node string) (func(context.Context) (string, error), error) {
	if a.Token != "" {
		return fixed(a.Token), nil
	}
	if a.tokenFile != "" {
		return fromFile(a.tokenFile)
	}
	origin, err := login.Origin(node)
	if err != nil {
		return nil, err
	}
	if token := a.Getenv("STARLING_TOKEN"); token != "" && (a.Getenv("STARLING_NODE") == "" || a.isUsual(origin)) {
		return fixed(token), nil
	}
	logins, err := a.Logins()
	if err != nil {
		return nil, nil // there is no home, so there is no file
	}
	switch _, err := logins.Find(origin); {
	case err == nil:
		issuers, err := a.Issuers()
		return (&login.Tokens{Store: logins, Origin: origin, Caller: issuers}).Token, err
	case !errors.Is(err, login.ErrNone):
		return nil, err
	}
	if !a.isUsual(origin) {
		return nil, nil
	}
	token, err := fromFile(filepath.Join(filepath.Dir(logins.Dir), "token"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return token, err
}

// otherLogins returns a client's LoginAt. It says once which login is used.
func (a *App) otherLogins() func(node string) func(context.Context) (string, error) {
	var told sync.Map
	return func(node string) func(context.Context) (string, error) {
		origin, err := login.Origin(node)
		logins, noHome := a.Logins()
		issuers, noCA := a.Issuers()
		if errors.Join(err, noHome, noCA) != nil {
			return nil
		}
		if _, err := logins.Find(origin); err != nil {
			return nil
		}
		if _, again := told.LoadOrStore(origin, true); !again {
			Say(a.Err, "starling: your role is valid only at %s; sending the request there with your login", node)
		}
		tokens := &login.Tokens{Store: logins, Origin: origin, Caller: issuers}
		return func(ctx context.Context) (string, error) {
			token, err := tokens.Token(ctx)
			if errors.Is(err, login.ErrOver) { // which ends with the command to type
				err = fmt.Errorf("%w --node %s", err, node)
			}
			return token, err
		}
	}
}

// fromFile reads a token's file again for every request, since an agent may renew it while a
// command runs. The last token serves while the file is empty or missing, as it is for a moment
// when it is rewritten, and where it is a pipe, which can be read only once.
func fromFile(path string) (func(context.Context) (string, error), error) {
	last, err := readToken(path)
	if err != nil {
		return nil, err
	}
	var mu sync.Mutex
	return func(context.Context) (string, error) {
		mu.Lock()
		defer mu.Unlock()
		if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
			return last, nil
		}
		token, err := readToken(path)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return "", err
		}
		last = cmp.Or(token, last)
		return last, nil
	}, nil
}

func fixed(token string) func(context.Context) (string, error) {
	return func(context.Context) (string, error) { return token, nil }
}

// isUsual reports whether a node is that of STARLING_NODE, or else that on this machine.
func (a *App) isUsual(origin string) bool {
	usual, err := login.Origin(splitNodes(a.Getenv("STARLING_NODE"))[0])
	return err == nil && usual == origin
}

// Logins is where the user's logins are.
func (a *App) Logins() (login.Store, error) {
	dir, err := a.ConfigDir()
	if err != nil {
		return login.Store{}, fmt.Errorf("find the directory for logins: %w", err)
	}
	return login.Store{Dir: filepath.Join(dir, "starling", "logins")}, nil
}

// readToken reads a token that nobody else can read.
func readToken(path string) (string, error) {
	text, err := login.ReadPrivate(path)
	if err != nil {
		return "", fmt.Errorf("read the token: %w", err)
	}
	return strings.TrimSpace(string(text)), nil
}
