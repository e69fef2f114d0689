//go:build long

package kubernetes

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	networking "k8s.io/api/networking/v1"
	"sigs.k8s.io/yaml"

	"starling/node/config"
)

// helm lints the chart and returns what it makes of some values, with the Helm of deploy/package/tools,
// whose modules are nobody else's burden. They take minutes to compile, so these tests have the tag long.
func helm(t *testing.T, values string) []byte {
	t.Helper()
	chart, err := filepath.Abs("chart")
	require.NoError(t, err)
	file := filepath.Join(t.TempDir(), "values.yaml")
	require.NoError(t, os.WriteFile(file, []byte(values), 0o600))
	command := exec.CommandContext(t.Context(), "go", "-C", "../package/tools", "run", "./chart", chart, "starling", file)
	var said bytes.Buffer
	command.Stderr = &said
	out, err := command.Output()
	require.NoError(t, err, "%s", &said)
	return out
}

// rendered are the documents that the chart makes, none of which has a misspelt property.
func rendered(t *testing.T, values string) (list []manifest) {
	t.Helper()
	for _, text := range bytes.Split(helm(t, values), []byte("\n---\n")) {
		var m manifest
		require.NoError(t, yaml.Unmarshal(text, &m))
		if m.Kind == "" {
			continue
		}
		m.text = text
		list = append(list, m)
		if into, known := kindOf(m.Kind); known {
			assert.NoError(t, yaml.UnmarshalStrict(text, into), "%s %s", m.Kind, m.Metadata.Name)
		}
	}
	return list
}

// plain is a document without what Helm and kustomize add to it, each in its own way.
func plain(t *testing.T, m manifest) map[string]any {
	t.Helper()
	var document map[string]any
	require.NoError(t, yaml.Unmarshal(m.text, &document))
	strip := func(of map[string]any) {
		metadata, _ := of["metadata"].(map[string]any)
		for _, key := range []string{"labels", "annotations", "namespace", "name"} {
			delete(metadata, key)
		}
	}
	strip(document)
	if spec, is := document["spec"].(map[string]any); is && m.Kind == "StatefulSet" {
		pod := spec["template"].(map[string]any)
		strip(pod)
		container := pod["spec"].(map[string]any)["containers"].([]any)[0].(map[string]any)
		delete(container, "imagePullPolicy")
		volumes := pod["spec"].(map[string]any)["volumes"].([]any)
		for _, volume := range volumes {
			if configuration, is := volume.(map[string]any)["configMap"].(map[string]any); is {
				delete(configuration, "name") // kustomize adds a digest
			}
		}
		byName := map[string]any{}
		for _, volume := range volumes {
			byName[volume.(map[string]any)["name"].(string)] = volume
		}
		pod["spec"].(map[string]any)["volumes"] = byName
		for _, claim := range spec["volumeClaimTemplates"].([]any) {
			strip(claim.(map[string]any))
		}
	}
	if m.Kind == "Service" && document["spec"].(map[string]any)["type"] == "ClusterIP" {
		delete(document["spec"].(map[string]any), "type")
	}
	if m.Kind == "ClusterRoleBinding" {
		delete(document["roleRef"].(map[string]any), "name")
	}
	delete(document, "data") // of the ConfigMap: compared as a configuration
	return document
}

// The chart and the manifests are two ways to the same node.
func TestTheChartMakesWhatTheManifestsAre(t *testing.T) {
	made := map[string]manifest{}
	for _, m := range rendered(t, "") {
		made[m.Kind+strings.TrimPrefix(m.Metadata.Name, "starling-starling")] = m
	}
	compared := 0
	for _, m := range built(t) {
		if m.Kind == "Namespace" {
			continue
		}
		name := m.Kind + m.Metadata.Name
		if m.Kind == "ConfigMap" {
			name = "ConfigMapstarling-site"
		}
		name = strings.ReplaceAll(name, "starling-machines", "-machines")
		require.Contains(t, made, name)
		assert.Equal(t, plain(t, m), plain(t, made[name]), name)
		compared++
	}
	assert.Len(t, made, compared)

	var values struct{ Data map[string]string }
	require.NoError(t, yaml.Unmarshal(made["ConfigMapstarling-site"].text, &values))
	path := filepath.Join(t.TempDir(), "site.yaml")
	require.NoError(t, os.WriteFile(path, []byte(values.Data["site.yaml"]), 0o600))
	of := func(path string) config.Config {
		c, err := config.Load(config.Sources{File: path, Host: "elsewhere", Serve: true})
		require.NoError(t, err)
		return c
	}
	assert.Equal(t, of("site.yaml"), of(path))
}

func TestTheChartHasWhatASiteMayWant(t *testing.T) {
	kinds := map[string][]byte{}
	for _, m := range rendered(t, `
ingress: {enabled: true, host: b.example.org}
monitoring: {enabled: true}
networkPolicy: {cilium: true}
sessions: {enabled: false}
secrets: {extra: starling-more, tls: "", federation: ""}
site: {executors: [], tls: {proxied: true, certificate: null, key: null}, proxies: [10.0.0.1], federation: null}`) {
		kinds[m.Kind] = m.text
	}
	for _, gone := range []string{"certificate:", "gossip"} {
		assert.NotContains(t, string(kinds["ConfigMap"]), gone)
	}
	var ingress networking.Ingress
	require.NoError(t, yaml.UnmarshalStrict(kinds["Ingress"], &ingress))
	assert.Equal(t, "b.example.org", ingress.Spec.Rules[0].Host)
	assert.Equal(t, "starling-clients", ingress.Spec.Rules[0].HTTP.Paths[0].Backend.Service.Name)
	assert.Contains(t, string(kinds["CiliumNetworkPolicy"]), "kube-apiserver")
	assert.Contains(t, kinds, "ServiceMonitor")
	assert.NotContains(t, kinds, "PersistentVolumeClaim", "its executors are elsewhere")
	assert.NotContains(t, kinds, "Role")
	set := string(kinds["StatefulSet"])
	assert.Contains(t, set, "secretName: starling-more")
	assert.Contains(t, set, "scheme: HTTP}")
	assert.NotContains(t, set, "starling-tls")
}

// What Argo CD applies is this chart, with values that it has.
func TestTheExampleForArgoCDNamesTheChart(t *testing.T) {
	var application struct {
		Spec struct {
			Source struct {
				Path string
				Helm struct{ ValuesObject map[string]any }
			}
		}
	}
	text, err := os.ReadFile("argocd.yaml")
	require.NoError(t, err)
	require.NoError(t, yaml.Unmarshal(text, &application))
	assert.FileExists(t, filepath.Join("../..", application.Spec.Source.Path, "Chart.yaml"))
	values, err := yaml.Marshal(application.Spec.Source.Helm.ValuesObject)
	require.NoError(t, err)
	assert.Contains(t, string(helm(t, string(values))), "registry.example.org/starling:v0.2.0")
}

func TestTheChartMakesAClaimForASharedDirectory(t *testing.T) {
	made := map[string][]byte{}
	for _, m := range rendered(t, "site: {shared: {directory: /srv/shared}}") {
		made[m.Kind+" "+m.Metadata.Name] = m.text
	}
	assert.Contains(t, string(made["PersistentVolumeClaim starling-shared"]), "ReadWriteMany")
	for _, line := range []string{"{name: shared, mountPath: /srv/shared}", "{claimName: starling-shared}"} {
		assert.Contains(t, string(made["StatefulSet starling"]), line)
	}
	var values struct{ Data map[string]string }
	require.NoError(t, yaml.Unmarshal(made["ConfigMap starling-site"], &values))
	path := filepath.Join(t.TempDir(), "site.yaml")
	require.NoError(t, os.WriteFile(path, []byte(values.Data["site.yaml"]), 0o600))
	c, err := config.Load(config.Sources{File: path, Host: "elsewhere", Serve: true})
	require.NoError(t, err)
	assert.Equal(t, []config.DataClaim{{Claim: "starling-shared", Directory: c.Shared.Directory}}, c.Executor.Kubernetes.DataClaims)
}
