package executortest

import (
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"maps"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/executor"
)

// containerCase is a container, and what it does under every runtime.
type containerCase struct {
	tag     string
	command []string
	members map[string]any // more of the executable
	volume  string         // a writable one; "": none
	input   string         // a read-only one
	shares  bool           // it has a directory that other jobs have, too

	prints  string
	result  string // a file that holds "kept"
	exit    int
	failure string // a part of the message; with it, an exit of 0 isn't compared
}

func script(text string) []string { return []string{"sh", "-c", text} }

// ReadCASASettings is a script that prints the files of settings in the order in which CASA reads them.
const ReadCASASettings = `IFS=:; for file in $CASARCFILES; do if test -e $file; then cat $file; fi; done`

func containerCases(images Images) map[string]containerCase {
	return map[string]containerCase{
		"the image's CMD":        {tag: "app", prints: "by the image\n"},
		"the image's ENTRYPOINT": {tag: "entry", command: []string{"'c' $B"}, prints: "a $A 'c' $B\n"},
		"the image's WORKDIR and ENV": {
			tag: "app", command: script("echo $LANG $OMP_NUM_THREADS $USER; mkdir -p out; echo kept >out/r"),
			volume: "/app/out", prints: "images 1 starling\n", result: "app/out/r",
		},
		"the image's HOME": {
			tag: "entry", members: map[string]any{"entrypoint": "sh"}, command: []string{"-c", "echo $HOME; pwd; ~/run.sh"},
			prints: "/app\n/tmp/build\nby the image\n",
		},
		"the user's settings": {
			tag: "app", command: script("pwd; echo $LANG $HOME $CASARCFILES $A; mkdir ~/a && echo kept >r; exit 7"),
			members: map[string]any{"workdir": "/results/deep", "environment": map[string]string{
				"LANG": "mine", "HOME": "/starling-home", "CASARCFILES": "rc", "A": "'a $HOME'",
			}},
			volume: "/results", prints: "/results/deep\nmine /starling-home rc 'a $HOME'\n", result: "results/deep/r", exit: 7,
		},
		"room in HOME and /var/tmp": {
			tag: "bare", prints: "/\n",
			command: script("pwd; for dir in ~ /var/tmp; do dd if=/dev/zero of=$dir/.large bs=1M count=65 || exit; done"),
		},
		"one name in each scratch directory": {
			tag: "bare", prints: "1\n2\n3\n",
			command: script("echo 1 >~/.x; echo 2 >/tmp/.x; echo 3 >/var/tmp/.x; cat ~/.x /tmp/.x /var/tmp/.x"),
		},
		"CASA's memory": {
			tag: "bare", command: script("echo mine >~/.casarc; " + ReadCASASettings),
			prints: "mine\nsystem.resources.memory: 716\n",
		},
		"an odd path": {
			tag: "bare", command: script("cd /12*; echo kept >r"), volume: `/12:30,a="b"`, result: `12:30,a="b"/r`,
		},
		"a volume in a scratch directory": {
			tag: "bare", command: script("echo kept >/var/tmp/out/r"), volume: "/var/tmp/out", result: "var/tmp/out/r",
		},
		"a read-only volume": {
			tag: "bare", command: script("cd /in; touch r || echo refused; echo kept >/out/r"),
			input: "/in", volume: "/out", prints: "refused\n", result: "out/r",
		},
		"a tag with a digest":   {tag: "bare@" + images.Digests["app"], prints: "by the image\n"},
		"a silent failure":      {tag: "bare", command: script("exit 255"), exit: 255, failure: "exit status 255"},
		"no command":            {tag: "bare", failure: "command"},
		"no such program":       {tag: "bare", command: []string{"nothing"}, exit: 127},
		"sharing: ENTRYPOINT":   {tag: "entry", shares: true, prints: "a $A b\n"},
		"sharing: no #!":        {tag: "app", shares: true, command: []string{"./plain.sh"}, prints: "plain\n"},
		"sharing: no such file": {tag: "bare", shares: true, command: []string{"nothing"}, exit: 127},
	}
}

// Containers checks promise 12 for a runtime of containers.
type Containers struct {
	Images
	// Open makes a backend that pulls the images, and is closed with the test.
	Open func(t *testing.T) executor.Backend
}

// Run runs the table.
func (c Containers) Run(t *testing.T) {
	for name, test := range containerCases(c.Images) {
		t.Run(name, func(t *testing.T) { t.Parallel(); test.check(t, c.perform(t, test, 1)) })
	}
	t.Run("odd variables", c.testOddVariables)
	t.Run("sharing: process ids", c.testProcessIDs)
	t.Run("sharing: stop", c.testStop)
}

// Executable is a container of the image with a tag.
func (i Images) Executable(tag string, members map[string]any, command ...string) jsontext.Value {
	image := map[string]any{"locations": []string{i.Repository + ":" + tag}}
	all := map[string]any{"kind": ivoa.KindDockerContainer, "image": image, "command": command}
	maps.Copy(all, members)
	value, _ := json.Marshal(all)
	return value
}

func (c Containers) perform(t *testing.T, test containerCase, serial uint32) despatch.Completion {
	d := Despatch("a", c.Executable(test.tag, test.members, test.command...))
	d.Serial = serial
	if test.volume != "" {
		d.Sequence[0].Run.Volumes = []despatch.Volume{{Path: test.volume, Mode: despatch.ReadWrite}}
	}
	if test.input != "" {
		run := d.Sequence[0].Run
		run.Volumes = append(run.Volumes, despatch.Volume{Path: test.input, Mode: despatch.ReadOnly})
	}
	backend := c.Open(t)
	if test.shares {
		backend = sharing{backend, t.TempDir()}
	}
	done, err := backend.Run(t.Context(), d, func(despatch.Update) {})
	require.NoError(t, err)
	return done
}

func (test containerCase) check(t *testing.T, done despatch.Completion) {
	assert.Empty(t, done.Warnings)
	if test.failure != "" {
		require.NotNil(t, done.Failure)
		assert.Contains(t, done.Failure.Message, test.failure)
		assert.False(t, done.Failure.Retry)
	}
	if test.failure == "" || test.exit != 0 {
		require.Equal(t, &test.exit, done.ExitCode, "%+v", done.Failure)
	}
	if test.prints != "" {
		assert.Equal(t, test.prints, content(t, done, "stdout"))
	}
	if test.result != "" {
		assert.Equal(t, "kept\n", content(t, done, test.result))
	}
}

func (c Containers) testOddVariables(t *testing.T) {
	t.Parallel()
	variables := map[string]string{
		"A": "1", "my.option": "2", "my-option": "3", "#4": "4", "a b": "5", "UID": "6", "TEXT": "two\nlines", "EMPTY": "",
	}
	test := containerCase{tag: "odd", command: []string{"env"}, members: map[string]any{"environment": variables}}
	found := "\n" + printed(t, c.perform(t, test, 1))
	assert.Contains(t, found, "\nof.image=1\n")
	for name, value := range variables {
		assert.Contains(t, found, "\n"+name+"="+value+"\n")
	}
}

// Programs name their scratch files by process id. Ids that differ by a few only do so by chance.
func (c Containers) testProcessIDs(t *testing.T) {
	t.Parallel()
	test := containerCase{tag: "bare", shares: true, command: script("echo $$; for i in $(seq 20); do sh -c 'echo $$'; done")}
	first := strings.Fields(printed(t, c.perform(t, test, 2)))
	require.Len(t, first, 21)
	for pid := range strings.FieldsSeq(printed(t, c.perform(t, test, 5))) {
		require.NotContains(t, first, pid)
	}
}

// Such a container has another init than those of Stops.
func (c Containers) testStop(t *testing.T) {
	t.Parallel()
	stopCases()["next line of solve"].check(t, OnBackend(
		func(t *testing.T) executor.Backend { return sharing{c.Open(t), t.TempDir()} },
		func(argv ...string) jsontext.Value { return c.Executable("bare", nil, argv...) },
	))
}

// sharing is a backend whose jobs have a directory of the machine at /shared.
type sharing struct {
	executor.Backend
	dir string
}

func (s sharing) Run(ctx context.Context, d *despatch.Despatch, report executor.Reporter) (despatch.Completion, error) {
	run := d.Sequence[0].Run
	run.Volumes = append(run.Volumes, despatch.Volume{Path: "/shared", Mode: despatch.ReadWrite, Live: &despatch.Live{Root: s.dir}})
	return s.Backend.Run(ctx, d, report)
}
