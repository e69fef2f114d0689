package typed

import "testing"

func TestShellsCompleteSitesJobsAndPlaces(t *testing.T) {
	const stored = `mkdir -p obs/raw && touch obs/table.csv obs/.hidden && starling cp -r obs home:$$ >/dev/null && `
	typedAt(t, []*site{bare}, []line{
		{typed: `starling __complete run --site b 2>/dev/null`, out: exactly("bare\n:36\n")},
		{typed: `starling __complete rerun --site other,b 2>/dev/null`, out: exactly("other,bare\n:36\n")},
		{typed: ran + `starling __complete run --after $$ 2>/dev/null`, out: with("COMPLETED")},
		{typed: ran + `starling __complete run --data session:$$ 2>/dev/null`, out: with("session:", "COMPLETED")},
		{typed: `starling __complete cp ho 2>/dev/null`, out: exactly("home:\n:38\n")},
		{typed: `touch hours.txt; starling __complete cp ho 2>/dev/null`, out: exactly(":0\n")},
		{typed: `starling __complete ls home@b 2>/dev/null`, out: exactly("home@bare:\n:38\n")},
		{typed: stored + `starling __complete rm home:$$/ 2>/dev/null`, out: all(with("/raw/\n", "/table.csv\n"), without("hidden"))},
		{typed: stored + `starling __complete run --data home@bare:$$/t 2>/dev/null`, out: with("home@bare:", "/table.csv\n:36\n")},
	})
}
