package docker

import (
	"bytes"
	"encoding/base64"
	"encoding/json/v2"
	"fmt"
	"os"
	"path"
	"strings"

	"github.com/distribution/reference"
	"github.com/moby/moby/api/pkg/authconfig"
	registrytypes "github.com/moby/moby/api/types/registry"
)

// logins are what a file has for registries that is as `docker login` writes it. The engine
// keeps none itself: whoever has it pull an image sends them along.
type logins struct {
	Auths map[string]registrytypes.AuthConfig `json:"auths"`
}

// readLogins reads the file; "" is none.
func readLogins(file string) (logins, error) {
	var l logins
	if file == "" {
		return l, nil
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return l, err
	}
	if err := json.Unmarshal(bytes.TrimPrefix(text, []byte("\ufeff")), &l); err != nil {
		return l, fmt.Errorf("%s isn't in the format that `docker login` writes: %w", file, err)
	}
	for name, login := range l.Auths {
		if login == (registrytypes.AuthConfig{}) {
			return l, fmt.Errorf("%s has no password for %s, because it uses a credential store (credsStore); log in with a configuration that doesn't use one: docker --config DIRECTORY login %s", file, name, name)
		}
	}
	return l, nil
}

// of is what a pull of an image is sent along, in the engine's encoding; "" where there is
// nothing for its registry. Podman has logins for a part of a registry, too.
func (l logins) of(image reference.Named) (string, error) {
	for at := image.Name(); at != "."; at = path.Dir(at) {
		for name, login := range l.Auths {
			if registryOf(name) != at {
				continue
			}
			if login.Auth != "" {
				pair, err := base64.StdEncoding.DecodeString(login.Auth)
				user, password, both := strings.Cut(strings.TrimRight(string(pair), "\x00"), ":")
				if err != nil || !both {
					return "", fmt.Errorf("the login for %s isn't a base64-encoded user name and password", name)
				}
				login.Username, login.Password, login.Auth = user, password, ""
			}
			login.ServerAddress = name
			return authconfig.Encode(login)
		}
	}
	return "", nil
}

// registryOf is a registry as names of images have it. Files have URLs, too.
func registryOf(name string) string {
	if _, rest, is := strings.Cut(name, "://"); is {
		name, _, _ = strings.Cut(rest, "/")
	}
	name = strings.TrimSuffix(name, "/")
	if name == "index.docker.io" || name == "registry-1.docker.io" {
		return "docker.io"
	}
	return name
}
