// Package squid holds no code, only the test of a site whose one way to the internet is Debian's squid. It needs root.
package squid
