package strongroom

import (
	"maps"
	"slices"
)

// A settingsState is what the settings are made of. It is not changed once it is in use.
type settingsState struct {
	supply   supply
	folders  map[string]folder // The secrets that are in use.
	failures []error           // The reasons for which folders keep their earlier secrets.
	values   Data
}

// settingsRules make settings of folders, as "strongroom run" makes variables.
type settingsRules struct {
	SettingsOptions
	folders []string // Each is empty or ends in a slash.
}

// next returns the state after a read. A folder whose new secrets cannot be used keeps its last ones, and stops no other.
func (r settingsRules) next(last *settingsState, read map[string]folder) *settingsState {
	fresh, err := r.combine(read)
	state := &settingsState{supply: fresh, folders: read}
	if err != nil {
		state = r.takeWhatFits(last.folders, read)
	}
	if r.ApplyRemovals {
		return state
	}
	for name, held := range last.supply {
		if next, ok := state.supply[name]; !ok || held.outranks(next) {
			held.isKept = true
			state.supply[name] = held
		}
	}
	return state
}

// takeWhatFits takes the new folders one at a time. One may fit only after another, as when a key has moved between them,
// so each round that takes one is followed by another.
func (r settingsRules) takeWhatFits(last, read map[string]folder) *settingsState {
	state := &settingsState{folders: maps.Clone(last)}
	for left := r.folders; ; {
		var failed []string
		state.failures = nil
		for _, name := range left {
			state.folders[name] = read[name]
			if _, err := r.combine(state.folders); err != nil {
				state.folders[name] = last[name]
				failed, state.failures = append(failed, name), append(state.failures, err)
			}
		}
		if len(failed) == len(left) {
			state.supply, _ = r.combine(state.folders) // The last secrets fitted, and so has each folder that was taken.
			return state
		}
		left = failed
	}
}

// outranks reports whether only a value of lower precedence is left for a name, such as that of common/ for one of prod/.
// The name has then vanished. One that has moved to another secret has not.
func (held supplied) outranks(next supplied) bool {
	hasMoved := next.secret.path == held.secret.path || next.isExclusive && held.isExclusive
	return !hasMoved && next.rank < held.rank
}

func (s *settingsState) kept() (names []string) {
	for name, each := range s.supply {
		if each.isKept {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// reports returns what a consumer reports.
func (s *settingsState) reports(mount string) (reports []report) {
	of := func(secret *folderSecret, isKept bool) report {
		return report{Path: mount + "/data/" + secret.name, Version: secret.version.Number, Time: secret.version.Created, Kept: isKept}
	}
	for name, f := range s.folders {
		reports = append(reports, report{Path: mount + "/data/" + name})
		for _, secret := range f.secrets {
			reports = append(reports, of(secret, false))
		}
	}
	for _, name := range s.kept() {
		reports = append(reports, of(s.supply[name].secret, true))
	}
	return reports
}
