// Package checksum is how a transfer is verified. A source announces a Content, a Hasher computes that of the bytes as
// they pass, and Content.Verify compares the two.
package checksum
