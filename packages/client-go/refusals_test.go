package strongroom

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestARefusedCredentialIsSentAgainOnlyAfterItsPause(t *testing.T) {
	const day = 24 * time.Hour
	wrong := &Error{Code: "invalid_request", rejected: true}
	uncounted := &Error{Code: "invalid_request", Subcode: "not_counted", rejected: true}
	locked := &Error{Code: ErrPermissionDenied, rejected: true}
	type step struct {
		answer error
		pause  time.Duration
	}
	for name, c := range map[string]struct {
		field string
		steps []step
	}{
		"ended secret ID":  {"secret_id", []step{{nil, 0}, {wrong, day}, {locked, 4 * day}, {wrong, 16 * day}, {wrong, 16 * day}}},
		"wrong secret ID":  {"secret_id", []step{{wrong, 16 * time.Minute}, {wrong, 64 * time.Minute}, {uncounted, 150 * time.Second}}},
		"changed password": {"password", []step{{nil, 0}, {wrong, 16 * time.Minute}, {nil, 0}, {wrong, 16 * time.Minute}}},
		"locked by others": {"secret_id", []step{{locked, time.Second}, {locked, 2 * time.Second}, {wrong, 16 * time.Minute}}},
		"not counted":      {"secret_id", []step{{nil, 0}, {uncounted, time.Second}, {uncounted, 2 * time.Second}}},
		"no namespace":     {"secret_id", []step{{nil, 0}, {&Error{Code: "namespace_not_found", rejected: true}, time.Second}, {nil, 0}}},
		"JWT":              {"jwt", []step{{wrong, time.Second}, {wrong, 2 * time.Second}}},
		"outage":           {"secret_id", []step{{&Error{Code: ErrSealed}, 0}, {&Error{Code: "internal"}, 0}, {nil, 0}}},
	} {
		synctest.Test(t, func(t *testing.T) {
			var r refusals
			isSent := func(value string, answer error) (sent bool) {
				body := dataOf([]byte(`{"` + c.field + `": "` + value + `"}`))
				if err := r.attempt("login", body, func() error { sent = true; return answer }); err != answer {
					t.Errorf("%s: got %v, want %v", name, err, answer)
				}
				return sent
			}
			for i, step := range c.steps {
				if !isSent("old", step.answer) {
					t.Errorf("%s: attempt %d was held back", name, i)
				}
				if time.Sleep(step.pause - 1); step.pause > 0 && isSent("old", step.answer) {
					t.Errorf("%s: attempt %d was repeated too early", name, i)
				}
				time.Sleep(step.pause + 1)
			}
			if !isSent("old", wrong) || !isSent("new", nil) {
				t.Errorf("%s: a new credential was held back", name)
			}
		})
	}
}
