package strongroom

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
)

// A statusError is the refusal of a cloud's service.
type statusError struct {
	error
	challenge string // Its header WWW-Authenticate.
}

// fetchToken works like fetch, and returns the access token in the response.
func fetchToken(ctx context.Context, target string, header http.Header, body string) (string, error) {
	response, err := fetch(ctx, target, header, body)
	return response.Field("access_token"), err
}

// fetch gets the target, or posts a body to it. It follows no redirect, and reaches metadata servers without a proxy.
// It repeats the call three times while the service is busy, unless that asks for a longer pause.
func fetch(ctx context.Context, target string, header http.Header, body string) (Data, error) {
	method, transport := http.MethodGet, &http.Transport{DisableKeepAlives: true}
	if body != "" {
		method, transport.Proxy = http.MethodPost, http.ProxyFromEnvironment
	}
	for pause := 1; ; pause *= 2 {
		request, err := http.NewRequestWithContext(ctx, method, target, strings.NewReader(body))
		if err != nil {
			return Data{}, err
		}
		request.Header = header
		response, err := transport.RoundTrip(request)
		if err != nil {
			return Data{}, fmt.Errorf("%s: %w", request.URL.Host, err)
		}
		data, err := io.ReadAll(io.LimitReader(response.Body, 1<<20))
		response.Body.Close()
		status := response.StatusCode
		if status == http.StatusOK {
			return dataOf(data), err
		}
		// The metadata service of Azure answers 404 and 410 while it is updated.
		busy := status == 429 || status >= 500 || header.Get("Metadata") != "" && (status == 404 || status == 410)
		asked, _ := strconv.Atoi(response.Header.Get("Retry-After"))
		if !busy || max(pause, asked) > 4 || !sleep(ctx, time.Duration(max(pause, asked))*time.Second) {
			err := fmt.Errorf("%s responded with status %d: %.400q", request.URL.Host, status, withoutProofs(string(data), header, body))
			return Data{}, &statusError{err, response.Header.Get("WWW-Authenticate")}
		}
	}
}

// withoutProofs removes the credentials of a request from the text of its response.
func withoutProofs(text string, header http.Header, body string) string {
	_, authorization, _ := strings.Cut(header.Get("Authorization"), " ")
	form, _ := url.ParseQuery(body)
	for _, proof := range []string{authorization, header.Get("X-Identity-Header"), form.Get("client_assertion")} {
		if proof != "" {
			text = strings.ReplaceAll(text, proof, "…")
		}
	}
	return text
}
