package hollowcast_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestTheReadmeWorksOutsideTheRepository(t *testing.T) {
	contains(t, runReadme(t, codeIn(t, "README.md", "go")[0]), "\nTeapot costs 19.5\nKettle is expensive\n")
}

func TestTheReadmeEndsWithAMistypedPath(t *testing.T) {
	mistype := strings.NewReplacer("data/items", "data/itmes", "30*time.Second", "time.Second")
	contains(t, runReadme(t, mistype.Replace(codeIn(t, "README.md", "go")[0])), "deadline exceeded")
}

func TestTheProducerInTheReference(t *testing.T) {
	blocks := codeIn(t, "../../docs/reference/go.md", "go")
	at := slices.IndexFunc(blocks, func(block string) bool { return strings.Contains(block, "producer.Publish(") })
	contains(t, runReadme(t, blocks[at]), "\nversion 1\nversion 2\nrefused by minimum count\n")
}

// codeIn returns the blocks of a page that are in a language.
func codeIn(t *testing.T, page, language string) (blocks []string) {
	text, err := os.ReadFile(page)
	equal(t, err, nil)
	for _, block := range regexp.MustCompile("(?s)```"+language+"\n(.*?)```").FindAllSubmatch(text, -1) {
		blocks = append(blocks, string(block[1]))
	}
	return blocks
}

// runReadme installs and publishes as the README says, and returns the output of that and of a program.
func runReadme(t *testing.T, program string) string {
	blocks := codeIn(t, "README.md", "sh")
	folder, tools := t.TempDir(), t.TempDir()
	equal(t, os.WriteFile(filepath.Join(folder, "main.go"), []byte(program), 0o600), nil)
	equal(t, os.Symlink(os.Getenv("HOLLOWCAST_PROGRAM"), filepath.Join(tools, "hollowcast")), nil)
	clone, _ := filepath.Abs("../..")

	script := exec.CommandContext(t.Context(), "sh", "-ec", "go mod init shop\n"+blocks[0]+blocks[1]+"go run .")
	script.Dir = folder
	script.Env = append(os.Environ(), "CLONE="+clone, "PATH="+tools+":"+os.Getenv("PATH"),
		"HOLLOWCAST_PROGRAM=", "HOLLOWCAST_STATE_DIR="+t.TempDir())
	output, _ := script.CombinedOutput()
	return string(output)
}
