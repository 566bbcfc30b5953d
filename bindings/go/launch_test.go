package hollowcast_test

import (
	"os"
	"path/filepath"
	"testing"

	"hollowcast"
	"hollowcast/producer"
)

func TestAProgramThatCannotRunSaysWhy(t *testing.T) {
	folder := t.TempDir()
	t.Setenv("PATH", folder)
	for _, program := range []struct {
		name, content string
		mode          os.FileMode
		reason        string
	}{
		{"loader", "#!/no/such/loader\n", 0o700, "dynamic loader or interpreter is missing"},
		{"foreign", "\x7fELF of another machine", 0o700, "another architecture"},
		{"forbidden", "#!/bin/sh\n", 0o600, "chmod +x"},
		{"library", "#!/bin/sh\nexit 127\n", 0o700, "static build"},
	} {
		path := filepath.Join(folder, program.name)
		equal(t, os.WriteFile(path, []byte(program.content), program.mode), nil)
		for _, name := range []string{path, program.name} {
			_, reading := hollowcast.Open(t.Context(), folder, hollowcast.Agent(name))
			_, writing := producer.Publish(t.Context(), folder, producer.Program(name), producer.All([]movie{}), producer.Key[movie]("id"))
			for _, err := range []error{reading, writing} {
				contains(t, err, path+" exists but cannot run")
				contains(t, err, program.reason)
			}
		}
	}
	_, err := hollowcast.Open(t.Context(), folder, hollowcast.Agent("absent"))
	contains(t, err, "install hollowcast")
}
