package program

import (
	"encoding/pem"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/node/data/catalogue/s3/s3test"
)

func TestPromise14CpIntoABucketNamesWhatItCannotHold(t *testing.T) {
	t.Parallel()
	service, dir := s3test.New(t), t.TempDir()
	n := newNode(t, filepath.Join(dir, "data"))
	for name, content := range map[string]string{
		"secret": s3test.SecretKey,
		"ca.pem": string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: service.Certificate().Raw})),
		"data.yaml": prices + fmt.Sprintf("\nstores: [{name: archive, removable: true, s3: {endpoint: %q, bucket: %q, accessKey: %q, secretFile: %q, ca: %q}}]\n",
			service.URL, s3test.Bucket, s3test.AccessKey, filepath.Join(dir, "secret"), filepath.Join(dir, "ca.pem")),
	} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600))
	}
	n.Start()
	alice := n.person("alice", "")

	said := alice.types(dir, "mkdir -p t/empty t/d && head -c 3000000 /dev/urandom > t/d/large && echo x > t/d-small && ln -s d t/link && starling cp -r t archive:")
	assert.Equal(t, 1, said.status)
	assert.Contains(t, said.err, "t/link: it is a link")
	assert.Equal(t, "d/\nd-small\nempty/", alice.does("starling ls archive:t"))
	alice.does("cd " + dir + " && rm t/link && starling cp -r archive:t back && diff -r t back")
	alice.isRefused("starling rm archive:t", "is a directory")
	assert.Empty(t, alice.does("starling rm -r archive:t && starling ls archive:"))
}
