package strongroom

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
)

// Azure logs in with the managed identity of a virtual machine, of App Service and Container Apps, or of Azure Arc. It
// reads the variables of Azure's libraries: AZURE_POD_IDENTITY_AUTHORITY_HOST names another metadata server.
type Azure struct {
	Role     string // The role to log in with.
	Resource string // The audience of the access token. The default is Azure's resource manager.
	ClientID string // Selects one of several identities. With FederatedToken, the default is AZURE_CLIENT_ID.
	Mount    string // The method's path below auth/. The default is its type.
}

// AzureOptions are other ways to select and prove an identity, for [Azure.With].
type AzureOptions struct {
	ObjectID          string   // Selects one of several identities by its object ID.
	FederatedToken    Source   // A token that Entra ID exchanges. A pod has it in the file that AZURE_FEDERATED_TOKEN_FILE names.
	TenantID          string   // The tenant that exchanges FederatedToken. The default is AZURE_TENANT_ID.
	JWT               Source   // An access token that the caller has obtained.
	SubscriptionID    string   // With ResourceGroupName, the place of a managed identity whose token names no resource.
	ResourceGroupName string   // The resource group of that managed identity.
	_                 struct{} // Forces keyed literals, so that fields can be added.
}

// With returns this login with further settings.
func (a Azure) With(options AzureOptions) Auth { return azureLogin{a, options} }

type azureLogin struct {
	Azure
	AzureOptions
}

func (a Azure) logIn(ctx context.Context, c *Client) (grant[token], error) {
	return a.With(AzureOptions{}).logIn(ctx, c)
}

// The only directory from which the agent of Azure Arc may request a file.
const arcKeyDirectory = "/var/opt/azcmagent/tokens"

func (a azureLogin) logIn(ctx context.Context, c *Client) (grant[token], error) {
	return Login(a.request).logIn(ctx, c)
}

func (a azureLogin) request(ctx context.Context) (_ string, _ any, err error) {
	a.Resource = cmp.Or(a.Resource, "https://management.azure.com/")
	body := map[string]string{"role": a.Role, "subscription_id": a.SubscriptionID, "resource_group_name": a.ResourceGroupName}
	endpoint, secret := os.Getenv("IDENTITY_ENDPOINT"), os.Getenv("IDENTITY_HEADER")
	switch {
	case a.JWT != nil:
		body["jwt"], err = a.JWT(ctx)
	case a.FederatedToken != nil:
		body["jwt"], err = a.exchange(ctx)
	case endpoint == "" || os.Getenv("IDENTITY_SERVER_THUMBPRINT") != "": // In Service Fabric, the machine logs in.
		err = a.describeMachine(ctx, body)
	case secret != "":
		body["jwt"], err = fetchToken(ctx, endpoint+a.query("2019-08-01", "principal_id"), http.Header{"X-Identity-Header": {secret}}, "")
	default:
		body["jwt"], err = a.arcToken(ctx, endpoint, arcKeyDirectory)
	}
	maps.DeleteFunc(body, func(_, value string) bool { return value == "" })
	return loginPath(cmp.Or(a.Mount, "azure")), body, err
}

func (a azureLogin) query(version, objectKey string) string {
	query := url.Values{"api-version": {version}, "resource": {a.Resource}, "client_id": {a.ClientID}, objectKey: {a.ObjectID}}
	maps.DeleteFunc(query, func(_ string, values []string) bool { return values[0] == "" })
	return "?" + query.Encode()
}

// describeMachine adds the token and the names of a virtual machine to the body.
func (a azureLogin) describeMachine(ctx context.Context, body map[string]string) (err error) {
	base := cmp.Or(os.Getenv("AZURE_POD_IDENTITY_AUTHORITY_HOST"), "http://169.254.169.254") + "/metadata"
	header := http.Header{"Metadata": {"true"}}
	if body["jwt"], err = fetchToken(ctx, base+"/identity/oauth2/token"+a.query("2018-02-01", "object_id"), header, ""); err != nil {
		return err
	}
	instance, err := fetch(ctx, base+"/instance?api-version=2021-02-01", header, "")
	machine := Data{sensitive(instance.Field("compute"))}
	body["subscription_id"] = cmp.Or(a.SubscriptionID, machine.Field("subscriptionId"))
	body["resource_group_name"] = cmp.Or(a.ResourceGroupName, machine.Field("resourceGroupName"))
	if body["vmss_name"] = machine.Field("vmScaleSetName"); body["vmss_name"] == "" {
		body["vm_name"] = machine.Field("name")
	}
	return err
}

func (a azureLogin) exchange(ctx context.Context) (string, error) {
	tenant, client := cmp.Or(a.TenantID, os.Getenv("AZURE_TENANT_ID")), cmp.Or(a.ClientID, os.Getenv("AZURE_CLIENT_ID"))
	if tenant == "" || client == "" {
		return "", errors.New("a federated token needs the IDs of a tenant and of a client")
	}
	assertion, err := a.FederatedToken(ctx)
	if err != nil {
		return "", err
	}
	form := url.Values{
		"grant_type":            {"client_credentials"},
		"client_id":             {client},
		"scope":                 {strings.TrimRight(a.Resource, "/") + "/.default"},
		"client_assertion_type": {"urn:ietf:params:oauth:client-assertion-type:jwt-bearer"},
		"client_assertion":      {assertion},
	}
	host := strings.TrimRight(cmp.Or(os.Getenv("AZURE_AUTHORITY_HOST"), "https://login.microsoftonline.com"), "/")
	header := http.Header{"Content-Type": {"application/x-www-form-urlencoded"}}
	return fetchToken(ctx, host+"/"+url.PathEscape(tenant)+"/oauth2/v2.0/token", header, form.Encode())
}

// arcToken asks the agent of Azure Arc, which names a file whose content is the proof. Such a machine has only one identity.
func (a azureLogin) arcToken(ctx context.Context, endpoint, keyDirectory string) (string, error) {
	target := endpoint + "?" + url.Values{"api-version": {"2020-06-01"}, "resource": {a.Resource}}.Encode()
	header := http.Header{"Metadata": {"true"}}
	access, err := fetchToken(ctx, target, header, "")
	refused, ok := errors.AsType[*statusError](err)
	if !ok || refused.challenge == "" {
		return access, err
	}
	// Any local process could listen on the agent's port, and must not get other files of this machine.
	_, file, _ := strings.Cut(refused.challenge, "=")
	if file != filepath.Join(keyDirectory, filepath.Base(file)) || filepath.Ext(file) != ".key" {
		return "", fmt.Errorf("the agent of Azure Arc requested a file that is no key in %s", keyDirectory)
	}
	key, err := File(file)(ctx)
	if err != nil {
		return "", err
	}
	header.Set("Authorization", "Basic "+key)
	return fetchToken(ctx, target, header, "")
}
