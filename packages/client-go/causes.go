package strongroom

import (
	"errors"
	"slices"
)

// causes are the reasons for which background work has failed since its last success. Each is logged once.
type causes []cause

type cause struct {
	code             Code
	subcode, message string
}

// A message that differs each time must not fill the memory.
const maxCauses = 16

// isNew notes the cause of an error. The messages of an outage name nodes, so they do not count.
func (known *causes) isNew(err error) bool {
	c := cause{message: err.Error()}
	if e, ok := errors.AsType[*Error](err); ok {
		if c.code, c.subcode = e.Code, e.Subcode; e.Retryable() {
			c.message = ""
		}
	}
	if slices.Contains(*known, c) {
		return false
	}
	*known = append((*known)[max(0, len(*known)+1-maxCauses):], c)
	return true
}
