package hollowcast

import (
	"strings"
	"testing"
)

func TestAnErrorIsRecognisedByItsCode(t *testing.T) {
	for line, isAdvised := range map[string]bool{
		"error invalid other%20words no-state-directory":   true,
		"error invalid no%20default%20state%20directory -": false,
	} {
		if err := advised(strings.Fields(line)); strings.Contains(err.Error(), "StateDirectory") != isAdvised {
			t.Errorf("%s gives %v", line, err)
		}
	}
}
