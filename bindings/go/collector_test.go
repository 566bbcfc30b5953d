package hollowcast

import (
	"strings"
	"testing"
)

func TestTheLimitOfMappingsIsNamedBeforeItIsReached(t *testing.T) {
	var limited collector
	limited.mapped.files.Store(69)
	if err := limited.admit(80); err != nil {
		t.Fatal(err)
	}
	limited.mapped.files.Store(70)
	err := limited.admit(80)
	if err == nil || !strings.Contains(err.Error(), "80 mappings") || !strings.Contains(err.Error(), "vm.max_map_count") {
		t.Fatal(err)
	}
}
