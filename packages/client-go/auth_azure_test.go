package strongroom

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestTheAgentOfAzureArcGetsOnlyItsKeys(t *testing.T) {
	keys, other := t.TempDir(), t.TempDir()
	for file, want := range map[string]string{
		keys + "/a.key":       "Basic hunter2",
		keys + "/refused.key": "",
		keys + "/a.txt":       "",
		other + "/a.key":      "",
		keys + "/../" + filepath.Base(other) + "/a.key": "",
	} {
		if err := os.WriteFile(file, []byte("hunter2\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		agent := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			proof := r.Header.Get("Authorization")
			if proof == "" || strings.Contains(file, "refused") {
				w.Header().Set("WWW-Authenticate", "Basic realm="+file)
				w.WriteHeader(http.StatusUnauthorized)
			}
			fmt.Fprintf(w, `{"access_token": %q}`, proof)
		}))
		got, err := azureLogin{}.arcToken(t.Context(), agent.URL, keys)
		agent.Close()
		if got != want || (err == nil) != (want != "") || strings.Contains(fmt.Sprint(err), "hunter2") {
			t.Errorf("%s: got %q and %v", file, got, err)
		}
	}
}
