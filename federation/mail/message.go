package mail

import (
	"bytes"
	"fmt"
	"mime"
	"mime/quotedprintable"
	"net/mail"
	"strings"
	"time"

	"starling/federation/text"
)

// Message is a plain-text mail to one recipient.
type Message struct {
	// ID is the left part of its Message-ID. Mail programs show mails with the same one once.
	ID      string
	To      string
	Subject string
	Body    string
	Date    time.Time
}

const (
	maxAddress = 254 // bytes, by RFC 5321
	// maxSubject keeps the header, which encoding may triple, below the 998 bytes that a line may have.
	maxSubject = 200
)

// IsAddress reports whether text is one address in ASCII, without a name, quotes or comments.
func IsAddress(text string) bool {
	parsed, err := mail.ParseAddress(text)
	return err == nil && parsed.Address == text && len(text) <= maxAddress && !strings.ContainsFunc(text, func(r rune) bool { return r <= ' ' || r > '~' })
}

// encode writes the message. No part of it can end its header's line.
func (m Message) encode(from *mail.Address) []byte {
	// Mail programs would decode what looks like an encoded word.
	subject := strings.ReplaceAll(text.Line(m.Subject, maxSubject), "=?", "= ?")
	var b bytes.Buffer
	for _, header := range [][2]string{
		{"From", from.String()},
		{"To", "<" + m.To + ">"},
		{"Subject", mime.QEncoding.Encode("utf-8", subject)},
		{"Date", m.Date.Format(time.RFC1123Z)},
		{"Message-ID", "<" + text.Line(m.ID, maxAddress) + "@" + domain(from.Address) + ">"},
		{"Auto-Submitted", "auto-generated"}, // no out-of-office replies (RFC 3834)
		{"MIME-Version", "1.0"},
		{"Content-Type", "text/plain; charset=utf-8"},
		{"Content-Transfer-Encoding", "quoted-printable"},
	} {
		fmt.Fprintf(&b, "%s: %s\r\n", header[0], header[1])
	}
	b.WriteString("\r\n")
	body := quotedprintable.NewWriter(&b)
	_, _ = body.Write([]byte(m.Body)) // a buffer takes everything
	_ = body.Close()
	return b.Bytes()
}

func domain(address string) string { return address[strings.LastIndex(address, "@")+1:] }
