package nodes

import (
	"cmp"
	"context"
	"fmt"
	"sync"

	"starling/api/auth"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/login"
)

// renewing makes tokens for a node where a source gives what they are made with: the executor's own
// key, or its client at an issuer.
func renewing(a *cli.App, source tokenSource, node string) tokenSource {
	if source == nil {
		return nil
	}
	var mu sync.Mutex
	var read string
	var made tokenSource
	return func(ctx context.Context) (string, error) {
		text, err := source(ctx)
		if err != nil || !auth.IsExecutorKey([]byte(text)) && !login.IsService(text) {
			return text, err
		}
		mu.Lock()
		if text != read {
			read = "" // a file that is just being written can't be read, and is the same again afterwards
			if made, err = maker(a, text, node); err == nil {
				read = text
			}
		}
		token := made
		mu.Unlock()
		if err != nil {
			return "", err
		}
		return token(ctx)
	}
}

// maker is what makes the tokens.
func maker(a *cli.App, text, node string) (tokenSource, error) {
	if auth.IsExecutorKey([]byte(text)) {
		key, err := auth.ParseExecutorKey([]byte(text))
		if err != nil {
			return nil, fmt.Errorf("read the executor's key: %w", err)
		}
		return (&auth.ExecutorTokens{Key: key, Node: node, Now: a.Now}).Token, nil
	}
	service, err := login.ParseService(text)
	if err != nil {
		return nil, fmt.Errorf("read the executor's client at its issuer: %w", err)
	}
	service.Audience = cmp.Or(service.Audience, node)
	issuers, err := a.Issuers()
	return (&login.ServiceTokens{Service: service, Caller: issuers}).Token, err
}
