package crate

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/api/despatch"
	"starling/api/ivoa"
)

func TestPromise20RequirementsArePinnedToWhatWasInstalled(t *testing.T) {
	sum := strings.Repeat("0", 64)
	for _, c := range []struct {
		line, want string
		origin     despatch.Origin
	}{
		{"a", "a", despatch.Origin{SHA256: sum}},
		{"a @ git+https://h/a.git", "a @ git+https://h/a.git@c0ffee", despatch.Origin{URL: "git+https://h/a.git", Commit: "c0ffee"}},
		{"-e git+ssh://(hidden)@h/a@v1#egg=a", "-e git+ssh://(hidden)@h/a@c0ffee#egg=a", despatch.Origin{URL: "git+ssh://(hidden)@h/a", Revision: "v1", Commit: "c0ffee"}},
		{"https://h/a.zip#subdirectory=b ; os_name", "https://h/a.zip#sha256=" + sum + "&subdirectory=b ; os_name", despatch.Origin{URL: "https://h/a.zip", SHA256: sum}},
	} {
		p := &ivoa.Process{Requirements: c.line + "\n"}
		had := Program{Packages: []string{"a==1"}, Origins: map[string]despatch.Origin{"a==1": c.origin}}
		for range 2 { // the rerun's crate has the same request
			assert.Len(t, pinPackages(p, had), 1, c.line)
			assert.Equal(t, c.want+"\na==1\n", p.Requirements)
		}
	}
	two := &ivoa.Process{Requirements: "git+https://h/a@v1#subdirectory=a\ngit+https://h/a@main#subdirectory=b\n"}
	pinPackages(two, Program{Packages: []string{"a==1", "b==1"}, Origins: map[string]despatch.Origin{
		"a==1": {URL: "git+https://h/a", Revision: "v1", Commit: "aaa"}, "b==1": {URL: "git+https://h/a", Revision: "main", Commit: "bbb"},
	}})
	assert.Equal(t, "git+https://h/a@aaa#subdirectory=a\ngit+https://h/a@bbb#subdirectory=b\na==1\nb==1\n", two.Requirements)
	indirect := Program{Packages: []string{"b==1"}, Origins: map[string]despatch.Origin{"b==1": {URL: "git+https://h/a", Commit: "c0ffee"}}}
	assert.Contains(t, pinPackages(&ivoa.Process{Requirements: "git+https://h/another\n"}, indirect)[1], "the code of b==1")
}
