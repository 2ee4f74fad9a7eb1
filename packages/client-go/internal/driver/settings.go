package main

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"strings"
	"sync"

	"strongroom"
)

// loaded has settings, and each of their states that the program was notified of.
type loaded struct {
	settings *strongroom.FolderSettings
	mu       sync.Mutex
	seen     []json.RawMessage
}

func load(kv *strongroom.KV, c command) (*loaded, error) {
	settings, err := kv.Settings(ctx, c.Options, c.Paths...)
	if err != nil {
		return nil, err
	}
	l := &loaded{settings: settings}
	note := func() <-chan struct{} {
		changed := settings.Changed()
		l.mu.Lock()
		defer l.mu.Unlock()
		l.seen = append(l.seen, json.RawMessage(settings.Current().Reveal()))
		return changed
	}
	changed := note()
	go func() {
		for {
			<-changed
			changed = note()
		}
	}()
	return l, nil
}

func (l *loaded) describe() any {
	l.mu.Lock()
	defer l.mu.Unlock()
	var text strings.Builder
	current := l.settings.Current()
	for _, v := range []any{l.settings, current} {
		fmt.Fprintf(&text, "%v %+v %#v %s %+v\n", v, v, v, v, struct{ hidden any }{v})
		slog.New(slog.NewJSONHandler(&text, nil)).Info("", "value", v)
	}
	kept := append([]string{}, l.settings.Kept()...)
	return map[string]any{"values": json.RawMessage(current.Reveal()), "kept": kept, "seen": l.seen, "printed": text.String()}
}
