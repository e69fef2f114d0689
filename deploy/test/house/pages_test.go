package house

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

var (
	links    = regexp.MustCompile(`\]\(([^)\s]+)\)`)
	headings = regexp.MustCompile(`(?m)^#+ (.+)$`)
	unspoken = regexp.MustCompile(`[^\pL\pN _-]`)
)

// Every link of a page leads to a file that is here, and to a heading of it.
func TestEveryLinkOfThePagesLeadsSomewhere(t *testing.T) {
	looked := 0
	require.NoError(t, filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && d.Name() == ".git":
			return fs.SkipDir
		case filepath.Ext(path) != ".md":
			return nil
		}
		for _, link := range links.FindAllStringSubmatch(read(t, path), -1) {
			to, heading, _ := strings.Cut(link[1], "#")
			if strings.Contains(to, "://") {
				continue
			}
			looked++
			target := path
			if to != "" {
				target = filepath.Join(filepath.Dir(path), to)
			}
			if _, err := os.Stat(target); !assert.NoError(t, err, "%s: %s", path, link[1]) || heading == "" {
				continue
			}
			assert.Contains(t, anchors(read(t, target)), heading, "%s: %s", path, link[1])
		}
		return nil
	}))
	assert.Greater(t, looked, 50)
}

// anchors are what the headings of a page are linked by, as GitHub and GitLab make them.
func anchors(page string) (list []string) {
	for _, heading := range headings.FindAllStringSubmatch(page, -1) {
		plain := unspoken.ReplaceAllString(strings.ToLower(heading[1]), "")
		list = append(list, strings.ReplaceAll(plain, " ", "-"))
	}
	return list
}

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	return string(text)
}

// pages reads all Markdown files, by their paths in the repository. files has the paths of all files and folders.
func pages(t *testing.T) (texts map[string]string, files []string) {
	texts = map[string]string{}
	require.NoError(t, fs.WalkDir(os.DirFS(root), ".", func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() && slices.Contains([]string{".git", "bin", "dist", "build", "testdata"}, d.Name()) {
			return fs.SkipDir
		}
		if files = append(files, path); filepath.Ext(path) == ".md" {
			texts[path] = read(t, filepath.Join(root, path))
		}
		return nil
	}))
	return texts, files
}

func linkedFrom(page, text string) (targets []string) {
	for _, link := range links.FindAllStringSubmatch(text, -1) {
		to, _, _ := strings.Cut(link[1], "#")
		targets = append(targets, filepath.Join(filepath.Dir(page), to))
	}
	return targets
}

func TestEveryPageIsInTheContentsOrTheArchitecture(t *testing.T) {
	texts, _ := pages(t)
	listed := []string{
		"README.md", "api/python/README.md", // of the package
		"docs/machines.md", // earlier releases print this address
	}
	for _, index := range []string{"README.md", "docs/README.md", "docs/configure.md", "docs/architecture.md"} {
		listed = append(listed, linkedFrom(index, texts[index])...)
	}
	for page := range texts {
		assert.True(t, slices.Contains(listed, page), "no index leads to %s", page)
	}
}

// A name counts as a path if it has a slash or is that of a Go file. It may be relative to any folder.
func TestThePagesForDevelopersNameOnlyCodeThatExists(t *testing.T) {
	texts, files := pages(t)
	paths := regexp.MustCompile("`([a-z]+(?:/[a-z]+)+(?:_test)?(?:\\.go)?|[a-z_]+\\.go)`")
	elsewhere := []string{"bin/logs", "pods/exec", "testing/synctest"}
	for page, text := range texts {
		if !strings.HasSuffix(page, "DESIGN.md") && page != "CONTRIBUTING.md" && page != "docs/architecture.md" {
			continue
		}
		for _, named := range paths.FindAllStringSubmatch(text, -1) {
			exists := slices.ContainsFunc(append(elsewhere, files...), func(file string) bool { return strings.HasSuffix("/"+file, "/"+named[1]) })
			assert.True(t, exists, "%s names %s", page, named[1])
		}
	}
}

func TestTheReadmeHasThePipelineThatIsTested(t *testing.T) {
	_, pipeline, found := strings.Cut(read(t, filepath.Join(root, "README.md")), "```\n")
	require.True(t, found)
	pipeline, _, _ = strings.Cut(pipeline, "```")
	tutorial := regexp.MustCompile(`(?m)^    (\$ )?`).ReplaceAllString(read(t, filepath.Join(root, "docs/use/imaging.md")), "")
	assert.Contains(t, tutorial, pipeline)
}

func TestProseIsWrapped(t *testing.T) {
	texts, _ := pages(t)
	for page, text := range texts {
		for i, line := range strings.Split(text, "\n") {
			assert.True(t, strings.HasPrefix(strings.TrimSpace(line), "|") || utf8.RuneCountInString(line) <= 160, "%s:%d", page, i+1)
		}
	}
}

// Messages, help texts, alerts and comments name pages too.
func TestEveryPageThatTheSourceNamesExists(t *testing.T) {
	texts, files := pages(t)
	named, looked := regexp.MustCompile(`(docs/[a-z0-9/-]+\.md)(?:#([a-z0-9-]+))?`), 0
	for _, file := range files {
		if !slices.Contains([]string{".go", ".py", ".js", ".yaml", ".sh", ".service"}, filepath.Ext(file)) {
			continue
		}
		for _, link := range named.FindAllStringSubmatch(read(t, filepath.Join(root, file)), -1) {
			looked++
			page, found := texts[link[1]]
			assert.True(t, found && (link[2] == "" || slices.Contains(anchors(page), link[2])), "%s names %s", file, link[0])
		}
	}
	assert.Greater(t, looked, 50)
}
