package daemon

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"reflect"
	"strings"
	"sync/atomic"
	"syscall"

	"starling/api"
	"starling/node"
	"starling/node/config"
	"starling/node/site"
	"starling/scheduling"
)

// reloading reads the configuration again on SIGHUP, while the node runs.
type reloading struct {
	Options
	broker *node.Broker
	server *api.Server
	known  *trust
	keys   *keys
	// now is by what the node works: the configuration of its start, with what was taken over since.
	now     config.Config
	trouble atomic.Pointer[string]
}

// hangups are the signals by which files are to be read again. They end no node, not even one
// that is starting. Where there are no files, a hang-up means what it means to any program: the
// terminal was closed.
func hangups(o Options, stops *stack) <-chan os.Signal {
	signals := make(chan os.Signal, 1)
	if f := o.Config.Federation; o.Reload == nil && !o.Config.TLS.Set() && f.Certificate+f.GossipKeys == "" {
		return signals
	}
	signal.Notify(signals, syscall.SIGHUP)
	stops.push(func() error { signal.Stop(signals); return nil })
	return signals
}

// serve reads the configuration, and then has keys and certificates read, at each signal.
func (r *reloading) serve(signals <-chan os.Signal, keys chan<- os.Signal, stops *stack) {
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		for {
			select {
			case <-ctx.Done():
				return
			case s := <-signals:
				r.reload(ctx)
				select {
				case keys <- s:
				case <-ctx.Done():
				}
			}
		}
	}()
	stops.push(func() error {
		cancel()
		<-ended
		return nil
	})
}

// reload takes over what can change while the node runs: all of it, or nothing.
func (r *reloading) reload(ctx context.Context) {
	if r.Reload == nil {
		return
	}
	next, changed, waiting, err := r.read()
	if err == nil && len(changed) > 0 {
		err = r.follow(ctx, next)
	}
	r.keys.reloader.Fails("configuration", err != nil)
	if err != nil {
		text := fmt.Sprintf("the configuration was changed and can't be used, so the old one still is: %s", err)
		r.trouble.Store(&text)
		r.Log.Error("the configuration can't be used; the old one still is", "error", err)
		return
	}
	if next.Log.Level != r.now.Log.Level {
		setLevel(r.LogLevel, next.Log)
		r.broker.LogWaits()
	}
	r.now = next
	r.trouble.Store(nil)
	if len(waiting) > 0 {
		text := "these settings have changed, and need a restart of the node: " + strings.Join(waiting, ", ")
		r.trouble.Store(&text)
		r.Log.Warn("some settings have changed that need a restart of the node", "settings", waiting)
	}
	r.Log.Info("the configuration was read again, and is in use", "changed", changed)
}

// read returns the configuration as it can be used now, with what has changed in it, and what has
// changed in the file, but has to wait for a restart.
func (r *reloading) read() (next config.Config, changed, waiting []string, err error) {
	file, err := r.Reload()
	if err != nil {
		return next, nil, nil, err
	}
	next = r.now
	next.Policy, next.Tariff, next.Capacity, next.Scheduling = file.Policy, file.Tariff, file.Capacity, file.Scheduling
	if r.LogLevel != nil {
		next.Log.Level = file.Log.Level
	}
	next.Auth = file.Auth
	next.Auth.OwnKey, next.Auth.Delegation, next.Auth.Audience = r.now.Auth.OwnKey, r.now.Auth.Delegation, r.now.Auth.Audience
	waiting = config.Differences(next, file)
	if !reflect.DeepEqual(exchangesOf(r.Config), exchangesOf(file)) {
		waiting = append(waiting, "auth.issuers (exchange)")
	}
	return next, config.Differences(r.now, next), waiting, nil
}

// exchangesOf are the clients that the node is at issuers.
func exchangesOf(c config.Config) map[string]config.Exchange {
	all := map[string]config.Exchange{}
	for _, issuer := range c.Auth.Issuers {
		if issuer.Exchange.ClientID != "" {
			all[issuer.URL] = issuer.Exchange
		}
	}
	return all
}

// follow has the node work by a configuration.
func (r *reloading) follow(ctx context.Context, c config.Config) error {
	terms, err := termsOf(c)
	if err != nil {
		return err
	}
	if err := r.known.follow(c); err != nil {
		return err
	}
	if err := r.broker.Reload(ctx, terms); err != nil {
		if back := r.known.follow(r.now); back != nil {
			return fmt.Errorf("%w; and whom it trusts has changed: %w", err, back)
		}
		return err
	}
	r.server.SetIssuers(r.known.now.Load().issuers)
	return nil
}

// termsOf are what a configuration says that a broker works by.
func termsOf(c config.Config) (terms site.Terms, err error) {
	costs, err := c.Tariff.Costs()
	if err != nil {
		return terms, fmt.Errorf("read the configuration: %w", err)
	}
	rules, err := c.CompilePolicy(costs.Units())
	if err != nil {
		return terms, fmt.Errorf("read the configuration: %w", err)
	}
	return site.Terms{Policy: rules, Costs: costs, Capacity: scheduling.Resources(c.Capacity), Scheduling: c.Scheduling}, nil
}

// troubles say what an operator should look at, for /readyz.
func (r *reloading) troubles() []string {
	if text := r.trouble.Load(); text != nil {
		return []string{*text}
	}
	return nil
}
