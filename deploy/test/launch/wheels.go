package launch

import (
	"archive/zip"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
)

// WriteWheel puts a Python package into a directory. Its one module has the variable version, and it needs some others.
func WriteWheel(dir, name, version string, needs ...string) error {
	file, err := os.Create(filepath.Join(dir, fmt.Sprintf("%s-%s-py3-none-any.whl", name, version)))
	if err != nil {
		return err
	}
	metadata := fmt.Sprintf("Metadata-Version: 2.1\nName: %s\nVersion: %s\n", name, version)
	for _, other := range needs {
		metadata += "Requires-Dist: " + other + "\n"
	}
	wheel, info := zip.NewWriter(file), name+"-"+version+".dist-info/"
	for path, text := range map[string]string{
		name + ".py":      fmt.Sprintf("version = %q\n", version),
		info + "METADATA": metadata,
		info + "WHEEL":    "Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n",
		info + "RECORD":   "",
	} {
		w, failed := wheel.Create(path)
		if failed == nil {
			_, failed = io.WriteString(w, text)
		}
		err = errors.Join(err, failed)
	}
	return errors.Join(err, wheel.Close(), file.Close())
}
