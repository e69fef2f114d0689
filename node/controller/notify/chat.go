package notify

import (
	"net/url"
	"strings"
)

// isWorkflow reports whether a URL triggers a workflow of Microsoft Teams, whose hosts vary. One
// answers 202 to anything, and posts only the cards among the attachments.
func isWorkflow(address string) bool {
	return strings.Contains(address, "/triggers/manual/paths/invoke")
}

type object = map[string]any

// card is an attachment with one line of text. A TextRun, unlike a TextBlock, isn't read as Markdown.
func card(line string) object {
	return object{
		"contentType": "application/vnd.microsoft.card.adaptive",
		"content": object{
			"type": "AdaptiveCard", "version": "1.2",
			"body": []object{{"type": "RichTextBlock", "inlines": []object{{"type": "TextRun", "text": line}}}},
		},
	}
}

// endpoint is where a webhook takes Slack's format. Discord does so below the URL that it shows its users.
func endpoint(address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return address
	}
	host := "." + strings.ToLower(u.Hostname())
	_, idAndToken, _ := strings.Cut(strings.TrimSuffix(u.Path, "/"), "/webhooks/")
	if (strings.HasSuffix(host, ".discord.com") || strings.HasSuffix(host, ".discordapp.com")) && strings.Count(idAndToken, "/") == 1 {
		return u.JoinPath("slack").String()
	}
	return address
}
