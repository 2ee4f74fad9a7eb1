package strongroom

import (
	"cmp"
	"context"
	"crypto"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"errors"
	"net/http"
	"net/url"
	"os"
	"time"
)

// GCP logs in as the service account of a machine in Google Cloud. GCE_METADATA_HOST names another metadata server.
// To log in with your own proof, use [JWT] with this method's mount.
type GCP struct {
	Role           string // The role to log in with.
	ServiceAccount string // If set, IAM signs a token for this account, in place of the machine's identity token.
	IAMEndpoint    string // The default is Google's.
	Mount          string // The method's path below auth/. The default is its type.
}

// GCPOptions are the settings of a service account's token, for [GCP.With].
type GCPOptions struct {
	Credentials Source        // The JSON key file of a service account, whose key then signs the token.
	JWTLifetime time.Duration // The lifetime of a service account's token. The default is 10 minutes.
	_           struct{}      // Forces keyed literals, so that fields can be added.
}

// With returns this login with further settings.
func (a GCP) With(options GCPOptions) Auth { return gcpLogin{a, options} }

type gcpLogin struct {
	GCP
	GCPOptions
}

func (a GCP) logIn(ctx context.Context, c *Client) (grant[token], error) {
	return a.With(GCPOptions{}).logIn(ctx, c)
}

func (a gcpLogin) logIn(ctx context.Context, c *Client) (grant[token], error) {
	return JWT{Role: a.Role, JWT: a.proof, Mount: cmp.Or(a.Mount, "gcp")}.logIn(ctx, c)
}

func (a gcpLogin) proof(ctx context.Context) (string, error) {
	if a.Credentials != nil {
		return a.signWithKey(ctx)
	}
	account := "http://" + cmp.Or(os.Getenv("GCE_METADATA_HOST"), "metadata.google.internal") +
		"/computeMetadata/v1/instance/service-accounts/default"
	flavor := http.Header{"Metadata-Flavor": {"Google"}}
	if a.ServiceAccount == "" {
		query := url.Values{"audience": {"http://vault/" + a.Role}, "format": {"full"}}
		identity, err := fetch(ctx, account+"/identity?"+query.Encode(), flavor, "")
		return identity.Reveal(), err
	}
	access, err := fetchToken(ctx, account+"/token", flavor, "")
	if err != nil {
		return "", err
	}
	body, _ := json.Marshal(map[string]string{"payload": string(a.claims(a.ServiceAccount))})
	target := cmp.Or(a.IAMEndpoint, "https://iamcredentials.googleapis.com") +
		"/v1/projects/-/serviceAccounts/" + url.PathEscape(a.ServiceAccount) + ":signJwt"
	header := http.Header{"Authorization": {"Bearer " + access}, "Content-Type": {"application/json"}}
	signed, err := fetch(ctx, target, header, string(body))
	return signed.Field("signedJwt"), err
}

func (a gcpLogin) claims(account string) []byte {
	expiry := time.Now().Add(cmp.Or(a.JWTLifetime, 10*time.Minute))
	claims, _ := json.Marshal(map[string]any{"sub": account, "aud": "vault/" + a.Role, "exp": expiry.Unix()})
	return claims
}

// signWithKey needs no call to IAM, because Google publishes the public half of each key file.
func (a gcpLogin) signWithKey(ctx context.Context) (string, error) {
	text, err := a.Credentials(ctx)
	if err != nil {
		return "", err
	}
	file := Data{sensitive(text)}
	var parsed any
	if block, _ := pem.Decode([]byte(file.Field("private_key"))); block != nil {
		parsed, _ = x509.ParsePKCS8PrivateKey(block.Bytes)
	}
	key, ok := parsed.(*rsa.PrivateKey)
	if !ok {
		return "", errors.New("the credentials must be the JSON key file of a service account")
	}
	account := file.Field("client_email")
	if a.ServiceAccount != "" && a.ServiceAccount != account {
		return "", errors.New("the key file belongs to another service account")
	}
	header, _ := json.Marshal(map[string]string{"alg": "RS256", "typ": "JWT", "kid": file.Field("private_key_id")})
	part := base64.RawURLEncoding.EncodeToString
	signed := part(header) + "." + part(a.claims(account))
	digest := sha256.Sum256([]byte(signed))
	signature, err := rsa.SignPKCS1v15(nil, key, crypto.SHA256, digest[:])
	return signed + "." + part(signature), err
}
