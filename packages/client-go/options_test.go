package strongroom

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"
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

type binaryText struct{}

func (binaryText) MarshalText() ([]byte, error) { return []byte("\x9c"), nil }

func TestBinaryStringsAreRefused(t *testing.T) {
	for name, data := range map[string]any{
		"value":  map[string]any{"key": "hunter2\\\x9c\xff"},
		"name":   map[string]string{"\xff": "hunter2"},
		"field":  struct{ Keys []string }{[]string{"hunter2\xff"}},
		"method": map[string]any{"key": binaryText{}},
		"raw":    map[string]any{"key": json.RawMessage("\"hunter2\xff\"")},
	} {
		text, err := encode(data)
		if !errors.Is(err, ErrOptions) {
			t.Errorf("%s: other bytes would be stored: %s", name, text)
		} else if message := err.Error(); !strings.Contains(message, "base64") || strings.Contains(message, "hunter2") {
			t.Errorf("%s: got %s", name, message)
		}
	}
}

func TestDataIsEncodedAsByPackageJSON(t *testing.T) {
	data := struct {
		Text    string
		Omitted int `json:",omitempty"`
		Nil     []string
		Bytes   []byte
		TTL     time.Duration
	}{Text: "\ufffd and \\ufffd <", Bytes: []byte{0x9c, 0xff}, TTL: time.Second}
	want, _ := json.Marshal(data)
	if got, err := encode(data); err != nil || string(got) != string(want) {
		t.Errorf("got %s and %v, want %s", got, err, want)
	}
}
