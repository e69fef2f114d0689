package simulation

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
	"starling/cmd/starling/commands"
)

// roamer is the user of a development federation who has logged in at a, and names no node.
type roamer struct {
	f *federation
	commands.Process
}

func newRoamer(f *federation) *roamer {
	require.NoError(f.t, os.MkdirAll(f.path("roamer/starling"), 0o700))
	f.file("roamer/starling/nodes.json", fmt.Sprintf(`{"node": %q}`, f.a.config.URL))
	return &roamer{f, commands.Process{Env: map[string]string{"HOME": f.path("roamer")}, Dial: f.laptop.DialContext}}
}

// begin types a command, and returns what waits for its end.
func (r *roamer) begin(format string, args ...any) func() outcome {
	var stdout, stderr lockedBuffer
	process, status := r.Process, make(chan int, 1)
	process.Stdout, process.Stderr = &stdout, &stderr
	go func() {
		ctx, cancel := context.WithTimeout(r.f.t.Context(), 10*time.Minute)
		defer cancel()
		status <- process.Run(ctx, strings.Fields(fmt.Sprintf(format, args...))...)
	}()
	return func() outcome {
		o := outcome{status: <-status}
		o.out, o.err = stdout.text.String(), stderr.text.String()
		return o
	}
}

func TestCommandsOutliveTheNodeThatTheyAsk(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		r := newRoamer(f)
		running := []func() outcome{r.begin("run --name fit --site b -- sim fit 30s")}
		started := f.awaitStart("fit")
		running = append(running, r.begin("watch --tail fit"), r.begin("wait fit"))
		time.Sleep(5 * time.Second)
		f.a.powerOff()
		for i, wait := range running {
			o := wait()
			assert.Zero(t, o.status, o.err)
			assert.Equal(t, 1, strings.Count(o.err, "continuing at"), o.err)
			assert.Equal(t, 1, strings.Count(o.out, []string{started.result(), started.result(), "COMPLETED"}[i]), o.out)
		}

		for _, line := range []string{"drain", "leave", "uploads", "ls home:", "run --output /output=home:x/ -- sim home 1s", "wait fit --node " + f.a.config.URL} {
			o := r.begin("%s", line)()
			assert.NotZero(t, o.status, line)
			assert.Contains(t, o.err, f.a.config.URL, line)
		}
		assert.Zero(t, r.begin("wait fit --node %s,%s", f.a.config.URL, f.c.config.URL)().status)
		r.Env["STARLING_FAILOVER"] = "off"
		assert.NotZero(t, r.begin("wait fit")().status)
	})
}

// tripwire is a connection that calls a function before it sends a text.
type tripwire struct {
	net.Conn
	text string
	trip func()
}

func (c tripwire) Write(p []byte) (int, error) {
	if strings.Contains(string(p), c.text) {
		c.trip()
	}
	return c.Conn.Write(p)
}

func TestAllUploadsOfAJobFollowItToAnotherNode(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		r, reached, killed := newRoamer(f), make(chan struct{}, 10), make(chan struct{})
		r.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
			conn, err := f.laptop.DialContext(ctx, network, address)
			if err != nil {
				return nil, err
			}
			return tripwire{conn, "the second file", func() { reached <- struct{}{}; <-killed }}, nil
		}
		wait := r.begin("run --data %s --data %s -- sim fit 1s", f.file("one", "the first file"), f.file("two", "the second file"))
		<-reached
		f.a.kill()
		close(killed)
		o := wait()
		require.Zero(t, o.status, o.err)
		assert.Len(t, f.awaitStart("fit").inputs, 2)
	})
}

func TestAReportShowsAWaitAFailureAndTheOutageOfAnIdleSite(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		began := time.Now()
		f.c.occupy(time.Minute)
		f.c.await(alice, f.c.submit(alice, "--site c -- sim fit 1s fail"), "FAILED")
		time.Sleep(10 * time.Second)
		f.c.kill()
		time.Sleep(3 * time.Minute)
		f.c.start()
		time.Sleep(time.Minute)

		var report accounting.Report
		require.NoError(t, json.Unmarshal([]byte(f.a.do(alice, "report --site c -o json --period %dq1..%d", began.Year(), began.Year()+1)), &report))
		service := report.Sites[0].Service
		assert.InDelta(t, 150, (1-*service.Availability)*time.Since(began).Seconds(), 45, "it is noticed within about a minute")
		assert.InDelta(t, 60, service.Waits.P95Seconds, 20)
		assert.Positive(t, service.CarbonKg)
		assert.Regexp(t, `c +program +1 `, f.a.do(alice, "report"))
	})
}
