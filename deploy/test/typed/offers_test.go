package typed

import "testing"

func TestANameNeverMeansARejectedOffer(t *testing.T) {
	const rejected = `starling reject $(starling offers -o json --name $name -- true | sed -n 's/.*"uuid": "\(.*\)".*/\1/p' | head -n 1) 2>/dev/null; `
	typedAt(t, []*site{bare}, []line{
		{typed: `name=declined; ` + rejected + `starling logs $name`, status: 1, err: with(`no accepted job named "declined"`, "REJECTED")},
		{typed: `name=asked-again; starling run -q --name $name -- echo ran; ` + rejected + `starling logs $name`, out: exactly("ran\n")},
	})
}
