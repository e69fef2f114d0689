// Package browser shows pages to tests, in Debian's Chromium.
package browser

import (
	"context"
	"fmt"
	"os/exec"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/performance"
	"github.com/chromedp/chromedp"
)

// Patience bounds whatever a test waits for.
const Patience = 3 * time.Minute

// Tab is a tab of a browser.
type Tab struct{ context.Context }

// Absent is the first of the programs that this machine doesn't have; "": none.
func Absent(programs ...string) string {
	for _, name := range programs {
		if _, err := exec.LookPath(name); err != nil {
			return name
		}
	}
	return ""
}

// Open starts a browser with its data in a directory. It believes certificates of tests.
func Open(dir string) (Tab, func(), error) {
	// Root can't have the browser's own sandbox. It sees pages of ours only.
	options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.NoSandbox, chromedp.WSURLReadTimeout(Patience),
		chromedp.UserDataDir(dir), chromedp.WindowSize(1280, 900), chromedp.Flag("ignore-certificate-errors", true),
		chromedp.Flag("disable-component-update", true))
	allocated, end := chromedp.NewExecAllocator(context.Background(), options...)
	first, closeTab := chromedp.NewContext(allocated)
	stop := func() { closeTab(); end() }
	if err := chromedp.Do(first); err != nil {
		stop()
		return Tab{}, nil, fmt.Errorf("start Chromium: %w", err)
	}
	return Tab{first}, stop, nil
}

// New opens another tab, until the test ends.
func (b Tab) New(t testing.TB) Tab {
	t.Helper()
	tab, closeTab := chromedp.NewContext(b)
	t.Cleanup(closeTab)
	if err := chromedp.Do(tab); err != nil { // it would end with the first context that does something in it
		t.Fatal(err)
	}
	return Tab{tab}
}

// Action is something to be done in a tab.
type Action = chromedp.Action[chromedp.Void]

// See does something in the tab, within [Patience].
func (b Tab) See(t testing.TB, actions ...Action) {
	t.Helper()
	ctx, cancel := context.WithTimeout(b, Patience)
	defer cancel()
	err := chromedp.Do(ctx, actions...)
	if err == nil {
		return
	}
	last, cancel := context.WithTimeout(b, 10*time.Second)
	defer cancel()
	shown, _ := chromedp.Run(last, chromedp.Evaluate[string](`location.href + "\n" + document.body.innerText + "\n" +
		performance.getEntriesByType("resource").filter(r => r.responseStatus != 200).map(r => r.responseStatus + " " + r.name).join("\n")`))
	t.Fatalf("%v\nthe browser shows %s", err, shown)
}

// Until waits for a condition, also over pages that the tab goes through meanwhile: a question to one
// that is left may never be answered. A page counts only once the browser has read all of it.
func Until(condition string) Action {
	return func(ctx context.Context, t *chromedp.Target) (none chromedp.Void, err error) {
		for {
			answer, cancel := context.WithTimeout(ctx, 5*time.Second)
			holds, err := chromedp.Evaluate[bool](`document.readyState != "loading" && !!(`+condition+")")(answer, t)
			cancel()
			switch {
			case holds && err == nil:
				return none, nil
			case ctx.Err() != nil:
				return none, fmt.Errorf("waited in vain for %s: %w", condition, ctx.Err())
			}
			select {
			case <-time.After(50 * time.Millisecond):
			case <-ctx.Done():
			}
		}
	}
}

// Do runs code in the page.
func Do(code string) Action { return chromedp.Evaluate[chromedp.Void](code) }

// Go leads to a URL.
func Go(url string) Action { return chromedp.Navigate(url) }

// Reload loads the page again.
func Reload() Action { return chromedp.Reload() }

// Click clicks the first element that fits.
func Click(selector chromedp.CSS) Action { return chromedp.Click(selector) }

// Says is true when an element shows a text.
func Says(selector, text string) string {
	return fmt.Sprintf(`[...document.querySelectorAll(%q)].some(e => e.innerText.includes(%q))`, selector, text)
}

// Find is a value in the page.
func Find[T any](t testing.TB, b Tab, code string) T {
	t.Helper()
	value, err := chromedp.Run(b, chromedp.Evaluate[T](code))
	if err != nil {
		t.Fatalf("%s: %v", code, err)
	}
	return value
}

// Both does one thing after another.
func Both(first, second Action) Action {
	return func(ctx context.Context, t *chromedp.Target) (chromedp.Void, error) {
		if none, err := first(ctx, t); err != nil {
			return none, err
		}
		return second(ctx, t)
	}
}

// Type presses keys.
func Type(text string) Action { return chromedp.KeyEvent(text) }

// TabTo presses Tab until the button that says something has the focus.
func TabTo(text string) Action {
	return func(ctx context.Context, t *chromedp.Target) (none chromedp.Void, err error) {
		for range 100 {
			if _, err := chromedp.KeyEvent("\t")(ctx, t); err != nil {
				return none, err
			}
			at, err := chromedp.Evaluate[string](`document.activeElement.innerText ?? ""`)(ctx, t)
			if err != nil || at == text {
				return none, err
			}
		}
		return none, fmt.Errorf("the key Tab doesn't lead to %q", text)
	}
}

// Busy is how long the page's thread has worked since the first call: its own time, however busy
// the machine is.
func (b Tab) Busy(t testing.TB) time.Duration {
	t.Helper()
	_, err := chromedp.Call(b, performance.Enable, performance.EnableParams{TimeDomain: performance.EnableTimeDomainThreadTicks})
	if err != nil {
		t.Fatal(err)
	}
	all, err := chromedp.Call(b, performance.GetMetrics, cdp.Empty{})
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range all.Metrics {
		if m.Name == "TaskDuration" {
			return time.Duration(m.Value * float64(time.Second))
		}
	}
	t.Fatal("the browser doesn't say how busy it is")
	return 0
}
