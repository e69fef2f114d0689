package typed

import "testing"

// ran runs something that has the shell's process id for a name, and member prints a member
// of a JSON document: the first of that name.
const (
	ran    = `starling run -q --name $$ -- echo hello 2>/dev/null; `
	member = `member() { sed -n "s/^ *\"$1\": \"\(.*\)\".*/\1/p" | head -1; }; `
)

// Whatever id is printed is understood by every command, and so is a name.
func TestSessionsGoByAnyOfTheirIdsAndByName(t *testing.T) {
	const (
		attempt = member + ran + `A=$(starling history $$ -o json | member historyRef); `
		session = member + ran + `S=$(starling history $$ -o json | member session); `
		set     = member + `O=$(starling offers -o json -- echo hello | member uuid); starling accept $O >/dev/null 2>&1; `
	)
	typedAt(t, []*site{bare}, []line{
		{typed: ran + `starling files $$`, err: exactly("no files\n")},
		{typed: ran + `starling logs $$`, out: exactly("hello\n")},
		{typed: ran + `starling watch $$`, err: with("COMPLETED")},
		{typed: ran + `starling explain $$`, out: with("COMPLETED")},
		{typed: ran + `starling history $$`, out: with("attempt ", "COMPLETED")},
		{typed: ran + ran + `starling explain $$`, out: with("COMPLETED"), err: with("the newest of that name")},
		{typed: session + `starling explain $(echo $S | cut -c-23)`, out: with("COMPLETED")},
		{typed: session + `starling history $S`, out: with("COMPLETED")},
		{typed: attempt + `starling explain $A`, out: with("COMPLETED")},
		{typed: attempt + `starling jobs $(echo $A | cut -c-23)`, out: with("COMPLETED")},
		{typed: set + `starling explain $O`, out: with("submitted by")},
		{typed: `starling offers --name $$ -- true >/dev/null 2>&1; starling reject $$`, out: with("is REJECTED")},
		{typed: `starling cancel 00000000`, status: 2, err: with(`no job has the id or the name "00000000"`)},
	})
}

// Times without a zone are UTC wherever the user is, and times that are shown say so.
func TestTimesAreUTC(t *testing.T) {
	typedAt(t, []*site{bare}, []line{
		{typed: `TZ=Australia/Perth starling offers --start "tomorrow 8:00" -- true`, out: with(" 08:00 UTC")},
		{typed: `TZ=Australia/Perth starling offers --start now+2h -- true`, out: with(" UTC")},
		{typed: `TZ=Australia/Perth ` + ran + `starling explain $$`, out: with("FROM (UTC)")},
		{typed: ran + `starling jobs --name $$ --since yesterday --until now+1h`, out: with("CREATED (UTC)", "COMPLETED")},
		{typed: `starling jobs --until 2026-01-01`, out: exactly(""), err: with("nothing found")},
		{typed: ran + `starling history --since 24h`, out: with("OPENED (UTC)")},
		{typed: `starling history --since 20/12/2026`, status: 2, err: with("is ambiguous", "write 2026-12-20")},
		{typed: `starling audit --since 2h --until "10 min ago"`},
		{typed: `starling statement --period 2026-08-01`, out: with("for 2026B")},
	})
}

// People see what they ran, without the offers that they didn't take; programs see all.
func TestSessionsAreWhatWasRun(t *testing.T) {
	const chose = `starling run -q --cores 1:4 --name $$ -- echo hello 2>/dev/null; `
	typedAt(t, []*site{bare}, []line{
		{typed: chose + `starling jobs --name $$`, out: all(with("echo hello", "COMPLETED"), without("REJECTED"))},
		{typed: chose + `starling jobs --name $$ --all`, out: with("COMPLETED", "REJECTED")},
		{typed: chose + `starling jobs --name $$ -o json`, out: with("COMPLETED", "REJECTED")},
	})
}

// Shells complete what a node lists, and values; where no node answers they complete nothing.
func TestShellsCompleteIdsNamesAndValues(t *testing.T) {
	typedAt(t, []*site{bare}, []line{
		{typed: ran + `starling __complete logs $$ 2>/dev/null`, out: with("COMPLETED")},
		{typed: `starling __complete history --at b 2>/dev/null`, out: with("bare\n")},
		{typed: `starling __complete sessions --phase RUN 2>/dev/null`, out: with("RUNNING\n")},
		{typed: `starling __complete -o j 2>/dev/null`, out: with("json\n")},
		{typed: `STARLING_NODE=http://127.0.0.1:1 starling __complete logs '' 2>/dev/null`, out: exactly(":36\n")},
		{typed: `starling completion bash >/dev/null && starling completion zsh >/dev/null && starling completion fish >/dev/null`},
	})
}

func TestADevelopmentNodeNeedsNoLogin(t *testing.T) {
	typedAt(t, []*site{bare}, []line{{typed: `starling login`, err: with("you need no login at bare")}})
}

func TestHistoryForSpreadsheets(t *testing.T) {
	typedAt(t, []*site{bare}, []line{
		{typed: `starling run -q --name "=1+$$" -- sh -c 'exit 3' 2>/dev/null; starling history -o csv | grep "'=1+$$,3,"`, out: with("FAILED")},
		{typed: ran + `starling history --since 1h | grep " $$ "`, out: with("COMPLETED")},
	})
}
