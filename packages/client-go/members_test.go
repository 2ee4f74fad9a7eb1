package strongroom

import "testing"

func TestAWatchBetweenTwoNodesRestsForOneMoreRound(t *testing.T) {
	m := &members{all: []*member{{isGiven: true}, {isGiven: true}}, restsLeft: restingRounds}
	m.publish()
	m.leaveQuietly(m.pickPatiently(t.Context()))
	if first, second := m.rests(), m.rests(); !first || second {
		t.Fatalf("the next two rounds rest: %v and %v, want true and false", first, second)
	}
}
