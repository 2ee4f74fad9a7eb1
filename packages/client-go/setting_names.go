package strongroom

import (
	"encoding/json/jsontext"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"unicode/utf16"
)

// A supplied is the value of a name, and where it has come from.
type supplied struct {
	value       string
	secret      *folderSecret
	rank        int  // Of two suppliers of a name, the one with the higher rank applies.
	isExclusive bool // It clashes with another exclusive supplier of the name, so it can never have been hidden by one.
	isKept      bool // The secret no longer has the name.
}

type supply map[string]supplied

func (s supply) texts() map[string]string {
	texts := map[string]string{}
	for name, each := range s {
		texts[name] = each.value
	}
	return texts
}

var (
	notInName     = regexp.MustCompile(`[^A-Za-z0-9_]`)
	word          = regexp.MustCompile(`^[\w.-]*$`)
	npmSetting    = regexp.MustCompile(`(?i)^p?npm_config_`)
	npmCredential = regexp.MustCompile(`(?i)^p?npm_config_(?:_auth|_authtoken|token|loglevel|production)$`)
)

// combine returns the settings of all folders, or the reason why one of them cannot be used.
func (r settingsRules) combine(folders map[string]folder) (supply, error) {
	all, origins := supply{}, map[string]string{}
	for at, name := range r.folders {
		if err := folders[name].err; err != nil {
			return nil, err
		}
		// With Override, a default beats the keys of earlier folders. Without it, every key beats every default.
		rankOfKeys, rankOfDefaults := 2*at+1, at-len(r.folders)
		if r.Override {
			rankOfDefaults = rankOfKeys - 1
			clear(origins)
		}
		for _, secret := range folders[name].secrets {
			keys, defaults, err := r.settingsIn(secret)
			if err == nil {
				err = r.claim(origins, keys, secret.path)
			}
			if err != nil {
				return nil, err
			}
			all.offer(defaults, supplied{secret: secret, rank: rankOfDefaults})
			all.offer(keys, supplied{secret: secret, rank: rankOfKeys, isExclusive: !r.Override})
		}
	}
	// Programs copy their settings into the environment.
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if each := all[name]; loadsCode(name, each.value) {
			return nil, unusable("%s has a key for %s, which can change the program that runs. Rename it, or set a prefix.", each.secret.path, name)
		}
	}
	return all, nil
}

func (s supply) offer(values map[string]string, from supplied) {
	for name, value := range values {
		if other, ok := s[name]; !ok || other.rank <= from.rank {
			from.value = value
			s[name] = from
		}
	}
}

// claim notes the secret that sets each name, and refuses a second one.
func (o SettingsOptions) claim(origins, keys map[string]string, path string) error {
	for _, name := range slices.Sorted(maps.Keys(keys)) {
		// Any number of secrets may have the key "value", because each of them also has a setting of its own.
		if other, ok := origins[name]; ok && other != path && name != o.nameOf("value") {
			return unusable("%s and %s both set %s. Rename one key. Between folders, the option override lets the later one apply.", other, path, name)
		}
		origins[name] = path
	}
	return nil
}

// settingsIn returns a setting for each key of a secret. A lone key "value" stands for the name of the secret. Beside
// other keys, it gives that name a default.
func (o SettingsOptions) settingsIn(secret *folderSecret) (keys, defaults map[string]string, err error) {
	if value, ok := secret.data["value"]; ok {
		defaults, err = o.settingsOf(map[string]string{path.Base(secret.path): value})
		if err != nil || len(secret.data) == 1 {
			return defaults, nil, err
		}
		maps.DeleteFunc(defaults, loadsCode)
	}
	keys, err = o.settingsOf(secret.data)
	return keys, defaults, err
}

func (o SettingsOptions) settingsOf(data map[string]string) (map[string]string, error) {
	keys, settings := map[string]string{}, map[string]string{}
	for _, key := range slices.Sorted(maps.Keys(data)) {
		name := o.nameOf(key)
		if other, ok := keys[name]; ok {
			return nil, unusable("The keys %q and %q both become %s.", other, key, name)
		}
		if strings.Contains(data[key], "\x00") {
			return nil, unusable("The value for %s contains a NUL character, which a variable cannot contain.", name)
		}
		keys[name], settings[name] = key, data[key]
	}
	return settings, nil
}

func (o SettingsOptions) nameOf(key string) string {
	// The command writes one underscore for each unit of UTF-16.
	name := notInName.ReplaceAllStringFunc(o.Prefix+key, func(character string) string {
		return strings.Repeat("_", len(utf16.Encode([]rune(character))))
	})
	if name == "" || '0' <= name[0] && name[0] <= '9' {
		name = "_" + name
	}
	if o.Upper {
		return strings.ToUpper(name)
	}
	return name
}

// loadsCode reports whether a program with this variable in its environment may run code that the value chooses.
func loadsCode(name, value string) bool {
	if name == "ENV" || name == "BROWSER" {
		return !word.MatchString(value)
	}
	matches := func(pattern string) bool {
		start, end, hasStar := strings.Cut(pattern, "*")
		return name == pattern || hasStar && strings.HasPrefix(name, start) && strings.HasSuffix(name, end)
	}
	return slices.ContainsFunc(codeVariables, matches) || npmSetting.MatchString(name) && !npmCredential.MatchString(name)
}

// textsOf returns the text of each member: strings and numbers unchanged, objects and lists as JSON, null as no text.
func textsOf(data Data) (map[string]string, error) {
	var members map[string]jsontext.Value
	if err := data.Decode(&members); err != nil {
		return nil, err
	}
	texts := map[string]string{}
	for key, value := range members {
		// Only half of a surrogate pair fails here. It becomes U+FFFD, as in the environment of "strongroom run".
		switch value.Kind() {
		case 'n':
			value = nil
		case '"':
			value, _ = jsontext.AppendUnquote(nil, value)
		default:
			value.Format(jsontext.AllowInvalidUTF8(true))
		}
		texts[key] = string(value)
	}
	return texts, nil
}

func unusable(format string, args ...any) *Error {
	return &Error{Code: ErrSettings, Message: fmt.Sprintf(format, args...)}
}
