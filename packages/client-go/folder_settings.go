package strongroom

import (
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// SettingsOptions are the options of [KV.Settings].
type SettingsOptions struct {
	Prefix        string // Text before each name.
	Upper         bool   // Converts the names to upper case.
	Override      bool   // A later folder replaces the settings of an earlier one. By default a name in two folders is an error.
	ApplyRemovals bool   // Drops a setting when its key is removed. By default it keeps its last value.
}

// FolderSettings are the keys of some folders as settings that the client keeps current.
type FolderSettings struct {
	kv      *KV
	rules   settingsRules
	state   atomic.Pointer[settingsState]
	changed signal
	end     context.CancelFunc
	running sync.WaitGroup
}

const (
	settlePause  = 100 * time.Millisecond // The changes of this time share a read.
	settingsPoll = 5 * time.Minute        // The folders are also read this often, in case the watch is refused.
)

// Settings loads the keys of all secrets in some folders, under the names that "strongroom run" gives them, and keeps them
// current. The context limits only the first load. The error is [ErrSettings] if a folder has no secrets, or if its keys
// cannot become settings. Later failures are logged, and leave the last values.
func (kv *KV) Settings(ctx context.Context, options SettingsOptions, folders ...string) (*FolderSettings, error) {
	if len(folders) == 0 {
		return nil, invalid("settings need at least one folder")
	}
	s := &FolderSettings{kv: kv, rules: settingsRules{SettingsOptions: options}}
	for _, name := range folders {
		s.rules.folders = append(s.rules.folders, strings.TrimPrefix(strings.Trim(name, "/")+"/", "/"))
	}
	read, err := kv.readFolders(ctx, s.rules.folders)
	if err != nil {
		return nil, err
	}
	first, err := s.rules.combine(read)
	if err != nil {
		return nil, err
	}
	for _, name := range s.rules.folders {
		if len(read[name].secrets) == 0 {
			return nil, unusable("%s/%s has no secrets. Subfolders are not read.", kv.mount, name)
		}
	}
	s.state.Store(&settingsState{})
	s.adopt(&settingsState{supply: first, folders: read})
	life, end := context.WithCancel(kv.c.life)
	due := make(chan struct{}, 1)
	s.end = end
	s.running.Go(func() { s.watch(life, due) })
	s.running.Go(func() { s.follow(life, due) })
	return s, nil
}

// Current returns the newest values, as an object of strings. It makes no call. Take it once for values that belong
// together.
func (s *FolderSettings) Current() Data { return s.state.Load().values }

// Changed returns a channel that is closed when a value changes. Take it before Current, so that no change is missed.
func (s *FolderSettings) Changed() <-chan struct{} { return s.changed.next() }

// Kept returns the names whose keys are gone, and which keep their last values. They are sorted.
func (s *FolderSettings) Kept() []string { return s.state.Load().kept() }

// Close stops following the folders, and withdraws the consumer's reports of them.
func (s *FolderSettings) Close() error {
	s.end()
	s.running.Wait()
	s.kv.c.reporter.holdAll(s, nil)
	return nil
}

// Format prints the folders.
func (s *FolderSettings) Format(f fmt.State, _ rune) {
	fmt.Fprintf(f, "strongroom.FolderSettings(%s: %s)", s.kv.mount, strings.Join(s.rules.folders, ", "))
}

func (s *FolderSettings) watch(ctx context.Context, due chan<- struct{}) {
	first := true // A change may lie between the last read and the start of the watch.
	w := watch{c: s.kv.c, mount: s.kv.mount, onDisconnect: func(*Error) { first = true }}
	// Several folders share one stream, which has only the secrets that the token may read.
	if len(s.rules.folders) == 1 {
		w.path = s.rules.folders[0]
	}
	w.follow(ctx, func(e Event) {
		name, _ := path.Split(e.Path)
		if first || e.Type == EventResync || e.Type != EventBookmark && slices.Contains(s.rules.folders, name) {
			first = false
			select {
			case due <- struct{}{}:
			default:
			}
		}
	})
}

func (s *FolderSettings) follow(ctx context.Context, due <-chan struct{}) {
	var logged causes
	for failures := 0; ; {
		pause := s.untilNextRead()
		if failures > 0 {
			pause = time.Second + backoff(4+failures, time.Minute)
		}
		select {
		case <-due:
		case <-time.After(pause):
		case <-ctx.Done():
		}
		if !sleep(ctx, settlePause) {
			return
		}
		select {
		case <-due:
		default:
		}
		errs := s.renew(ctx)
		if failures++; len(errs) == 0 {
			failures, logged = 0, nil
		}
		for _, err := range errs {
			if ctx.Err() == nil && logged.isNew(err) {
				s.kv.c.log.Warn("strongroom: settings keep their last values", "error", err)
			}
		}
	}
}

// untilNextRead allows for versions that expire, which cause no event. If this clock is ahead of the cluster's, the read
// is repeated.
func (s *FolderSettings) untilNextRead() time.Duration {
	pause := settingsPoll
	for _, f := range s.state.Load().folders {
		for _, secret := range f.secrets {
			if end := secret.version.Deleted; !end.IsZero() {
				pause = min(pause, max(time.Until(end).Abs(), time.Second))
			}
		}
	}
	return pause
}

func (s *FolderSettings) renew(ctx context.Context) []error {
	read, err := s.kv.readFolders(ctx, s.rules.folders)
	if err != nil {
		return []error{err}
	}
	state := s.rules.next(s.state.Load(), read)
	s.adopt(state)
	return state.failures
}

func (s *FolderSettings) adopt(state *settingsState) {
	last := s.state.Load()
	state.values = last.values
	if last.supply == nil || !maps.Equal(state.supply.texts(), last.supply.texts()) {
		text, _ := encode(state.supply.texts()) // Each string has come from JSON.
		state.values = dataOf(text)
	}
	s.state.Store(state)
	if state.values != last.values {
		s.changed.fire()
	}
	s.kv.c.reporter.holdAll(s, state.reports(s.kv.mount))
	for _, name := range state.kept() {
		if !last.supply[name].isKept {
			err := unusable("%s is gone from %s.", name, state.supply[name].secret.path)
			s.kv.c.log.Warn("strongroom: the settings keep what is gone until they are loaded again", "error", err)
		}
	}
}
