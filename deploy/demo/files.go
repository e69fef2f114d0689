package main

import (
	"bytes"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"starling/node/data/catalogue/ruciotest"
)

// fileServer serves a directory over HTTP on loopback, and the catalogue of a data lake.
type fileServer struct {
	*http.Server
	url string
}

func serveFiles(dir string) (*fileServer, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	url := "http://" + listener.Addr().String()
	all := http.NewServeMux()
	all.Handle("/", http.FileServer(http.Dir(dir)))
	lake := dataLake(url, dir)
	for _, path := range []string{"/replicas/", "/dids/", "/storage/"} {
		all.Handle(path, lake)
	}
	server := &fileServer{Server: &http.Server{Handler: all, ReadHeaderTimeout: 10 * time.Second}, url: url}
	go func() { _ = server.Serve(listener) }()
	return server, nil
}

// dataLake is a Rucio with two files: Hubble's table, and a cube of 100 GB that is zero everywhere.
func dataLake(url, dir string) *ruciotest.Server {
	lake := ruciotest.New()
	for _, name := range []string{"UKSRC_RAL", "JPSRC_STORM"} {
		lake.Add(ruciotest.Element{Name: name, URL: ruciotest.URL(url, name)})
	}
	table := filepath.Join(dir, "hubble1929.csv")
	lake.Put(
		ruciotest.File{ID: ruciotest.ID{Scope: "sky", Name: "cube.fits"}, Bytes: 100e9, Copies: map[string]string{"UKSRC_RAL": ""}},
		ruciotest.File{ID: ruciotest.ID{Scope: "sky", Name: "hubble1929.csv"}, Bytes: 681, Copies: map[string]string{"JPSRC_STORM": ""}, Open: func() io.ReadSeeker {
			content, _ := os.ReadFile(table) // without it the file is too short, and refused
			return bytes.NewReader(content)
		}},
	)
	return lake
}

// writeWithData copies a document in which DATA stands for the address of the data.
func writeWithData(from, to, url string) error {
	text, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	return os.WriteFile(to, []byte(strings.ReplaceAll(string(text), "DATA", url)), 0o600)
}
