package api

import (
	"context"
	"encoding/json"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/oapi-codegen/oapi-codegen/v2/pkg/codegen"
	_ "github.com/oapi-codegen/runtime" // the generated client imports it
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/node/data/blob"
	"starling/node/site"
)

func loadDocument(t *testing.T) *openapi3.T {
	t.Helper()
	document, err := openapi3.NewLoader().LoadFromData(OpenAPI())
	require.NoError(t, err)
	return document
}

func TestDocumentIsValidOpenAPI(t *testing.T) {
	assert.NoError(t, loadDocument(t).Validate(t.Context()))
}

// Generators make a type of every component, whatever section it stands in, and some
// languages and disks don't tell upper case from lower.
func TestNoComponentHasTheNameOfAnother(t *testing.T) {
	where := map[string]string{}
	for section, components := range asTree(readDocument(t).root["components"]) {
		for name := range asTree(components) {
			key := strings.ToLower(name)
			assert.Empty(t, where[key], "%s/%s has the name of another", section, name)
			where[key] = section + "/" + name
		}
	}
}

// A program that was written with a client generated from the document asks for a
// session, and executes it.
func TestAClientIsGeneratedFromTheDocument(t *testing.T) {
	dir := t.TempDir()
	code, err := codegen.Generate(loadDocument(t), codegen.Configuration{
		PackageName: "main", Generate: codegen.GenerateOptions{Client: true, Models: true},
	})
	require.NoError(t, err)
	client := filepath.Join(dir, "client.go")
	require.NoError(t, os.WriteFile(client, []byte(code), 0o600))

	socket, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	url := "http://" + socket.Addr().String()
	files, err := blob.Open(blob.Options{Dir: t.TempDir(), Space: 1 << 20})
	require.NoError(t, err)
	broker := realBroker(t, t.TempDir(), func(o *site.Options) { o.Uploads = files })
	w := newWorld(t, func(o *Options) {
		o.Broker, o.Authenticator, o.BaseURL, o.Limits.Poll = BrokerOf(broker), staff{}, url, time.Millisecond
	})
	listener := Serve(socket, w.server, nil)
	t.Cleanup(func() { assert.NoError(t, listener.Shutdown(context.Background())) })

	// The client is compiled as if it stood beside the program, so that nothing is
	// written into the source tree.
	program, err := filepath.Abs("testdata/generated")
	require.NoError(t, err)
	overlay, err := json.Marshal(map[string]any{"Replace": map[string]string{filepath.Join(program, "client.go"): client}})
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "overlay.json"), overlay, 0o600))
	run := exec.CommandContext(t.Context(), "go", "run", "-trimpath", "-overlay", filepath.Join(dir, "overlay.json"), "./testdata/generated", url)
	run.Env = slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "GOFLAGS=") })
	said, err := run.CombinedOutput()
	require.NoError(t, err, string(said))
	assert.Equal(t, "COMPLETED\n", string(said))
}
