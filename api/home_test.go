package api

import (
	"archive/tar"
	"context"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/audit"
	"starling/node/config"
	"starling/node/filestore"
	nodesite "starling/node/site"
)

// homesAt has homes at a node, of 100 bytes, and files of 50.
func homesAt(t testing.TB, name identity.NodeName) *filestore.Service {
	node := nodesite.New(nodesite.Options{
		Name: name, URL: "https://" + string(name) + ".example", Home: t.TempDir(), UserFileLimits: config.UserFiles{Largest: 50, PerUser: 100},
	}, 0)
	svc, err := filestore.New(node, audit.New(node))
	require.NoError(t, err)
	return svc
}

// homeWith is homesAt node kth, where a developer has some files.
func homeWith(t testing.TB, files ...string) *filestore.Service {
	svc := homesAt(t, "kth")
	home, err := svc.Open(identity.Caller{User: "dev"}, ivoa.Stored{Node: "kth", Store: ivoa.StoreHome}, filestore.ToWrite)
	require.NoError(t, err)
	for _, name := range files {
		_, err := home.Write(context.Background(), name, strings.NewReader("text"), 4)
		require.NoError(t, err)
	}
	return svc
}

// homeNodes are two nodes with homes. What is asked of jodrell about kth, it passes on.
func homeNodes(t *testing.T) (jodrell, kth *world) {
	s := newSites(t)
	s.owner[identity.NodeName("kth").Tag()] = "kth"
	with := func(name identity.NodeName) *world {
		return s.node(name, func(o *Options) { o.Stores = homesAt(t, name) })
	}
	return with("jodrell"), with("kth")
}

func (w *world) put(path, body string) *http.Response {
	return w.do(call{method: http.MethodPut, path: path, body: body})
}

func TestAHomeIsReachedByWayOfAnyNode(t *testing.T) {
	jodrell, kth := homeNodes(t)
	for name, at := range map[string]*world{"here": kth, "by way of another node": jodrell} {
		t.Run(name, func(t *testing.T) {
			resp := at.put("/home/run%207/a.html?node=kth", "<script>")
			require.Equal(t, http.StatusOK, resp.StatusCode)
			written := object(t, resp)
			assert.Equal(t, "starling://kth/home/run%207/a.html", written["location"])
			assert.Equal(t, at.server.BaseURL+"/home/run%207/a.html?node=kth", written["url"])

			resp = at.get("/home/run%207/a.html?node=kth")
			assert.Equal(t, "<script>", plainText(t, resp))
			assert.Equal(t, "application/octet-stream", resp.Header.Get("Content-Type"), "no page of this node's")
			assert.Equal(t, "nosniff", resp.Header.Get("X-Content-Type-Options"))
			assert.Contains(t, resp.Header.Get("Content-Security-Policy"), "sandbox")
			assert.Contains(t, resp.Header.Get("Content-Disposition"), `attachment; filename="a.html"`)

			resp = at.do(call{path: "/home/run%207/a.html?node=kth", header: map[string]string{"Range": "bytes=1-3", "If-Range": resp.Header.Get("ETag")}})
			assert.Equal(t, http.StatusPartialContent, resp.StatusCode)
			assert.Equal(t, "scr", plainText(t, resp))
			resp = at.do(call{method: http.MethodHead, path: "/home/run%207/a.html?node=kth"})
			assert.Equal(t, "8", resp.Header.Get("Content-Length"))

			assert.Equal(t, at.server.BaseURL+"/home/?node=kth", at.get("/home?node=kth").Header.Get("Location"))
			archive := tar.NewReader(at.get("/home/?node=kth&archive=true").Body)
			var names []string
			for h, err := archive.Next(); err != io.EOF; h, err = archive.Next() {
				require.NoError(t, err)
				names = append(names, h.Name)
			}
			assert.Equal(t, []string{"run 7/", "run 7/a.html"}, names)

			bob := at.do(call{path: "/home/run%207/a.html?node=kth", header: map[string]string{"Authorization": "Bearer bob"}})
			wantProblem(t, bob, http.StatusNotFound)
			resp = at.do(call{method: http.MethodDelete, path: "/home/run%207/?node=kth"})
			assert.Equal(t, http.StatusNoContent, resp.StatusCode)
			wantProblem(t, at.get("/home/run%207/a.html?node=kth"), http.StatusNotFound)
		})
	}
	jodrell.put("/home/a", "x")
	wantProblem(t, kth.get("/home/a"), http.StatusNotFound)
	assert.Contains(t, wantProblem(t, jodrell.get("/home/a?node=elsewhere"), http.StatusNotFound)["detail"], "no node of this federation")
}

func TestFilesInHomesHaveNamesOfAnyBytes(t *testing.T) {
	jodrell, _ := homeNodes(t)
	for _, name := range []string{"a b", "50%.csv", "a?b#c&d", "ä\xff\n\x01", "\"'\\", "+", "%2F", "🐦"} {
		resp := jodrell.put("/home/d/"+url.PathEscape(name)+"?node=kth", name)
		require.Equal(t, http.StatusOK, resp.StatusCode, "%q: %s", name, plainText(t, resp))
	}
	found := 0
	for next := "/home/d/?limit=3&node=kth"; next != ""; {
		var page homeList
		require.NoError(t, json.Unmarshal([]byte(plainText(t, jodrell.get(next))), &page))
		for _, f := range page.Files {
			at, _ := f.Location.Stored()
			err := f.Location.Err()
			require.NoError(t, err)
			assert.Equal(t, at.Name(), plainText(t, jodrell.get(strings.TrimPrefix(f.URL, jodrell.server.BaseURL))))
			found++
		}
		next = page.Next
	}
	assert.Equal(t, 8, found)
	for _, bad := range []string{"/home/a//b", "/home/a/../b", "/home/%2e%2e/b", "/home/a%00", "/home/" + strings.Repeat("a", 256)} {
		for _, node := range []string{"", "?node=kth"} {
			wantProblem(t, jodrell.put(bad+node, "x"), http.StatusBadRequest)
		}
	}
}

func TestAHomeSaysWhyItTakesNoMore(t *testing.T) {
	jodrell, _ := homeNodes(t)
	for _, node := range []string{"", "?node=kth"} {
		full := strings.Repeat("x", 50)
		assert.Contains(t, wantProblem(t, jodrell.put("/home/a"+node, full+"x"), http.StatusRequestEntityTooLarge)["detail"], "userFiles.largest")
		for _, name := range []string{"a", "a", "b", "b"} { // one that is replaced makes room
			require.Equal(t, http.StatusOK, jodrell.put("/home/"+name+node, full[:49]).StatusCode, name)
		}
		assert.Contains(t, wantProblem(t, jodrell.put("/home/c"+node, full), http.StatusRequestEntityTooLarge)["detail"], "userFiles.perUser")
		require.Equal(t, http.StatusNoContent, jodrell.do(call{method: http.MethodDelete, path: "/home/b" + node}).StatusCode)
		require.Equal(t, http.StatusOK, jodrell.put("/home/c"+node, full).StatusCode, "so does one that is removed")
		part := jodrell.do(call{method: http.MethodPut, path: "/home/a" + node, body: "x", header: map[string]string{"Content-Range": "bytes 1-1/2"}})
		assert.Contains(t, wantProblem(t, part, http.StatusBadRequest)["detail"], "whole")
		assert.Contains(t, wantProblem(t, jodrell.put("/home/a/b"+node, "x"), http.StatusConflict)["detail"], "no directory")
	}
}

// A client that goes in the middle of a file leaves what was there.
func TestAFileThatBreaksOffLeavesWhatWasThere(t *testing.T) {
	jodrell, kth := homeNodes(t)
	socket, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	listener := Serve(socket, jodrell.server, nil)
	t.Cleanup(func() { assert.NoError(t, listener.Shutdown(context.Background())) })
	for _, length := range []string{"Content-Length: 40", "Transfer-Encoding: chunked"} {
		for _, at := range []*world{jodrell, kth} {
			query := "?node=" + string(at.server.Node)
			require.Equal(t, http.StatusOK, jodrell.put("/home/a"+query, "before").StatusCode)
			client, err := net.Dial("tcp", socket.Addr().String())
			require.NoError(t, err)
			_, err = io.WriteString(client, "PUT /home/a"+query+" HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer alice\r\n"+length+"\r\n\r\n5\r\nhalf\n\r\n")
			require.NoError(t, err)
			require.NoError(t, client.(*net.TCPConn).CloseWrite())
			answer, _ := io.ReadAll(client)
			assert.NotContains(t, string(answer), " 200 ")
			require.NoError(t, client.Close())
			assert.Equal(t, "before", plainText(t, at.get("/home/a")), "%s at %s", length, at.server.Node)
		}
	}
}

func TestContentThatIsPutToADirectoryIsRefused(t *testing.T) {
	jodrell, kth := homeNodes(t)
	for _, at := range []*world{kth, jodrell} {
		wantProblem(t, at.put("/home/d/?node=kth", "content"), http.StatusBadRequest)
		assert.Equal(t, http.StatusOK, at.put("/home/d/?node=kth", "").StatusCode)
	}
}

func TestSeveralRangesKeepTheirBoundaryThroughAnotherNode(t *testing.T) {
	jodrell, kth := homeNodes(t)
	kth.put("/home/f", "0123456789")
	resp := jodrell.do(call{path: "/home/f?node=kth", header: map[string]string{"Range": "bytes=0-1,4-5"}})
	assert.Contains(t, resp.Header.Get("Content-Type"), "multipart/byteranges; boundary=")
}

func TestLongPathsAreMeasuredAndSearched(t *testing.T) {
	_, kth := homeNodes(t)
	dir := strings.Repeat(strings.Repeat("n", 200)+"/", 3)
	kth.put("/home/"+dir+"f", "text")
	assert.Equal(t, []any{"f"}, object(t, kth.get("/stores/home/matches?path="+dir))["paths"])
	assert.EqualValues(t, 4, object(t, kth.get("/stores/home/size?path="+dir+"f"))["bytes"])
}
