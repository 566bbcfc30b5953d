package hollowcast_test

import (
	"log"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestAWarningOfTheAgentIsLogged(t *testing.T) {
	file, err := os.Create(filepath.Join(t.TempDir(), "log"))
	equal(t, err, nil)
	defer func() { _ = file.Close() }()
	defer log.SetOutput(log.Writer())
	log.SetOutput(file)
	newPuppet(t).say("warning login%20refused\n", "")
	until(t, "the warning", func() bool {
		logged, _ := os.ReadFile(file.Name())
		return strings.Contains(string(logged), "WARN hollowcast: login refused")
	})
}
