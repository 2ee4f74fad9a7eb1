// Package awsauth logs in as an IAM user or role of AWS. Only a program that imports it contains the SDK of AWS.
package awsauth

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/sts"

	"strongroom"
)

// Options say how a request to STS is signed.
type Options struct {
	Role        string                  // The role to log in with. The default is the name of the IAM user or role.
	Region      string                  // The region of STS, or "auto" for AWS_REGION. The default is the global endpoint.
	HeaderValue string                  // The iam_server_id_header_value of the method's configuration.
	Credentials aws.CredentialsProvider // By default, the SDK searches for credentials at each login.
	Mount       string                  // The method's path below auth/. The default is aws.
}

const action = "Action=GetCallerIdentity&Version=2011-06-15"

// A region becomes part of a host name.
var regionName = regexp.MustCompile(`^[a-z]+(-[a-z]+)+-\d+$`)

// Login returns a method for [strongroom.WithAuth]. The credentials only sign a request, so the secret key stays on
// this machine.
func Login(options Options) strongroom.Auth {
	return strongroom.Login(options.request)
}

func (o Options) request(ctx context.Context) (string, any, error) {
	if o.Region == "auto" {
		o.Region = cmp.Or(os.Getenv("AWS_REGION"), os.Getenv("AWS_DEFAULT_REGION"))
	}
	region := cmp.Or(o.Region, "us-east-1")
	place := sts.EndpointParameters{Region: &region, UseGlobalEndpoint: new(o.Region == "")}
	endpoint, err := sts.NewDefaultEndpointResolverV2().ResolveEndpoint(ctx, place)
	if err != nil || !regionName.MatchString(region) {
		return "", nil, errors.New("the region is a name such as eu-west-1, or auto")
	}
	credentials, err := o.retrieve(ctx, region)
	if err != nil {
		// The SDK's messages may quote the output of a credential process.
		return "", nil, fmt.Errorf("the SDK of AWS finds no credentials (%T)", cmp.Or(errors.Unwrap(err), err))
	}
	endpoint.URI.Path = "/"
	request := &http.Request{Method: http.MethodPost, URL: &endpoint.URI, Header: http.Header{}}
	request.Header.Set("Content-Type", "application/x-www-form-urlencoded; charset=utf-8")
	if o.HeaderValue != "" {
		request.Header.Set("X-Vault-AWS-IAM-Server-ID", o.HeaderValue)
	}
	digest := sha256.Sum256([]byte(action))
	if err := v4.NewSigner().SignHTTP(ctx, credentials, request, hex.EncodeToString(digest[:]), "sts", region, time.Now()); err != nil {
		return "", nil, err
	}
	headers, err := json.Marshal(request.Header)
	// JSON carries bytes in base64.
	return "auth/" + cmp.Or(strings.Trim(o.Mount, "/"), "aws") + "/login", map[string]any{
		"role":                    o.Role,
		"iam_http_request_method": request.Method,
		"iam_request_url":         []byte(request.URL.String()),
		"iam_request_headers":     headers,
		"iam_request_body":        []byte(action),
	}, err
}

func (o Options) retrieve(ctx context.Context, region string) (aws.Credentials, error) {
	if o.Credentials != nil {
		return o.Credentials.Retrieve(ctx)
	}
	found, err := config.LoadDefaultConfig(ctx, config.WithDefaultRegion(region))
	if err != nil {
		return aws.Credentials{}, err
	}
	return found.Credentials.Retrieve(ctx)
}
