package strongroom

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"
)

func TestTheFirstReportDoesNotWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		// A closed client refuses each call without the network, for which synctest cannot wait.
		c := &Client{timeout: time.Minute}
		c.life, c.end = context.WithCancel(t.Context())
		c.token = newKeeper[token](c.life, slog.New(slog.DiscardHandler), "token", nil)
		c.end()
		r := newReporter(c, "web", t.Name())
		defer r.close()
		go r.run(t.Context())
		r.hold(report{Path: "secret/data/app", Version: 1})
		if synctest.Wait(); !r.refused {
			t.Error("the reporter has made no call")
		}
	})
}

func TestADigestEscapesOnlyWhatJSONRequires(t *testing.T) {
	want := sha256.Sum256([]byte("\"<\u2028é" + `\"\n"`))
	if got := digest("<\u2028é\"\n"); got != hex.EncodeToString(want[:]) {
		t.Errorf("got %s", got)
	}
}
