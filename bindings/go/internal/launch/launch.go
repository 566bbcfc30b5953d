// Package launch explains why the program hollowcast does not start.
package launch

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"syscall"
)

// LoaderStatus is the exit status of a dynamic loader that misses a shared library.
const LoaderStatus = 127

// LoaderAdvice is the remedy for a missing loader or shared library.
const LoaderAdvice = "use the static build of hollowcast, or an image with glibc and libgcc"

// Explain adds the cause and the remedy to the error of a command that has not started.
func Explain(command *exec.Cmd, err error) error {
	path := command.Path
	// The search in the PATH skips files that are not executable.
	isSkipped := false
	if errors.Is(err, exec.ErrNotFound) {
		for _, folder := range filepath.SplitList(os.Getenv("PATH")) {
			if info, other := os.Stat(filepath.Join(folder, path)); other == nil && !info.IsDir() {
				path, isSkipped = filepath.Join(folder, path), true
				break
			}
		}
	}
	var cause string
	switch info, other := os.Stat(path); {
	case errors.Is(other, fs.ErrPermission):
		return fmt.Errorf("%w; give this user access to the folders above %s", err, path)
	case other != nil || info.IsDir() || command.Err != nil && !isSkipped:
		return fmt.Errorf("%w; install hollowcast, or set HOLLOWCAST_PROGRAM to its path", err)
	case isSkipped || errors.Is(err, fs.ErrPermission):
		cause = "this user has no permission to execute it; run chmod +x on it, and check that its file system is not mounted noexec"
	case errors.Is(err, fs.ErrNotExist):
		cause = "its dynamic loader or interpreter is missing, as in Alpine, scratch and distroless images; " + LoaderAdvice
	case errors.Is(err, syscall.ENOEXEC):
		cause = "it is damaged or built for another architecture; use the build for " + runtime.GOOS + "/" + runtime.GOARCH
	default:
		return fmt.Errorf("%s exists but cannot run: %w", path, err)
	}
	return fmt.Errorf("%s exists but cannot run: %s (%w)", path, cause, err)
}
