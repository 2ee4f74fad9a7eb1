package strongroom

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
)

// A Code is the stable name of an error's cause. Test for one with [errors.Is]. Codes without a constant work too, as
// in errors.Is(err, strongroom.Code("disk_full")).
type Code string

// The codes that programs commonly handle.
const (
	ErrNotFound         Code = "not_found"              // The secret does not exist, or is deleted.
	ErrPermissionDenied Code = "permission_denied"      // The token is invalid, or its policies refuse the call.
	ErrCheckAndSet      Code = "check_and_set_mismatch" // The secret has another version than the write expects.
	ErrUnavailable      Code = "unavailable"            // No node served the read in time.
	ErrSealed           Code = "sealed"                 // All nodes are sealed.
	ErrNotCommitted     Code = "not_committed"          // The write has not taken effect, and never will.
	ErrOutcomeUnknown   Code = "outcome_unknown"        // The write may have taken effect, or may still do so.
	ErrOptions          Code = "client_options"         // An option or an argument is invalid, or the client is closed.
	ErrResponse         Code = "unexpected_response"    // The response lacks what the method needs.
	ErrSettings         Code = "folder_settings"        // A folder has no secrets, or its keys cannot become settings.
)

// untrusted is the subcode for a node whose certificate cannot be verified.
const untrusted = "untrusted"

func (c Code) Error() string { return string(c) }

// An Error describes a failed call. If the context ended the call, the error also matches the context's error.
type Error struct {
	Code      Code   // The stable name of the cause.
	Subcode   string // Tells apart errors with one code, such as "invalid_token".
	Operation string // What the failed request does: "read", "list", "watch", "write", "patch" or "delete".
	Path      string // Its path as in a policy, such as "secret/data/app". That of a login if the call needed one, which has failed.
	Message   string // The cause in words.
	Address   string // The node of the last attempt.
	RequestID string // The request's ID in the audit trail, if a node responded.

	cause     error
	uncertain bool // The node may have executed the request.
	rejected  bool // The node has found fault with the request or its credential.
}

func (e *Error) Error() string {
	text := e.Message
	if e.Operation != "" {
		text = e.Operation + " " + e.Path + ": " + text
	}
	return fmt.Sprintf("strongroom: %s (%s)", oneLine(text), string(e.Code))
}

// about returns a copy of the error that names a request. Calls may share the error itself.
func (e Error) about(operation, path string) *Error {
	e.Operation, e.Path = operation, path
	return &e
}

var listHeading = regexp.MustCompile(`^\d+ errors? occurred:\s*\* `)

// oneLine joins the lines of a text, which may be a server's list under a heading such as "1 error occurred:".
func oneLine(text string) string {
	text = strings.ReplaceAll(listHeading.ReplaceAllString(text, ""), "\n\t* ", "; ")
	return strings.Join(strings.Fields(text), " ")
}

// Is reports whether the target is the error's [Code].
func (e *Error) Is(target error) bool { return target == e.Code }

func (e *Error) Unwrap() error { return e.cause }

// A recovery says what can help after an error. The server declares it for each code.
type recovery int

const (
	never     recovery = iota
	now                // Nothing was changed. Another node, or the same one a moment later, may succeed.
	elsewhere          // Nothing was changed. This node needs an operator, but another may succeed.
	uncertain          // A write may have taken effect. Any node may be asked again with the same idempotency key.
	later              // All nodes would answer the same now. A later try may succeed, and is safe.
	outside            // Another system has failed. A later try may succeed, but that system may have made a change.
)

// Retryable reports whether the same call may succeed later, and is safe to repeat.
func (e *Error) Retryable() bool {
	r := recoveryOf(e.Code)
	return r == now || r == elsewhere || r == later
}

// failsOver reports whether another node, or the same one a moment later, may succeed.
func (e *Error) failsOver() bool {
	r := recoveryOf(e.Code)
	return r == now || r == elsewhere || r == uncertain
}

// refusal returns the error that a node has sent.
func refusal(code, subcode, message, requestID string) *Error {
	inDoubt := recoveryOf(Code(code)) == uncertain
	return &Error{Code: Code(code), Subcode: subcode, Message: oneLine(message), RequestID: requestID, uncertain: inDoubt}
}

func invalid(format string, args ...any) *Error {
	return &Error{Code: ErrOptions, Message: fmt.Sprintf(format, args...)}
}

func unexpected(format string, args ...any) *Error {
	return &Error{Code: ErrResponse, Message: fmt.Sprintf(format, args...)}
}

func errClosed() *Error { return invalid("the client is closed") }

func isRetryable(err error) bool {
	e, ok := errors.AsType[*Error](err)
	return ok && e.Retryable()
}

// mayPass reports whether a later try can help a call that does no harm twice, such as a renewal.
func mayPass(err error) bool {
	e, ok := errors.AsType[*Error](err)
	return ok && recoveryOf(e.Code) != never
}

func isInvalidToken(err error) bool {
	e, ok := errors.AsType[*Error](err)
	return ok && e.Subcode == "invalid_token"
}
