package daemon

import (
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"starling/api/auth/exchange"
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/outbound"
	"starling/node/config"
	"starling/node/executor/batch"
	"starling/node/executor/skaha"
)

// onSkaha is a CANFAR Science Platform.
var onSkaha = batchSystem{
	open:      openSkaha,
	directory: func(c config.Config) string { return c.Executor.Skaha.Directory },
	shares:    true,
}

// openSkaha makes what runs jobs there.
func openSkaha(c config.Config, _ string, _ *slog.Logger) (batch.Options, despatch.Registration, error) {
	s := c.Executor.Skaha
	if s.URL == "" || s.TokenFile == "" || s.Directory == "" {
		return batch.Options{}, despatch.Registration{}, errors.New("the executor skaha needs executor.skaha.url, tokenFile and directory")
	}
	authorities, err := authority(s.CA)
	if err != nil {
		return batch.Options{}, despatch.Registration{}, fmt.Errorf("read the authority of the platform (executor.skaha.ca): %w", err)
	}
	token := exchange.SecretFile(s.TokenFile)
	if _, err := token(); err != nil {
		return batch.Options{}, despatch.Registration{}, fmt.Errorf("executor.skaha.tokenFile: %w", err)
	}
	system, err := skaha.New(skaha.Options{
		Place: skaha.Place{URL: s.URL, ID: s.ID},
		// The operator says where it is, which may well be within the site.
		HTTP:  outbound.New(c.Outbound.Apply(outbound.Options{AllowPrivate: true, RootCAs: authorities, Whole: time.Minute})),
		Token: token, AsUsers: s.AsUsers, Directory: s.Directory, Seen: s.Mounted, Image: s.Image, Notebook: s.Notebook, Capacity: despatch.Capacity(s.Capacity),
	})
	if err != nil {
		return batch.Options{}, despatch.Registration{}, fmt.Errorf("executor.skaha: %w", err)
	}
	kinds := []string{ivoa.KindTask, ivoa.KindSimpleData, despatch.KindDataToken, despatch.KindChecksums, despatch.KindNotebook}
	if s.Image != "" {
		kinds = append(kinds, ivoa.KindProcess)
	}
	if s.Notebook != "" {
		kinds = append(kinds, ivoa.KindJupyterNotebook)
	}
	if s.AsUsers {
		kinds = append(kinds, despatch.KindRunToken(strings.TrimRight(s.URL, "/")+"/session"))
	}
	return batch.Options{System: system, Home: true, Open: true, Retention: s.OutputRetention},
		despatch.Registration{
			Kinds: kinds, Schemes: []string{"http", "https", despatch.SchemeSent}, OtherPaths: true,
			NoFabric: "a CANFAR Science Platform starts single containers, and can't start several together or connect them",
		}, nil
}
