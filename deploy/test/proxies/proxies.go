// Package proxies runs real proxies in front of nodes, with the files of deploy/proxy. Only names, addresses and paths
// are changed in those.
package proxies

import (
	"errors"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"starling/deploy/test/launch"
)

const (
	nginx  = "/usr/sbin/nginx"
	apache = "/usr/sbin/apache2"
)

// need skips a test on a machine without a program.
func need(t *testing.T, program string) {
	if _, err := os.Stat(program); err != nil {
		t.Skipf("%s is not installed; make verify installs it", program)
	}
}

// Nginx returns Debian's nginx, with its own main file, and with site in conf.d. It isn't started. Public and node are the
// addresses that replace those of site.
func Nginx(t *testing.T, dir, site, public, node string) *launch.Process {
	need(t, nginx)
	site = regexp.MustCompile(`(?m)^ *listen \[::\].*\n`).ReplaceAllString(site, "")
	site = regexp.MustCompile(`listen \d+`).ReplaceAllString(site, "listen "+public)
	write(t, dir, "conf.d/starling.conf", strings.ReplaceAll(site, "127.0.0.1:7733", node))
	temporary := ""
	for _, kind := range []string{"client_body", "proxy", "fastcgi", "uwsgi", "scgi"} {
		temporary += " " + kind + "_temp_path " + filepath.Join(dir, kind) + ";"
	}
	main := strings.NewReplacer(
		"/run/nginx.pid", dir+"/pid", "/var/log/nginx/error.log", "stderr", "/var/log/nginx/access.log", "off",
		"/etc/nginx/conf.d/", dir+"/conf.d/", "/etc/nginx/sites-enabled/", dir+"/sites-enabled/", "\nhttp {", "\nhttp {"+temporary,
	).Replace(read(t, "/etc/nginx/nginx.conf"))
	return &launch.Process{
		Program: nginx, Arguments: []string{"-e", "stderr", "-c", write(t, dir, "nginx.conf", main), "-g", "daemon off;"}, Log: dir + "/log",
	}
}

// Apache returns Debian's Apache, with the modules that it has by default and those that site asks for. It isn't started.
func Apache(t *testing.T, dir, site, public, node string) *launch.Process {
	need(t, apache)
	_, port, err := net.SplitHostPort(public)
	require.NoError(t, err)
	main := "ServerName localhost\nListen " + public + "\nDefaultRuntimeDir " + dir + "\nPidFile " + dir + "/pid\nErrorLog " + dir + "/log\nUser nobody\nGroup nogroup\n"
	asked := regexp.MustCompile(`a2enmod (.*)`).FindStringSubmatch(site)[1]
	for module := range strings.FieldsSeq("mpm_event authz_core env filter deflate reqtimeout " + asked) {
		main += "LoadModule " + module + "_module /usr/lib/apache2/modules/mod_" + module + ".so\n"
	}
	main += "RequestReadTimeout header=20-40,minrate=500 body=10,minrate=500\nAddOutputFilterByType DEFLATE text/html text/plain\n"
	main += strings.NewReplacer("*:443", "*:"+port, "127.0.0.1:7733", node).Replace(site)
	return &launch.Process{Program: apache, Arguments: []string{"-f", write(t, dir, "apache.conf", main), "-DFOREGROUND"}, Log: dir + "/log"}
}

func read(t *testing.T, path string) string {
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	return string(text)
}

func write(t *testing.T, dir, name, text string) (path string) {
	path = filepath.Join(dir, name)
	require.NoError(t, errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o644)))
	return path
}
