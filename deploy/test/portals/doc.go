// Package portals holds no code, only the tests of clients that real generators make from the node's OpenAPI document.
package portals
