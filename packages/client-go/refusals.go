package strongroom

import (
	"crypto/sha256"
	"errors"
	"math/rand/v2"
	"time"
)

// The shortest pauses before a refused credential is sent again. Each lasts up to twice as long.
const (
	// Servers forget failed logins after 15 minutes.
	countedPause      = 16 * time.Minute
	endedPause        = 24 * time.Hour
	countedPauseMax   = 16 * 24 * time.Hour
	otherPause        = time.Second
	uncountedPauseMax = 150 * time.Second
	// For a login without a secret ID or a password. A mended role or certificate does not change its request.
	otherPauseMax = 15 * time.Second
)

// refusals keep a client from repeating a credential that the server has refused, which could lock out the other
// clients of its role or user. The gate of the token's keeper guards them.
type refusals struct {
	accepted, refused [sha256.Size]byte
	failure           *Error // Nil if no refusal is remembered.
	counted           bool   // The server may have counted it towards a lockout.
	pause             time.Duration
	until             time.Time
}

// attempt calls send, unless the same request was refused and its pause has not passed. It then returns that refusal.
func (r *refusals) attempt(path string, body Data, send func() error) error {
	digest := sha256.Sum256([]byte(path + "\n" + body.Reveal()))
	isKnown := r.failure != nil && digest == r.refused
	if isKnown && time.Now().Before(r.until) {
		return r.failure
	}
	err := send()
	if err == nil {
		*r = refusals{accepted: digest}
	}
	e, ok := errors.AsType[*Error](err)
	if !ok || !e.rejected || e.Retryable() {
		return err
	}
	if !isKnown {
		r.counted, r.pause = false, 0
	}
	hasSecretID := body.Field("secret_id") != ""
	mayCount := e.Subcode != "not_counted"
	switch {
	case !hasSecretID && body.Field("password") == "":
		r.pause = min(max(2*r.pause, otherPause), otherPauseMax)
	case mayCount && r.counted:
		r.pause = min(4*r.pause, countedPauseMax)
	case !mayCount || e.Code != "invalid_request": // A lockout or a missing namespace says nothing about the credential.
		r.counted, r.pause = false, min(max(2*r.pause, otherPause), uncountedPauseMax)
	case hasSecretID && digest == r.accepted:
		r.counted, r.pause = true, endedPause
	default:
		r.counted, r.pause = true, countedPause
	}
	r.refused, r.failure, r.until = digest, e, time.Now().Add(r.pause+rand.N(r.pause))
	return err
}
