package kube

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/transport"
)

// Access is where an API server is, and how to log in to it.
type Access struct {
	Config    rest.Config
	Namespace string // of the objects that belong to one
}

// serviceAccount is where a pod finds its credentials.
const serviceAccount = "/var/run/secrets/kubernetes.io/serviceaccount"

// ErrNotInCluster says that this program doesn't run in a pod.
var ErrNotInCluster = errors.New("this program isn't running in a cluster")

// InCluster is the access that pods have to the server of their own cluster.
func InCluster() (Access, error) {
	return fromPod(serviceAccount, os.Getenv("KUBERNETES_SERVICE_HOST"), os.Getenv("KUBERNETES_SERVICE_PORT"))
}

func fromPod(dir, host, port string) (Access, error) {
	if host == "" || port == "" {
		return Access{}, ErrNotInCluster
	}
	config := rest.Config{
		Host:            "https://" + net.JoinHostPort(host, port),
		BearerTokenFile: filepath.Join(dir, "token"),
		TLSClientConfig: rest.TLSClientConfig{CAFile: filepath.Join(dir, "ca.crt")},
	}
	if _, err := os.ReadFile(config.BearerTokenFile); err != nil {
		return Access{}, fmt.Errorf("%w; its pod needs automountServiceAccountToken: true", err)
	}
	namespace, err := os.ReadFile(filepath.Join(dir, "namespace"))
	return Access{Config: config, Namespace: strings.TrimSpace(string(namespace))}, err
}

// FromFile is the access that the current context of a kubeconfig file gives.
func FromFile(path string) (Access, error) {
	a, err := fromFile(path)
	if err != nil {
		return Access{}, fmt.Errorf("%s: %w", path, err)
	}
	return a, nil
}

func fromFile(path string) (Access, error) {
	file, err := (&clientcmd.ClientConfigLoadingRules{ExplicitPath: path}).Load()
	if err != nil {
		return Access{}, err
	}
	if file.CurrentContext == "" {
		return Access{}, errors.New("no context is chosen; choose one with kubectl config use-context NAME")
	}
	if c := file.Contexts[file.CurrentContext]; c != nil && file.Clusters[c.Cluster] == nil {
		// client-go would advise setting KUBERNETES_MASTER, which isn't read here.
		return Access{}, fmt.Errorf("there is no cluster %q", c.Cluster)
	}
	current := clientcmd.NewNonInteractiveClientConfig(*file, file.CurrentContext, &clientcmd.ConfigOverrides{}, nil)
	config, err := current.ClientConfig()
	if err != nil {
		return Access{}, err
	}
	if config.ExecProvider != nil {
		config.ExecProvider.StdinUnavailable = true // nobody is there to answer a prompt
	}
	namespace, _, err := current.Namespace()
	return Access{Config: *config, Namespace: namespace}, err
}

// transport makes a transport that logs in, and the function that closes its idle connections.
func (a Access) transport() (_ http.RoundTripper, closeIdle func(), err error) {
	config := a.Config
	config.UserAgent = "starling"
	if config.Proxy == nil { // with one, client-go doesn't share the transport that is changed below
		config.Proxy = http.ProxyFromEnvironment
	}
	closeIdle = func() {}
	config.Wrap(func(next http.RoundTripper) http.RoundTripper {
		if t, ok := next.(*http.Transport); ok {
			t.ResponseHeaderTimeout, closeIdle = time.Minute, t.CloseIdleConnections
		}
		return next
	})
	if config.BearerTokenFile != "" { // read it again after a 401, and not only once a minute
		config.Wrap(transport.ResettableTokenSourceWrapTransport(transport.NewCachedFileTokenSource(config.BearerTokenFile)))
		config.BearerToken, config.BearerTokenFile = "", ""
	}
	t, err := rest.TransportFor(&config)
	return t, closeIdle, err
}
