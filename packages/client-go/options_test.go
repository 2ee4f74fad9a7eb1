package strongroom

import (
	"errors"
	"strings"
	"testing"
)

func TestAddressesFromTheEnvironment(t *testing.T) {
	for list, want := range map[string]string{
		"https://a:8200, https://[::1]:9200/": "a:8202 [::1]:9202",
		"http://127.0.0.1:8200":               "127.0.0.1:8202",
		"https://a":                           "a:8202",
		"http://127.0.0.1:8200,http://a:8200": "",
		"https://a:8200,":                     "",
		"https://a:65535":                     "",
	} {
		t.Setenv("STRONGROOM_ADDR", list)
		s, err := newSettings(nil)
		if want == "" && !errors.Is(err, ErrOptions) || want != "" && (err != nil || strings.Join(s.addresses, " ") != want) {
			t.Errorf("%s: got %v, want %q", list, err, want)
		}
	}
}

func TestInvalidSettingsAreRefusedWithoutTheirValues(t *testing.T) {
	for name, value := range map[string]string{
		"TOKEN": "hunter2\n", "CACERT_BYTES": "hunter2", "CA_FINGERPRINT": "hunter2", "CACERT": "/dev/null", "CLIENT_KEY": "/dev/null",
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv("STRONGROOM_"+name, value)
			if _, err := New(t.Context()); !errors.Is(err, ErrOptions) || strings.Contains(err.Error(), "hunter2") {
				t.Errorf("got %v", err)
			}
		})
	}
}

func TestDataStaysOutOfErrorsAndOtherSecrets(t *testing.T) {
	data := dataOf([]byte(`{"pin": 123456, "user": "shop", "none": null}`))
	if got := data.Field("pin") + data.Field("user") + data.Field("none") + data.Field("missing"); got != "123456shop" {
		t.Errorf("the fields are %q", got)
	}
	if err := data.Decode(&struct{ Pin int8 }{}); err == nil || strings.Contains(err.Error(), "123456") {
		t.Errorf("got %v", err)
	}
	if text, err := encode(map[string]any{"nested": data}); !errors.Is(err, ErrOptions) {
		t.Errorf("a placeholder would be stored: %s", text)
	}
}

func TestBinaryStringsAreRefused(t *testing.T) {
	if text, err := encode(map[string]any{"key": "\\\x9c\xff"}); !errors.Is(err, ErrOptions) {
		t.Errorf("other bytes would be stored: %s", text)
	}
	if _, err := encode(map[string]any{"text": "\ufffd and \\ufffd"}); err != nil {
		t.Errorf("valid text is refused: %v", err)
	}
}
