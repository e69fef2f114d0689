package house

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Promise 31: a goroutine that nobody recovers for would end the process for one job's fault. Only the functions called Run…
// start some, for a service's loops, which must not die unseen.
func TestTheWorkForJobsStartsNoGoroutineWhosePanicEndsTheProcess(t *testing.T) {
	set := token.NewFileSet()
	for folder, p := range packages(t) {
		if !within(folder, "node/broker") && !within(folder, "node/controller") {
			continue
		}
		for _, name := range p.GoFiles {
			file, err := parser.ParseFile(set, filepath.Join(root, folder, name), nil, parser.SkipObjectResolution)
			require.NoError(t, err)
			for _, declaration := range file.Decls {
				for _, node := range unguarded(declaration) {
					t.Errorf("%s: use worker.Group, site.NewWorker or site.Node.RelayEvents", set.Position(node.Pos()))
				}
			}
		}
	}
}

func unguarded(declaration ast.Decl) (found []ast.Node) {
	forbidden := []string{"errgroup.Group", "errgroup.WithContext", "worker.New", "svc.Hub.Readers"}
	function, isFunction := declaration.(*ast.FuncDecl)
	if !isFunction || !strings.HasPrefix(function.Name.Name, "Run") {
		forbidden = append(forbidden, "sync.WaitGroup")
	}
	for node := range ast.Preorder(declaration) {
		switch node := node.(type) {
		case *ast.GoStmt:
			found = append(found, node)
		case *ast.SelectorExpr:
			if slices.Contains(forbidden, types.ExprString(node)) {
				found = append(found, node)
			}
		}
	}
	return found
}
