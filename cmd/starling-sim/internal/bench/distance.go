package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"text/tabwriter"
	"time"

	"starling/deploy/test/far"
	"starling/deploy/test/launch"
)

// distanceKind selects the sites that are far apart in Options.Only.
const distanceKind = "distance"

const (
	roundTrip = 300 * time.Millisecond
	farBytes  = 2_000_000_000
)

// farRow is a line of a shell. It reaches sites a and b near by $A and $B, and a from far by $FAR.
type farRow struct {
	name, line string
	large      bool   // it moves farBytes
	quick      bool   // the median of several turns counts
	after      string // is not timed
}

func farRows() []farRow {
	const array = ` -q --site b --array 1-1000 --output /output -- sh -c 'echo >/output/x'`
	return []farRow{
		{name: "1,000 short runs, asked at their site", line: `at $B run` + array},
		{name: "the same, asked at a far one", line: `at $A run --name far` + array},
		{name: "files --all of those", line: `at $A files far --download out`},
		{name: "--each of 300 files, from a far laptop", line: `at $FAR run --detach --name each --site a --array %1 --each 'small/*' -- sleep 600`, after: `at $A cancel each`},
		{name: "run -- echo, at a far site", quick: true, line: `at $A run --name echo --site b -- echo hello`},
		{name: "run -- echo, from a far laptop", quick: true, line: `at $FAR run --site a -- echo hello`},
		{name: "logs NAME of a far job", quick: true, line: `at $A logs echo`},
		{name: "2 GB by eight curl", large: true, line: fmt.Sprintf(`seq 0 7 | xargs -P8 -I@ sh -c \
			'curl -sSf --http1.1 -o out/part@ -r $((@*%[1]d))-$((@*%[1]d+%[1]d-1)) $FAR/home/large'`, farBytes/8), after: `rm out*/part?`},
		{name: "2 GB by rclone", large: true, line: `rclone copy --config /dev/null --ca-cert tls.pem --disable-http2 --multi-thread-streams 8 \
			--http-url $FAR/home/ :http:large out`},
		{name: "cp down", large: true, line: `at $FAR cp home:large out/large`},
		{name: "cp up", large: true, line: `at $FAR cp large home:up`, after: `at $A rm home:up`},
		{name: "cp -r up, in 400 files", large: true, line: `at $FAR cp -r pieces home:`},
		{name: "cp -r down, in 400 files", large: true, line: `at $FAR cp -r home:pieces out`, after: `at $A rm -r home:pieces; rm -r out*/pieces`},
		{name: "cp between sites", large: true, line: `at $FAR cp home@a:large home@b:copy`, after: `at $B rm home:copy`},
		{name: "an input from another site", large: true, line: `at $B run --site b --storage 5 --data starling://a/home/large -- true`},
		{name: "a result to another site", large: true, line: `at $A run --site a --storage 5 --data home:large --output out=starling://b/home/result -- cp large out`},
		{name: "the same job, keeping its result", line: `at $A run --site a --storage 5 --data home:large --output /output -- cp large /output`},
	}
}

// timedFar is how long a row has taken.
type timedFar struct {
	farRow
	took time.Duration
}

// measureDistance times the first program on three sites with TLS that are a continent apart.
func (o Options) measureDistance(ctx context.Context) (all []timedFar, err error) {
	for _, tool := range []string{"ip", "nsenter", "curl", "openssl", "rclone"} {
		if _, err := exec.LookPath(tool); err != nil {
			fmt.Fprintf(o.Progress, "leaving out %s: %v\n", distanceKind, err)
			return nil, nil
		}
	}
	mirror, err := far.NewMirror(far.Distance{RoundTrip: roundTrip})
	if err != nil {
		fmt.Fprintf(o.Progress, "leaving out %s: %v\n", distanceKind, err)
		return nil, nil
	}
	defer func() { err = errors.Join(err, mirror.Close()) }()
	f := farSites{mirror: mirror}
	if f.program, err = filepath.Abs(o.Programs[0]); err != nil {
		return nil, err
	}
	if f.dir, err = os.MkdirTemp(o.Dir, "starling-bench-"); err != nil {
		return nil, err
	}
	defer os.RemoveAll(f.dir)
	defer f.nodes.kill()
	if err := f.start(ctx, o); err != nil {
		return nil, err
	}
	for _, row := range farRows() {
		took, err := f.time(ctx, row)
		if err != nil {
			return nil, err
		}
		fmt.Fprintf(o.Progress, "%s: %.1f s\n", row.name, took.Seconds())
		all = append(all, timedFar{row, took})
	}
	return all, nil
}

// farSites are sites a, b and c.
type farSites struct {
	program, dir string
	mirror       *far.Mirror
	nodes        federation
}

// addressOf is where a site listens. The next address is far away.
func addressOf(site int) netip.Addr {
	return netip.AddrFrom4([4]byte{127, byte(10 + site), byte(os.Getpid()), 1})
}

func (f *farSites) do(ctx context.Context, line string) (time.Duration, error) {
	url, pem := func(host netip.Addr) string { return fmt.Sprintf("https://%s:7733", host) }, filepath.Join(f.dir, "tls.pem")
	env := append(os.Environ(), "STARLING="+f.program, "HOME="+f.dir, "STARLING_TOKEN=", "SSL_CERT_FILE="+pem, "CURL_CA_BUNDLE="+pem,
		"A="+url(addressOf(0)), "B="+url(addressOf(1)), "FAR="+url(addressOf(0).Next()))
	return timeLine(ctx, f.dir, env, `at() { node=$1; shift; STARLING_NODE=$node "$STARLING" "$@"; }; `+line)
}

func (f *farSites) time(ctx context.Context, row farRow) (time.Duration, error) {
	var took []time.Duration
	for len(took) == 0 || row.quick && len(took) < turns {
		d, err := f.do(ctx, row.line)
		if err != nil {
			return 0, err
		}
		took = append(took, d)
	}
	_, err := f.do(ctx, row.after)
	return middle(took), err
}

func (f *farSites) start(ctx context.Context, o Options) error {
	if _, err := f.do(ctx, fmt.Sprintf(`openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 1 -subj /CN=bench \
			-keyout tls.key -out tls.pem -addext subjectAltName=IP:%s,IP:%s,IP:%s,IP:%s
		"$STARLING" keygen ca --name bench --out ca; "$STARLING" keygen gossip --out gossip.keys
		for site in a b c; do "$STARLING" keygen node $site --ca ca; done`, addressOf(0), addressOf(0).Next(), addressOf(1), addressOf(2))); err != nil {
		return err
	}
	for i, name := range []string{"a", "b", "c"} {
		if err := f.startNode(ctx, o, i, name); err != nil {
			return fmt.Errorf("start %s: %w", name, err)
		}
	}
	_, err := f.do(ctx, fmt.Sprintf(`mkdir small; for i in $(seq 300); do echo $i >small/$i; done; head -c %d /dev/urandom >large
		for try in $(seq 60); do at $A run --site b -- true && at $B run --site c -- true && break; sleep 1; done
		at $A cp large home:large; mkdir pieces; split -n 400 large pieces/`, farBytes))
	return err
}

func (f *farSites) startNode(ctx context.Context, o Options, i int, name string) error {
	near := addressOf(i)
	distant, err := f.mirror.Reflect(near)
	if err != nil {
		return err
	}
	port := func(host netip.Addr, port uint16) string { return netip.AddrPortFrom(host, port).String() }
	join := "--bootstrap"
	if i > 0 {
		join = "--join=" + port(addressOf(0).Next(), 7734)
	}
	process, err := launch.NewNode(f.program, name, filepath.Join(f.dir, name), "--log-level", "warn", join, "--http", port(near, 7733),
		"--gossip", port(near, 7734), "--gossip-advertise", port(distant, 7734), "--raft", port(near, 7735), "--raft-advertise", port(distant, 7735),
		"--executors", "process", "--capacity", "cores=64,memory=256,storage=100,gpus=0", "--set", "federation.network=wan",
		"--set", "federation.ca=ca/ca.pem", "--set", "federation.gossipKeys=gossip.keys",
		"--set", "federation.certificate="+name+".pem", "--set", "federation.key="+name+".key")
	if err != nil {
		return err
	}
	process.Dir, process.Address = f.dir, port(near, 7733)
	process.Private(filepath.Join(f.dir, "tls.pem"), filepath.Join(f.dir, "tls.key"))
	n := newNode(process, "", o)
	if err := n.start(ctx); err != nil {
		return err
	}
	f.nodes = append(f.nodes, n)
	return nil
}

func writeDistance(out io.Writer, rows []timedFar) error {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(table, "SITES %d ms APART\tTIME\tROUND TRIPS\tMB/s\n", roundTrip.Milliseconds())
	for _, r := range rows {
		if r.large {
			fmt.Fprintf(table, "%s\t%.1f s\t\t%.0f\n", r.name, r.took.Seconds(), farBytes/1e6/r.took.Seconds())
		} else {
			fmt.Fprintf(table, "%s\t%.1f s\t%.1f\t\n", r.name, r.took.Seconds(), r.took.Seconds()/roundTrip.Seconds())
		}
	}
	return table.Flush()
}
