package hollowcast_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"
)

func TestTheReadmeWorksOutsideTheRepository(t *testing.T) {
	readme, err := os.ReadFile("README.md")
	equal(t, err, nil)
	blocks := regexp.MustCompile("(?s)```[a-z]+\n(.*?)```").FindAllSubmatch(readme, -1)
	folder, tools := t.TempDir(), t.TempDir()
	equal(t, os.WriteFile(filepath.Join(folder, "main.go"), blocks[2][1], 0o600), nil)
	equal(t, os.Symlink(os.Getenv("HOLLOWCAST_PROGRAM"), filepath.Join(tools, "hollowcast")), nil)
	clone, _ := filepath.Abs("../..")

	script := exec.CommandContext(t.Context(), "sh", "-ec", "go mod init shop\n"+string(blocks[0][1])+string(blocks[1][1])+"go run .")
	script.Dir = folder
	script.Env = append(os.Environ(), "CLONE="+clone, "PATH="+tools+":"+os.Getenv("PATH"),
		"HOLLOWCAST_PROGRAM=", "HOLLOWCAST_STATE_DIR="+t.TempDir())
	output, _ := script.CombinedOutput()
	contains(t, string(output), "\nTeapot costs 19.5\nKettle is expensive\n")
}
