package strongroom

import (
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"strings"
)

// Sensitive is a text that no printer or logger shows. The zero value is empty.
type Sensitive struct {
	// Package fmt ignores the methods of an unexported field, but prints only the address of a string.
	text *string
}

func sensitive(text string) Sensitive { return Sensitive{&text} }

// Reveal returns the text.
func (s Sensitive) Reveal() string {
	if s.text == nil {
		return ""
	}
	return *s.text
}

// Format prints a placeholder.
func (Sensitive) Format(f fmt.State, _ rune) { io.WriteString(f, "[redacted]") }

// LogValue returns a placeholder.
func (s Sensitive) LogValue() slog.Value { return printed(s) }

// MarshalJSON fails, so that no program stores a placeholder in place of a secret.
func (Sensitive) MarshalJSON() ([]byte, error) {
	return nil, errors.New("a secret is not encoded unless you call Reveal or Decode")
}

// Data is a JSON object with secrets. Reveal returns its text as the server sent it.
type Data struct{ Sensitive }

// Decode stores the object in v, like [json.Unmarshal]. A number in an interface becomes a [json.Number], which keeps
// its digits.
func (d Data) Decode(v any) error {
	decoder := json.NewDecoder(strings.NewReader(d.Reveal()))
	decoder.UseNumber()
	err := decoder.Decode(v)
	if err == nil {
		return nil
	}
	// The decoder's own messages quote values.
	if e, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		return unexpected("the field %q does not fit the type %v", e.Field, e.Type)
	}
	return unexpected("the data cannot be decoded into %T", v)
}

// Field returns one member of the object: the contents of a string, or else its JSON. It returns "" for a member that
// is missing or null.
func (d Data) Field(name string) string {
	var members map[string]json.RawMessage
	var text string
	if d.Decode(&members) != nil || json.Unmarshal(members[name], &text) == nil {
		return text
	}
	return string(members[name])
}

func dataOf(text []byte) Data { return Data{sensitive(string(text))} }

func encode(v any) ([]byte, error) {
	switch v := v.(type) {
	case nil:
		return []byte("{}"), nil
	case Data:
		return []byte(v.Reveal()), nil
	case json.RawMessage:
		return v, nil
	case []byte:
		return v, nil
	}
	// These are the rules of json.Marshal, except that it would replace the bytes of a string that is not UTF-8.
	text, err := jsonv2.Marshal(v, json.DefaultOptionsV1(), jsontext.AllowInvalidUTF8(false))
	if err == nil {
		return text, nil
	}
	if _, err = json.Marshal(v); err != nil {
		return nil, invalid("the data cannot be encoded: %v", err)
	}
	return nil, invalid("the data has a string that is not UTF-8: encode binary values first, for example in base64")
}

// printed is the log value of the types that contain a secret, which a handler could not encode as JSON.
func printed(v any) slog.Value { return slog.StringValue(fmt.Sprintf("%+v", v)) }
