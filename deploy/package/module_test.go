package pack

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// address ends with .git, which tells Go where the repository is without asking the host.
const address = "git.example.org/srcnet/starling.git"

// somebodysExecutor uses the client that others write executors with.
const somebodysExecutor = `package main

import (
	"fmt"
	"net/http"

	"` + address + `/api/despatch"
)

func main() {
	node := despatch.Client{Base: "https://broker.example.org", HTTP: http.DefaultClient}
	fmt.Println("an executor for", node.Base)
}
`

// With a public address, the program is installed and the executors' client imported by those who
// have nothing but the repository's URL, here that of a local one.
func TestTheModuleHasAPublicAddressInOneStep(t *testing.T) {
	copied, elsewhere := t.TempDir(), t.TempDir()
	in := func(dir, line string, env ...string) string {
		t.Helper()
		command := exec.CommandContext(t.Context(), "sh", "-c", line)
		command.Dir, command.Env = dir, append(os.Environ(), env...)
		said, err := command.CombinedOutput()
		require.NoError(t, err, "%s\n%s", line, said)
		return string(said)
	}
	in("../..", `git ls-files -coz --exclude-standard | tar --null --ignore-failed-read -T - -c | tar -x -C "$COPY"`, "COPY="+copied)
	in(copied, "git init -q -b main && git add -A && make module MODULE="+address)
	in(copied, "git -c user.name=x -c user.email=x@example.org commit -q -a -m 'a public address'")

	cache := strings.TrimSpace(in(elsewhere, "go env GOMODCACHE"))
	t.Cleanup(func() { // what Go keeps of a repository that was never there
		tidy := exec.Command("sh", "-c", `test ! -d "$C/git.example.org" || chmod -R u+w "$C/git.example.org"; rm -rf "$C/git.example.org" "$C/cache/download/git.example.org"
			for info in $(grep -l "`+address+`" "$C"/cache/vcs/*.info); do rm -rf "${info%.info}" "${info%.info}.lock" "$info"; done`)
		tidy.Env = append(os.Environ(), "C="+cache)
		said, err := tidy.CombinedOutput()
		assert.NoError(t, err, "%s", said)
	})
	// Git finds the repository here, and nobody asks the network for that host.
	from := []string{
		"GOBIN=" + elsewhere, "GOPRIVATE=git.example.org", "GOWORK=off", "GIT_SSH_COMMAND=false", "GIT_CONFIG_COUNT=1",
		"GIT_CONFIG_KEY_0=url.file://" + copied + ".insteadOf", "GIT_CONFIG_VALUE_0=https://" + strings.TrimSuffix(address, ".git"),
		"HTTPS_PROXY=http://127.0.0.1:1", "NO_PROXY=" + hostsOf(in(elsewhere, "go env GOPROXY")) + ",sum.golang.org",
	}
	// Go finds all of the program, and would compile it. What it compiled would be what it always
	// compiles, under other names: the smallest of the programs is enough to install.
	in(elsewhere, "go install -n "+address+"/cmd/starling@main", from...)
	in(elsewhere, "go install "+address+"/deploy/package/image@main && test -x image", from...)

	require.NoError(t, os.WriteFile(filepath.Join(elsewhere, "main.go"), []byte(somebodysExecutor), 0o600))
	in(elsewhere, "go mod init executor && go get "+address+"/api/despatch@main && go build -o executor .", from...)
	assert.Equal(t, "an executor for https://broker.example.org\n", in(elsewhere, "./executor"))
}

// hostsOf lists the hosts of URLs.
func hostsOf(text string) string {
	var hosts []string
	for _, found := range regexp.MustCompile(`https?://(?:[^/@,|\s]*@)?([^/:,|\s]+)`).FindAllStringSubmatch(text, -1) {
		hosts = append(hosts, found[1])
	}
	return strings.Join(hosts, ",")
}

func TestPATHStillNamesTheModule(t *testing.T) {
	said, err := exec.CommandContext(t.Context(), "make", "-C", "../..", "module", "PATH=no-address").CombinedOutput()
	require.Error(t, err)
	assert.Contains(t, string(said), `not "no-address"`)
}

func TestAnAddressThatIsNoneIsRefused(t *testing.T) {
	for _, wrong := range []string{"", "https://git.example.org/starling", "starling"} {
		said, err := exec.CommandContext(t.Context(), "sh", "module.sh", wrong).CombinedOutput()
		require.Error(t, err)
		assert.Contains(t, string(said), "make module MODULE=git.example.org/srcnet/starling")
	}
}
