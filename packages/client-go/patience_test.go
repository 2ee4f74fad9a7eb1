package strongroom

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestSignsOfLifeExtendAWait(t *testing.T) {
	for signs, want := range map[int]time.Duration{0: 20 * time.Second, 2: 40 * time.Second, 100: time.Minute} {
		synctest.Test(t, func(t *testing.T) {
			start, left, waited := time.Now(), signs, make(chan time.Duration)
			isAlive := func(context.Context) bool { left--; return left >= 0 }
			defer whileAlive(silenceLimit, 0, longestWait, isAlive, func() { waited <- time.Since(start) })()
			if got := <-waited; got != want {
				t.Errorf("after %d signs: waited %v, want %v", signs, got, want)
			}
		})
	}
}
