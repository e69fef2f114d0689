package page

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"
)

func TestAFileThatIsChosenAgainIsUploadedAgain(t *testing.T) {
	tab := open(t, sites.Nodes[0].URL+"/#run")
	tab.See(t, until(`document.querySelector("form textarea")`))
	file := filepath.Join(t.TempDir(), "fit.py")
	for _, content := range []string{"print(1)", "print(1250)"} {
		require.NoError(t, os.WriteFile(file, []byte(content), 0o600))
		tab.See(t, chromedp.SetUploadFiles(chromedp.CSS("input[type=file]"), []string{file}),
			until(fmt.Sprintf(`document.querySelector(".same").textContent.includes("%x")`, sha256.Sum256([]byte(content)))))
	}
}
