package program

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/auth"
	"starling/federation/identity"
)

// person is a user of a proposal at the command line of one node.
type person struct {
	*Node
	own string // her token
}

func (n *Node) person(user, proposal string) person {
	issuer, err := auth.LoadIssuer(n.Data)
	require.NoError(n.t, err)
	token, err := issuer.Issue(auth.Grant{User: user, Proposal: proposal}, time.Now(), time.Hour)
	require.NoError(n.t, err)
	return person{n, token}
}

// types has a shell run a line in a directory.
func (p person) types(dir, line string) said {
	var out, errs strings.Builder
	shell := exec.Command("sh", "-c", `starling() { "$STARLING" "$@"; }; `+line)
	shell.Dir, shell.Stdout, shell.Stderr = dir, &out, &errs
	shell.Env = append(os.Environ(), "STARLING="+binary, "STARLING_NODE="+p.URL, "STARLING_CA="+p.Trust, "STARLING_TOKEN="+p.own, "XDG_CONFIG_HOME="+filepath.Dir(p.Data))
	_ = shell.Run() // the status tells
	return said{shell.ProcessState.ExitCode(), strings.TrimSpace(out.String()), errs.String()}
}

// does is types for a line that has to succeed, and returns its output.
func (p person) does(line string) string {
	p.t.Helper()
	said := p.types(p.t.TempDir(), line)
	require.Zero(p.t, said.status, "%s: %s", line, said.err)
	return said.out
}

// isRefused checks that a line fails, and why.
func (p person) isRefused(line, why string) {
	p.t.Helper()
	said := p.types(p.t.TempDir(), line)
	assert.NotZero(p.t, said.status, "%s: %s", line, said.out)
	assert.Contains(p.t, said.err, why, line)
}

// findsNothingOf checks that a job doesn't exist for somebody.
func (p person) findsNothingOf(id string) {
	p.t.Helper()
	for _, below := range []string{"", "/stdout", "/files", "/manifest", "/events", "/explanation"} {
		assert.Equal(p.t, 404, p.do("GET", "/sessions/"+id+below, nil, as(p.own)).Status, below)
	}
	for _, query := range []string{"", "?proposal=P-7&parts=true", "?partOf=" + id, "?proposal=P-7&owner=alice"} {
		assert.NotContains(p.t, string(p.do("GET", "/sessions"+query, nil, as(p.own)).Body), `"uuid":"`+id, query)
	}
}

// Promise 8: nobody sees what is not theirs, unless its owner has shared it; and then only members, and only to read.
func TestPromise8MembersReadWhatItsOwnerHasShared(t *testing.T) {
	t.Parallel()
	_, a, b, c := threeSites(t)
	alice, bob, carol := a.person("alice", "P-7"), b.person("bob", "P-7"), b.person("carol", "P-8")
	atC := " --site " + c.name()

	// One job, at a site that neither of them asks.
	g := newGate(t)
	id := alice.does(`starling run --detach --name fit -e TOKEN=hush` + atC + ` -- bash -c 'echo hello; : https://example.org/a?sig=hush; ` + g.program()[2] + `'`)
	g.began(1)
	bob.findsNothingOf(id)
	assert.Contains(t, alice.does("starling share fit"), "shared with proposal P-7")
	carol.findsNothingOf(id)
	carol.isRefused("starling jobs --proposal P-7", "not a member")
	assert.Regexp(t, `fit +alice +yes`, bob.does("starling jobs --proposal P-7"))
	assert.NotContains(t, bob.does("starling jobs"), "fit")
	for _, line := range []string{"starling jobs -o json " + id, "starling jobs -o json --proposal P-7"} {
		assert.Contains(t, bob.does(line), `"TOKEN"`)
		assert.NotContains(t, bob.does(line), "hush")
	}
	for _, command := range []string{"cancel", "hold", "unshare", "send", "explain"} {
		bob.isRefused("starling "+command+" "+id, "only its owner, alice")
	}
	bob.isRefused("starling shell "+id+" -- true </dev/null", "only its owner, alice")
	assert.Equal(t, 403, b.do("POST", "/sessions/"+id+"/links/x", nil, as(bob.own)).Status)
	assert.Equal(t, 403, b.do("GET", "/sessions/"+id+"/connect/x/", nil, as(bob.own)).Status)
	g.Open()
	bob.does("starling wait " + id)
	c.Restart()
	eventually(t, "the site to be back", func() bool { return bob.types(t.TempDir(), "starling logs "+id[:13]).out == "hello" })
	result := "sessions@" + c.name() + ":" + id + "/result.txt"
	assert.Equal(t, "done", bob.does("starling cp "+result+" -"))
	assert.Equal(t, "done", bob.does("starling exec --site "+a.name()+" --data "+result+" -- cat /input/result.txt </dev/null"))
	assert.Equal(t, "result.txt", bob.does("starling ls session:"+id))
	carol.isRefused("starling cp "+result+" -", "no such file")
	carol.isRefused("starling exec --data "+result+" -- cat /input/result.txt </dev/null", "isn't yours")
	alice.does("starling unshare fit")
	bob.findsNothingOf(id)
	bob.isRefused("starling cp "+result+" -", "no such file")

	// An array, with runs from before and after it is shared.
	g = newGate(t)
	array := alice.does(`starling run --detach --array 1-3%1` + atC + ` -- bash -c 'echo run; echo $STARLING_ARRAY_INDEX > index; ` + g.program()[2] + `'`)
	g.began(1)
	alice.does("starling share " + array)
	g.Open()
	bob.does("starling wait " + array)
	assert.Equal(t, "1: run\n2: run\n3: run", bob.does("starling logs "+array))
	runs := regexp.MustCompile(`"/sessions/([0-9a-f-]{36})"`).FindAllStringSubmatch(strings.ReplaceAll(bob.does("starling jobs -o json --part-of "+array), b.URL, ""), -1)
	require.Len(t, runs, 3)
	assert.Equal(t, "1\n2\n3", bob.does("starling exec --data session:"+array+" -- sh -c 'cat /input/*/*/index' </dev/null"))
	bob.isRefused("starling rerun "+array, "only its owner")
	bob.does(`echo '{"partOf": "` + array + `", "part": "4", "executable": {"kind": "process", "command": ["echo", "forged"]}}' | starling run --share -f -`)
	assert.NotContains(t, alice.does("starling logs "+array), "forged", "a colleague can't add to an array")
	alice.does("starling unshare " + array)
	for _, run := range runs {
		bob.findsNothingOf(run[1])
	}

	// Without a proposal there is nobody to share with.
	dave := a.person("dave", "")
	dave.isRefused("starling run --share -- true", "no proposal pays for this job")
	dave.isRefused("starling share $(starling run --detach -- true)", "no proposal pays for this job")
	dave.isRefused("starling run --data proposal:a -- true", "add --proposal")

	// The manual's examples, with the two at different nodes.
	page, err := os.ReadFile("../../../docs/use/sharing.md")
	require.NoError(t, err)
	dir, shared := t.TempDir(), ""
	require.NoError(t, os.WriteFile(filepath.Join(dir, "sources.csv"), []byte("M33\nM31\n"), 0o600))
	for _, m := range regexp.MustCompile(`(?m)^    (alice|bob)\$ (.*)$`).FindAllStringSubmatch(string(page), -1) {
		who := map[string]person{"alice": alice, "bob": bob}[m[1]]
		said := who.types(dir, shared+strings.ReplaceAll(m[2], "proposal:", "proposal@"+c.name()+":"))
		require.Zero(t, said.status, "%s: %s", m[0], said.err)
		if shared == "" {
			shared = alice.does(`starling jobs counts | awk '$1 == "site" {print "site=" $2 ";"} $2 ~ /^[0-9a-f-]+$/ && length($2) == 36 {print "id=" $2 ";"}'`)
		}
	}
	assert.Equal(t, "M31\nM33\n5", alice.does("cd "+dir+"; cat sorted/sources.csv; tail -1 counts/counts.txt"))
	assert.Empty(t, carol.does("starling ls proposal@"+c.name()+":"), "her own proposal's home is another")
	carol.isRefused("starling ls --proposal P-7 proposal@"+c.name()+":", "proposal")

	// An operator may charge any proposal, which doesn't make her a member. She asks at a; the files are at c.
	olga, charged := person{a, a.token("olga", identity.RoleUser, identity.RoleOperator)}, "starling run --proposal P-7 --site "+a.name()
	for _, flags := range []string{"--data proposal:", "--data proposal@" + c.name() + ":sorted/", "--output out=proposal@" + c.name() + ":out/"} {
		olga.isRefused(charged+" "+flags+" -- true", "not a member")
	}
	alice.does("starling share fit")
	olga.isRefused(charged+" --data "+result+" -- true", "can't provide the results")
	before := olga.does(charged + " --detach -- sleep 600")
	later := olga.does(charged + " --detach --after-any " + before + " --data " + result + " -- true")
	olga.does("starling cancel " + before)
	assert.Contains(t, oneLine(olga.does("starling wait "+later+"; starling jobs "+later+" 2>&1")), "can't provide the results", "nor in her absence")

	// Between stores of two other nodes.
	bob.does("mkdir -p t/empty && head -c 3000000 /dev/urandom > t/large && echo small > t/small && ln -s small t/link && starling cp -r t home@" + a.name() + ": && " +
		"starling cp -r home@" + a.name() + ":t proposal@" + c.name() + ": && starling cp -r proposal@" + c.name() + ":t back && diff -r --no-dereference t back")

	// A job that is shared while it waits, and then moves.
	gates := append(occupy(t, "1h", a), occupy(t, "2h", b, c)...)
	waiting := alice.does("starling run --detach -- echo moved")
	alice.does("starling share " + waiting)
	gates[1].Open()
	assert.Equal(t, "moved", bob.does("starling logs --follow "+waiting))
	assert.Equal(t, b.name(), a.completedOnce(waiting).Node)
	carol.findsNothingOf(waiting)
	gates[0].Open()
	gates[2].Open()
}
