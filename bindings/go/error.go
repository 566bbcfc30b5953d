package hollowcast

import "errors"

// The kinds of errors, for [errors.Is].
var (
	// ErrNotFound means that the dataset, version or type does not exist.
	ErrNotFound = errors.New("not found")
	// ErrUnavailable means that the store or the agent does not answer. Try again later.
	ErrUnavailable = errors.New("unavailable")
	// ErrInvalid means that an option is wrong, or that the program refuses a version.
	ErrInvalid = errors.New("invalid")
	// ErrConflict means that a pin or a stopped rollout keeps the consumer at its version.
	ErrConflict = errors.New("conflict")
	// ErrCorrupt means that stored data is damaged.
	ErrCorrupt = errors.New("corrupt")
	// ErrClosed means that the consumer was closed.
	ErrClosed = errors.New("the consumer is closed")
)

var kinds = map[string]error{
	"not-found":   ErrNotFound,
	"conflict":    ErrConflict,
	"unavailable": ErrUnavailable,
	"invalid":     ErrInvalid,
	"corrupt":     ErrCorrupt,
}

// failure is an error whose text does not repeat its kind.
type failure struct {
	kind error
	text string
}

func (f *failure) Error() string { return f.text }
func (f *failure) Unwrap() error { return f.kind }

// MarshalText lets encoding/json write the error of a [Status].
func (f *failure) MarshalText() ([]byte, error) { return []byte(f.text), nil }
