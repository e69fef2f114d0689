package daemon

import (
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/node/config"
	"starling/node/data/shared"
	"starling/node/executor/kubernetes"
	"starling/node/executor/kubernetes/kubernetestest"
)

func TestAClusterIsReachedByItsConfiguration(t *testing.T) {
	cluster := kubernetestest.New(t, t.TempDir())
	dir := t.TempDir()
	file := func(name, text string) string {
		path := filepath.Join(dir, name)
		require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
		return path
	}
	c := config.Default(false)
	open := func() (*kubernetes.System, error) {
		o, _, err := openKubernetes(c, "", slog.New(slog.DiscardHandler))
		if err != nil {
			return nil, err
		}
		system := o.System.(*kubernetes.System)
		t.Cleanup(system.Close)
		return system, nil
	}
	_, err := open()
	assert.ErrorContains(t, err, "executor.kubernetes.claim")
	c.Executor.Kubernetes.Claim, c.Executor.Kubernetes.Directory = kubernetestest.Claim, dir
	_, err = open()
	assert.ErrorContains(t, err, "set executor.kubernetes.kubeconfig")
	c.Executor.Kubernetes.Kubeconfig = file("kubeconfig", `{current-context: x, contexts: [{name: x, context: {cluster: x, user: x}}],
clusters: [{name: x, cluster: {server: "`+cluster.Access().Config.Host+`"}}], users: [{name: x, user: {token: t}}]}`)
	c.Executor.Kubernetes.Namespace = kubernetestest.Namespace
	c.Executor.Kubernetes.Pod = file("pod.yaml", "hostNetwork: true\nsecurityContext: {runAsUser: 0}\n")
	_, err = open()
	assert.ErrorContains(t, err, "securityContext")
	c.Executor.Kubernetes.Pod = file("pod.yaml", "nodeSelector: {pool: batch}\ntolerations:\n  - {key: nvidia.com/gpu, operator: Exists}\n")
	system, err := open()
	require.NoError(t, err)
	assert.Equal(t, "batch", system.Pod.NodeSelector["pool"])
	jobs, err := system.List(t.Context())
	require.NoError(t, err)
	assert.Empty(t, jobs)
}

func TestPodsShareOnlyWhatIsOnAClaimAndOnlyAsTheExecutorsUser(t *testing.T) {
	c := config.Default(false)
	c.Shared.Directory = t.TempDir()
	assert.False(t, podsShare(c, 65532))
	claimed, other := t.TempDir(), t.TempDir()
	c.Stores = []config.Store{{Directory: claimed, Mount: true}, {Directory: other, Mount: true}}
	k := &c.Executor.Kubernetes
	k.DataClaims = []config.DataClaim{{Claim: "shared", Directory: c.Shared.Directory}, {Claim: "store", Directory: claimed}}
	assert.False(t, podsShare(c, 0))
	require.True(t, podsShare(c, 65532))

	k.Claim, k.Directory, k.Kubeconfig = kubernetestest.Claim, t.TempDir(), filepath.Join(t.TempDir(), "kubeconfig")
	require.NoError(t, os.WriteFile(k.Kubeconfig, []byte(`{current-context: x, contexts: [{name: x, context: {cluster: x, user: x}}],
clusters: [{name: x, cluster: {server: "`+kubernetestest.New(t, k.Directory).Access().Config.Host+`"}}], users: [{name: x, user: {token: t}}]}`), 0o600))
	area, log := filepath.Join(c.Shared.Directory, "jobs/x"), slog.New(slog.DiscardHandler)
	o, r, err := openKubernetes(c, area, log)
	require.NoError(t, err)
	t.Cleanup(o.System.(*kubernetes.System).Close)
	r.Shared = sharing(area)
	_, err = shared.Open(c.Shared.Directory)
	require.NoError(t, err)
	require.NoError(t, registerShared(&r, "kubernetes", c, log))
	assert.True(t, r.MountsByName)
	assert.Equal(t, []string{c.Shared.Directory, claimed}, r.Live)
	assert.Equal(t, []string{c.Shared.Directory}, r.InPlace)
}
