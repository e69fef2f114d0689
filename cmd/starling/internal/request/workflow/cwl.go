package workflow

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"go.yaml.in/yaml/v3"
)

// read reads a document in YAML or JSON.
func read(path string) (document any, err error) {
	body, err := readFile(path)
	if err != nil {
		return nil, err
	}
	if err := yaml.Unmarshal(body, &document); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return document, nil
}

// readFile reads a document, which may come through a pipe.
func readFile(path string) ([]byte, error) {
	file, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("there is no file %s", path)
	}
	if err != nil {
		return nil, err
	}
	defer file.Close()
	body, err := io.ReadAll(io.LimitReader(file, mostRead+1))
	if len(body) > mostRead {
		return nil, fmt.Errorf("%s has more than %d MiB: that is no document of a workflow", path, mostRead>>20)
	}
	return body, err
}

// cwl adds a CWL document, with all that it names. What it calls the secondary files of others is
// added to patterns.
func (f files) cwl(path string, patterns map[string]bool) error {
	fresh, err := f.add(path)
	if !fresh || err != nil {
		return err
	}
	document, err := read(path)
	if err != nil {
		return err
	}
	findPatterns(document, patterns)
	dir := filepath.Dir(path)
	return each(document, func(in map[string]any, member, name string) error {
		at := here(name, dir)
		if at == "" {
			return nil
		}
		var err error
		switch member {
		case "run", "$import", "$mixin":
			err = f.cwl(at, patterns)
		case "$include", "location", "path":
			_, err = f.add(at)
		}
		if absent(err) {
			return fmt.Errorf("%s names %s, which isn't there", path, name)
		}
		return err
	})
}

// each visits all members of a document that are texts.
func each(value any, visit func(in map[string]any, member, text string) error) error {
	switch value := value.(type) {
	case []any:
		for _, one := range value {
			if err := each(one, visit); err != nil {
				return err
			}
		}
	case map[string]any:
		for member, one := range value {
			err := each(one, visit)
			if text, ok := one.(string); ok {
				err = visit(value, member, text)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}
