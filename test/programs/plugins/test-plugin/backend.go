// The life of a mount, which the engine and the login share.

package main

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/vault/sdk/framework"
	"github.com/hashicorp/vault/sdk/logical"
)

type backend struct {
	*framework.Backend
	config *logical.BackendConfig
	// lock is the only guard of the rows, as in real plugins. Two instances on the same rows lose counts and reuse tickets.
	lock    sync.Mutex
	stopped chan struct{}
}

type (
	fields   = map[string]*framework.FieldSchema
	handlers = map[logical.Operation]framework.OperationFunc
	object   = map[string]any
)

func newBackend(ctx context.Context, config *logical.BackendConfig) (logical.Backend, error) {
	if *setupFault != "" {
		if err := playFault(*setupFault, ""); err != nil {
			return nil, err
		}
	}
	b := &backend{config: config, stopped: make(chan struct{})}
	b.Backend = &framework.Backend{
		Help:           "The test plugin stores values, issues credentials and plays faults.",
		BackendType:    logical.TypeLogical,
		RunningVersion: *version,
		Paths:          slices.Concat(b.valuePaths(), b.ticketPaths(), b.probePaths(), faultPaths()),
		PathsSpecial:   &logical.Paths{Root: []string{"admin"}, Unauthenticated: []string{"public", "public/*"}},
		InitializeFunc: b.initialize,
		PeriodicFunc:   b.periodic,
		Clean:          b.clean,
	}
	if *isLogin {
		b.addLogin()
	} else {
		b.addLeases()
	}
	return b, b.Setup(ctx, config)
}

func (b *backend) initialize(context.Context, *logical.InitializationRequest) error {
	record("initialize")
	if *timerPeriod > 0 {
		go b.runTimer()
	}
	return nil
}

// runTimer stands for a plugin that rotates passwords without a call from its host.
func (b *backend) runTimer() {
	ticker := time.NewTicker(*timerPeriod)
	defer ticker.Stop()
	for {
		select {
		case <-b.stopped:
			return
		case <-ticker.C:
			record("tick")
			if _, err := b.increment(context.Background(), "ticks"); err != nil {
				logger.Warn("cannot store a tick", "error", err)
			}
		}
	}
}

func (b *backend) periodic(ctx context.Context, _ *logical.Request) error {
	if *isIdle {
		return nil
	}
	record("periodic")
	_, err := b.increment(ctx, "periodic")
	return err
}

func (b *backend) clean(context.Context) {
	record("cleanup")
	close(b.stopped)
}

// path declares a route. One that has a creation also has an existence check, by the row of its path.
func path(pattern, summary string, schema fields, callbacks handlers) *framework.Path {
	route := &framework.Path{
		Pattern:      pattern,
		HelpSynopsis: summary,
		Fields:       schema,
		Operations:   map[logical.Operation]framework.OperationHandler{},
	}
	for operation, callback := range callbacks {
		route.Operations[operation] = &framework.PathOperation{Callback: callback}
	}
	if callbacks[logical.CreateOperation] != nil {
		route.ExistenceCheck = func(ctx context.Context, request *logical.Request, _ *framework.FieldData) (bool, error) {
			entry, err := request.Storage.Get(ctx, request.Path)
			return entry != nil, err
		}
	}
	return route
}

func text(description string) *framework.FieldSchema {
	return &framework.FieldSchema{Type: framework.TypeString, Description: description}
}

func seconds(description string) *framework.FieldSchema {
	return &framework.FieldSchema{Type: framework.TypeDurationSecond, Description: description}
}

func duration(data *framework.FieldData, name string) time.Duration {
	return time.Duration(data.Get(name).(int)) * time.Second
}

func reply(data object, err error) (*logical.Response, error) {
	if err != nil {
		return nil, err
	}
	return &logical.Response{Data: data}, nil
}
