package upload

import (
	"bufio"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAFileThatNobodyHasReadFromIsMeant(t *testing.T) {
	path := filepath.Join(t.TempDir(), "list")
	require.NoError(t, os.WriteFile(path, []byte("one\ntwo\n"), 0o600))
	list, err := os.Open(path)
	require.NoError(t, err)
	defer list.Close()
	assert.Equal(t, list, IfMeant.Of(list, []string{"cat"}))

	_, err = list.Seek(4, 0) // as a shell leaves it that has read a line
	require.NoError(t, err)
	assert.Nil(t, IfMeant.Of(list, []string{"cat"}), "a loop keeps its list")
	assert.Equal(t, list, IfMeant.Of(list, []string{"python3", "-"}))
	assert.Equal(t, list, Always.Of(list, []string{"cat"}))
}

func TestAPipeIsReadWhereACommandSaysSo(t *testing.T) {
	read, write, err := os.Pipe()
	require.NoError(t, err)
	defer read.Close()
	defer write.Close()
	assert.Nil(t, IfMeant.Of(read, []string{"cat"}))
	assert.Equal(t, read, IfMeant.Of(read, []string{"cat", "/dev/stdin"}))
	assert.Equal(t, read, Always.Of(read, []string{"cat"}))
	assert.Nil(t, Always.Of(nil, []string{"cat"}))
	assert.NotNil(t, Always.Of(bufio.NewReader(strings.NewReader("x")), nil))
}
