package house

import (
	"errors"
	"go/ast"
	"go/build"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// typeChecker checks our packages from source. It leaves out all others, which would take a minute, so some
// expressions have no type.
type typeChecker struct {
	t       *testing.T
	source  map[string]*build.Package
	checked map[string]*types.Package
	set     *token.FileSet
	files   []*ast.File
	info    types.Info
}

func (c *typeChecker) Import(path string) (*types.Package, error) {
	folder, ours := strings.CutPrefix(path, "starling/")
	if !ours {
		return nil, errors.ErrUnsupported
	}
	if c.checked[path] == nil {
		var files []*ast.File
		for _, name := range c.source[folder].GoFiles {
			file, err := parser.ParseFile(c.set, filepath.Join(root, folder, name), nil, parser.SkipObjectResolution)
			require.NoError(c.t, err)
			files = append(files, file)
		}
		c.checked[path], _ = (&types.Config{Importer: c, Error: func(error) {}}).Check(path, c.set, files, &c.info)
		if within(folder, "node") {
			c.files = append(c.files, files...)
		}
	}
	return c.checked[path], nil
}

// The engine finds a phase that has changed without an event only if a test reaches that line.
func TestOnlyTheLifeCycleAssignsThePhaseOfASession(t *testing.T) {
	c := &typeChecker{
		t: t, source: packages(t), checked: map[string]*types.Package{}, set: token.NewFileSet(),
		info: types.Info{Uses: map[*ast.Ident]types.Object{}},
	}
	_, err := c.Import("starling/node")
	require.NoError(t, err)
	phase, _, _ := types.LookupFieldOrMethod(c.checked["starling/node/store"].Scope().Lookup("Session").Type(), true, nil, "Phase")

	assigning := map[string]bool{}
	for _, file := range c.files {
		for node := range ast.Preorder(file) {
			assignment, is := node.(*ast.AssignStmt)
			if !is {
				continue
			}
			for _, target := range assignment.Lhs {
				field, is := target.(*ast.SelectorExpr)
				if is && field.Sel.Name == "Phase" && (c.info.Uses[field.Sel] == phase || c.info.Uses[field.Sel] == nil) {
					assigning[c.set.Position(field.Pos()).Filename] = true
				}
			}
		}
	}
	assert.Equal(t, map[string]bool{filepath.Join(root, "node/store/phase.go"): true}, assigning, "use store.Fire")
}
