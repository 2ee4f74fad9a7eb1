// Openbao-plugin is a small engine on OpenBao's SDK. It uses what that SDK adds to Vault's: pages, scans and transactions.
package main

import (
	"context"
	"log"

	"github.com/openbao/openbao/sdk/v2/framework"
	"github.com/openbao/openbao/sdk/v2/logical"
	"github.com/openbao/openbao/sdk/v2/plugin"
)

type operations = map[logical.Operation]framework.OperationHandler

func main() {
	if err := plugin.ServeMultiplex(&plugin.ServeOpts{BackendFactoryFunc: newBackend}); err != nil {
		log.Fatal(err)
	}
}

func newBackend(ctx context.Context, config *logical.BackendConfig) (logical.Backend, error) {
	backend := &framework.Backend{BackendType: logical.TypeLogical, Paths: []*framework.Path{
		{
			Pattern: "names/?",
			Fields: map[string]*framework.FieldSchema{
				"names": {Type: framework.TypeCommaStringSlice, Description: "The names to add."},
				"after": {Type: framework.TypeString, Description: "The name after which the page begins."},
				"limit": {Type: framework.TypeInt, Description: "The size of the page."},
			},
			Operations: operations{
				logical.UpdateOperation: &framework.PathOperation{Callback: addNames},
				logical.ListOperation:   &framework.PathOperation{Callback: listPage},
				logical.ScanOperation:   &framework.PathOperation{Callback: scan},
			},
		},
	}}
	return backend, backend.Setup(ctx, config)
}

// addNames writes in one transaction if the host offers one, as OpenBao's own engines do.
func addNames(ctx context.Context, request *logical.Request, data *framework.FieldData) (*logical.Response, error) {
	return nil, logical.WithTransaction(ctx, request.Storage, func(storage logical.Storage) error {
		for _, name := range data.Get("names").([]string) {
			if err := storage.Put(ctx, &logical.StorageEntry{Key: "names/" + name, Value: []byte(name)}); err != nil {
				return err
			}
		}
		return nil
	})
}

func listPage(ctx context.Context, request *logical.Request, data *framework.FieldData) (*logical.Response, error) {
	names, err := request.Storage.ListPage(ctx, "names/", data.Get("after").(string), data.Get("limit").(int))
	return logical.ListResponse(names), err
}

func scan(ctx context.Context, request *logical.Request, _ *framework.FieldData) (*logical.Response, error) {
	names, err := logical.CollectKeys(ctx, logical.NewStorageView(request.Storage, "names/"))
	return logical.ListResponse(names), err
}
