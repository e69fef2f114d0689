package vospace

import (
	"encoding/xml"
	"strconv"
	"strings"
)

const (
	namespace = "http://www.ivoa.net/xml/VOSpace/v2.0"
	instance  = "http://www.w3.org/2001/XMLSchema-instance"
	version   = "2.1"

	push      = "pushToVoSpace"
	byHTTPS   = "ivo://ivoa.net/vospace/core#httpsput"
	byHTTP    = "ivo://ivoa.net/vospace/core#httpput"
	length    = "ivo://ivoa.net/vospace/core#length"
	md5       = "ivo://ivoa.net/vospace/core#MD5"
	readable  = "ivo://cadc.nrc.ca/vospace/core#readable"
	withToken = "ivo://ivoa.net/sso#token"
	container = "vos:ContainerNode"
)

// transfer is the document by which both sides negotiate. It is written with the prefix vos, since
// some services look for that, and read with any.
type transfer struct {
	XMLName   xml.Name   `xml:"vos:transfer"`
	Namespace string     `xml:"xmlns:vos,attr"`
	Version   string     `xml:"version,attr"`
	Target    string     `xml:"vos:target"`
	Direction string     `xml:"vos:direction"`
	Protocols []protocol `xml:"vos:protocol"`
	Params    []param    `xml:"vos:param"`
}

type protocol struct {
	URI      string  `xml:"uri,attr"`
	Security *method `xml:"vos:securityMethod"`
}

type method struct {
	URI string `xml:"uri,attr"`
}

type param struct {
	URI   string `xml:"uri,attr"`
	Value string `xml:",chardata"`
}

// asking is the document that asks where a file can be put.
func asking(target string, bytes int64, token bool) transfer {
	t := transfer{
		Namespace: namespace, Version: version, Target: target, Direction: push,
		Params: []param{{length, strconv.FormatInt(bytes, 10)}},
	}
	for _, uri := range []string{byHTTPS, byHTTP} {
		t.Protocols = append(t.Protocols, protocol{URI: uri}) // a URL that is a permission itself
		if token {
			t.Protocols = append(t.Protocols, protocol{uri, &method{withToken}})
		}
	}
	return t
}

// details is what the service answers.
type details struct {
	XMLName   xml.Name `xml:"transfer"`
	Protocols []struct {
		URI      string `xml:"uri,attr"`
		Endpoint string `xml:"endpoint"`
		Security *struct {
			URI string `xml:"uri,attr"`
			ID  string `xml:"standardID,attr"`
		} `xml:"securityMethod"`
	} `xml:"protocol"`
}

// endpoints are those to which a client can send, with a token or without.
func (d details) endpoints(token bool) (all []Endpoint) {
	for _, p := range d.Protocols {
		e := Endpoint{URL: strings.TrimSpace(p.Endpoint)}
		if e.URL == "" || p.URI != byHTTPS && p.URI != byHTTP {
			continue
		}
		if p.Security != nil && p.Security.URI+p.Security.ID != "" && !strings.HasSuffix(strings.ToLower(p.Security.URI+p.Security.ID), "#anon") {
			if e.Token = token && p.Security.URI+p.Security.ID == withToken; !e.Token {
				continue
			}
		}
		all = append(all, e)
	}
	return all
}

// node is a directory that is to be made.
type node struct {
	XMLName    xml.Name `xml:"vos:node"`
	Namespace  string   `xml:"xmlns:vos,attr"`
	Instance   string   `xml:"xmlns:xsi,attr"`
	URI        string   `xml:"uri,attr"`
	Type       string   `xml:"xsi:type,attr"`
	Properties struct{} `xml:"vos:properties"`
	Nodes      struct{} `xml:"vos:nodes"`
}

func directory(uri string) node {
	return node{Namespace: namespace, Instance: instance, URI: uri, Type: container}
}
