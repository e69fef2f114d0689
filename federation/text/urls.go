package text

import (
	"strings"
	"unicode"
)

// People type URLs with spaces and quotes in them, so only quotes say where a URL ends. In doubt the URL is taken
// to go on, since its query may be a credential.
var (
	query = Pattern(`^\?[^\s"<>]+`)
	// queryAfterSpace must begin with NAME=, or with a placeholder such as (hidden): a shell's ?.fits is no query.
	queryAfterSpace = Pattern(`^\?(?:[\w.%~-]+=|\(\w+\))[^\s"<>]*`)
	// moreParameters are the rest of a query that has a space or a quote in a value.
	moreParameters = Pattern(`^(?:[^\n?]*?&[\w.%~-]+=[^\s"<>]*)*`)
	withoutQuery   = Pattern(`^(?:[^\s/?#]*@)?[^\s"'<>)]*`)
	closingQuote   = Pattern(`'(?:[;|&)][^'?]*)?$`)
	// quotedWithQuery is a URL with a query from its opening quote, up to a quote that ends a word.
	quotedWithQuery = Pattern(`^('[^'\n?]*\?[^'\n]*'|"[^"\n?]*\?(?:[^"\\\n]|\\.)*")(?:$|&&|[\s;|),\]<>])`)
	furtherURL      = Pattern(`\s[\w+]+://`)
	// A URL goes on after a quote that is inside $( ), or that + follows.
	openCommand   = Pattern(`\$\([^)]*$`)
	concatenation = Pattern(`^ *\+`)
)

const afterScheme = "://"

// ReplaceURLs replaces every URL in a text, such as a message or a script. It takes linear time.
func ReplaceURLs(said string, replace func(url string) string) string {
	var out strings.Builder
	for {
		head, rest, found := strings.Cut(said, afterScheme)
		if !found {
			return out.String() + said
		}
		before := trimScheme(head)
		url := quotedURL(said, len(before))
		if url == "" {
			url = said[len(before) : len(head)+len(afterScheme)+lengthOfURL(rest)]
			if quote := closingQuote().FindStringIndex(url); quote != nil && strings.HasSuffix(before, "'") {
				url = url[:quote[0]]
			}
		}
		out.WriteString(before + replace(url))
		said = said[len(before)+len(url):]
	}
}

// quotedURL returns the URL at an offset if it has a query, and is alone in quotes that aren't escaped; else "".
func quotedURL(text string, start int) string {
	if start == 0 || strings.HasSuffix(text[:start-1], `\`) {
		return ""
	}
	found := quotedWithQuery().FindStringSubmatch(text[start-1:])
	if found == nil || furtherURL().MatchString(found[1]) {
		return ""
	}
	if openCommand().MatchString(found[1]) || concatenation().MatchString(text[start-1+len(found[1]):]) {
		return ""
	}
	return found[1][1 : len(found[1])-1]
}

func trimScheme(head string) string {
	return strings.TrimRightFunc(head, func(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) || r == '+' })
}

// lengthOfURL measures how much of the text after a :// belongs to its URL.
func lengthOfURL(rest string) int {
	own, _, another := strings.Cut(rest, afterScheme)
	if another {
		own = trimScheme(own)
	}
	if at := strings.IndexAny(own, "?\n"); at >= 0 {
		pattern := query()
		if strings.ContainsFunc(own[:at], unicode.IsSpace) {
			pattern = queryAfterSpace()
		}
		if end := at + len(pattern.FindString(rest[at:])); end > at {
			return end + len(moreParameters().FindString(rest[end:]))
		}
	}
	return len(withoutQuery().FindString(own))
}

// WithoutURLs replaces every URL in a text by "(URL)".
func WithoutURLs(said string) string {
	return ReplaceURLs(said, func(string) string { return "(URL)" })
}
