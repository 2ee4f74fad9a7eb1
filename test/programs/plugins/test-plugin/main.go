// Test-plugin is a plugin on Vault's SDK that serves as a secrets engine, a login and a database, and plays faults.
// The host's handshake selects the database. The flag -login selects the login.
package main

import (
	"flag"
	"fmt"
	"math"
	"os"
	"time"

	"github.com/hashicorp/go-hclog"
	goplugin "github.com/hashicorp/go-plugin"
	dbplugin "github.com/hashicorp/vault/sdk/database/dbplugin/v5"
	"github.com/hashicorp/vault/sdk/plugin"
	"google.golang.org/grpc"
)

var (
	isLogin     = flag.Bool("login", false, "serve as a login")
	isSingle    = flag.Bool("single", false, "serve one mount or connection in each process")
	version     = flag.String("version", "", "the version that the plugin reports")
	journalFile = flag.String("journal", "", "a file that gets a line for each effect outside the host")
	timerPeriod = flag.Duration("timer", 0, "the period of a timer that each mount runs by itself")
	isIdle      = flag.Bool("idle", false, "do no periodic work")
	startFault  = flag.String("start", "", "a fault before the handshake: exit, hang or nonsense")
	setupFault  = flag.String("setup", "", "a fault in the setup of a mount, by its name under fault/")
)

var logger = hclog.New(&hclog.LoggerOptions{Level: hclog.Trace, Output: os.Stderr, JSONFormat: true})

func main() {
	flag.Parse()
	record("start")
	playStartFault()
	switch {
	case os.Getenv(dbplugin.HandshakeConfig.MagicCookieKey) == "":
		serveBackend()
	case *isSingle:
		dbplugin.Serve(&database{})
	default:
		dbplugin.ServeMultiplex(func() (any, error) { return &database{}, nil })
	}
}

// serveBackend serves with an interceptor, because the SDK's own server cannot send a malformed reply.
func serveBackend() {
	backend := &plugin.GRPCBackendPlugin{Factory: newBackend, MultiplexingSupport: !*isSingle, Logger: logger}
	goplugin.Serve(&goplugin.ServeConfig{
		HandshakeConfig:  plugin.HandshakeConfig,
		VersionedPlugins: map[int]goplugin.PluginSet{5: {plugin.BackendPluginName: backend}},
		Logger:           logger,
		GRPCServer: func(options []grpc.ServerOption) *grpc.Server {
			return grpc.NewServer(append(options, grpc.MaxRecvMsgSize(math.MaxInt32), grpc.UnaryInterceptor(garble))...)
		},
	})
}

func playStartFault() {
	switch *startFault {
	case "exit":
		// The SDK also exits with 0 after some failed starts.
		fmt.Fprintln(os.Stderr, "the test plugin refuses to start")
		os.Exit(0)
	case "nonsense":
		fmt.Println("1|99|this is no handshake")
		time.Sleep(time.Hour)
	case "hang":
		time.Sleep(time.Hour)
	}
}

// record appends the process id and an event to the journal, where a test sees it without the host.
func record(event string) {
	if *journalFile == "" {
		return
	}
	file, err := os.OpenFile(*journalFile, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		logger.Error("cannot open the journal", "error", err)
		return
	}
	defer file.Close()
	fmt.Fprintln(file, os.Getpid(), event)
}
