package vospace

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/data/catalogue"
	"starling/node/data/catalogue/vospace/vospacetest"
)

const home = "vos://example.org~vospace/home/ada"

func token(secret string) catalogue.Tokens {
	return func(context.Context, string) (identity.Secret, error) { return identity.NewSecret(secret), nil }
}

func serve(t *testing.T) (*Catalogue, *vospacetest.Space) {
	space := vospacetest.New(t)
	space.Token = "ada's"
	space.Put("home/ada/obs/naïve 100%.fits", "cube")
	space.Put("home/ada/obs/empty", "")
	space.Put("home/ada/obs/ms/table.dat", "table")
	space.Put("home/ada/flat.fits", "flat")
	return New(Options{HTTP: space.Client(), Service: func(authority string) string {
		return map[string]string{space.Authority: space.URL + "/vospace"}[authority]
	}}), space
}

// read finds data and fetches their files.
func read(t *testing.T, c *Catalogue, d ivoa.DataResource) map[string]string {
	t.Helper()
	require.True(t, c.Knows(d))
	files, err := c.Find(t.Context(), d, token("ada's"))
	require.NoError(t, err)
	all := map[string]string{}
	for _, f := range files {
		req, err := http.NewRequest(http.MethodGet, f.Copies[0].Location, nil)
		require.NoError(t, err)
		req.Header.Set("Authorization", "Bearer ada's")
		resp, err := c.HTTP.Do(req)
		require.NoError(t, err)
		content, err := io.ReadAll(resp.Body)
		require.NoError(t, err)
		require.NoError(t, resp.Body.Close())
		assert.Len(t, content, int(f.Size), f.Name)
		assert.NotEmpty(t, f.Checksums, f.Name)
		all[f.Name] = string(content)
	}
	assert.Len(t, all, len(files))
	return all
}

func at(location string) ivoa.DataResource {
	return &ivoa.SimpleDataResource{Location: ivoa.ParseLocation(location)}
}

func TestFilesAndContainersAreReadInEveryWayThatAServiceMayHave(t *testing.T) {
	for _, way := range []string{"files", "synctrans", "nodes"} {
		c, space := serve(t)
		space.Download, space.Links = way, map[string]string{"home/ada/obs/flat": home + "/flat.fits"}
		assert.Equal(t, map[string]string{"flat.fits": "flat"}, read(t, c, at(home+"/flat.fits")), way)
		assert.Equal(t, map[string]string{"mine": "flat"}, read(t, c, at(home+"/flat.fits#name=mine")), way)
		assert.Equal(t, map[string]string{"empty": ""}, read(t, c, at(home+"/obs/empty")), way)
		assert.Equal(t, map[string]string{"obs/naïve 100%.fits": "cube", "obs/empty": "", "obs/ms/table.dat": "table", "obs/flat": "flat"}, read(t, c, at(home+"/obs/")), way)
		assert.Equal(t, map[string]string{"table.dat": "table"}, read(t, c, &ivoa.IvoaDataResource{Ivoa: &ivoa.Ivoa{Ivoid: home + "/obs/ms"}}), way)
	}
}

func TestPromise14AContainerIsListedToItsLastPage(t *testing.T) {
	c, space := serve(t)
	space.Page = 7
	for i := range 50 {
		space.Put(fmt.Sprint("home/ada/many/", i), "x")
	}
	assert.Len(t, read(t, c, at(home+"/many")), 50)
}

func TestWhatCantBeReadIsSaid(t *testing.T) {
	c, space := serve(t)
	space.Links = map[string]string{"home/ada/obs/ms/up": home + "/obs", "home/ada/web": "https://example.org/x"}
	for location, says := range map[string]string{
		home + "/none":                `has no node "/home/ada/none"`,
		home + "/obs":                 "lead in a circle",
		home + "/web":                 "leads out of its VOSpace",
		home + "/../eve":              "no node of a VOSpace",
		"vos://other.org~vospace/a/b": "doesn't know the VOSpace other.org~vospace",
	} {
		_, err := c.Find(t.Context(), at(location), token("ada's"))
		assert.ErrorContains(t, err, says)
	}
	_, err := c.Find(t.Context(), at(home+"/flat.fits"), token(""))
	assert.ErrorContains(t, err, "is not public, and this site gets no tokens")
	space.Download = "otherwise"
	_, err = c.Find(t.Context(), at(home+"/flat.fits"), token("ada's"))
	assert.ErrorContains(t, err, "neither at /files nor by a redirect")
}

func TestPromise14AnUnreadableContainerIsNotTakenForEmpty(t *testing.T) {
	for _, old := range []bool{false, true} {
		c, space := serve(t)
		space.MarksListed = old
		space.Mkdir("home/ada/obs/ms/ANTENNA")
		space.Put("home/ada/linked/table.dat", "table")
		space.Links = map[string]string{"home/ada/linked/ANTENNA": home + "/obs/ms/ANTENNA"}
		assert.Len(t, read(t, c, at(home+"/obs/ms")), 1)
		assert.Len(t, read(t, c, at(home+"/linked")), 1)

		space.Put("home/ada/obs/ms/ANTENNA/table.dat", "antennas")
		space.Unreadable = map[string]bool{"home/ada/obs/ms/ANTENNA": true}
		for _, location := range []string{"/obs", "/linked", "/obs/ms/ANTENNA"} {
			_, err := c.Find(t.Context(), at(home+location), token("ada's"))
			assert.ErrorContains(t, err, `refuses "/home/ada/obs/ms/ANTENNA"`, location)
			assert.ErrorContains(t, err, "no permission", location)
		}
	}
}

type outageAt struct {
	path string
	next http.RoundTripper
}

func (o outageAt) RoundTrip(r *http.Request) (*http.Response, error) {
	if strings.HasSuffix(r.URL.Path, o.path) {
		return &http.Response{StatusCode: http.StatusServiceUnavailable, Body: http.NoBody, Request: r}, nil
	}
	return o.next.RoundTrip(r)
}

func TestPromise14AContainerIsNotTakenForEmptyWhileItsParentCannotBeListed(t *testing.T) {
	c, space := serve(t)
	space.Put("home/ada/obs/ms/ANTENNA/table.dat", "antennas")
	space.Unreadable = map[string]bool{"home/ada/obs/ms/ANTENNA": true}
	client := space.Client()
	client.Transport = outageAt{"/obs/ms", client.Transport}
	_, err := c.Find(t.Context(), at(home+"/obs/ms/ANTENNA"), token("ada's"))
	require.Error(t, err)
	assert.NotContains(t, err.Error(), "has no file in")
}

func TestAServiceWithoutMarksHasEmptyContainers(t *testing.T) {
	c, space := serve(t)
	space.Unmarked = true
	space.Mkdir("home/ada/obs/ms/ANTENNA")
	assert.Len(t, read(t, c, at(home+"/obs/ms")), 1)
	_, err := c.Find(t.Context(), at(home+"/obs/ms/ANTENNA"), token("ada's"))
	assert.ErrorContains(t, err, "has no file in")
}
