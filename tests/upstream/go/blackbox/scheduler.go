// Package blackbox lets Kubernetes' integration tests run against a scheduler in another process.
// tests/support/dra_upstream patches the calls of this package into the tests, and starts that scheduler.
package blackbox

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"

	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	utilfeature "k8s.io/apiserver/pkg/util/feature"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/util/cert"
	"k8s.io/kubernetes/pkg/scheduler/apis/config"
)

// request says which API server needs a scheduler, and how the test configured its own.
type request struct {
	URL                   string          `json:"url"`
	Certificates          []byte          `json:"certificates"`
	Token                 string          `json:"token"`
	Gates                 map[string]bool `json:"gates"`
	PreemptionDisabled    bool            `json:"preemptionDisabled"`
	BindingTimeoutSeconds int             `json:"bindingTimeoutSeconds,omitempty"`
}

// StartScheduler returns when the scheduler is ready, and panics if it cannot be started. The scheduler runs while
// the connection to the launcher is open, which is until the context ends.
func StartScheduler(ctx context.Context, server *rest.Config, profiles ...config.KubeSchedulerProfile) {
	launcher, err := net.Dial("unix", os.Getenv("LAUNCHER_SOCKET"))
	utilruntime.Must(err)
	context.AfterFunc(ctx, func() { _ = launcher.Close() })
	utilruntime.Must(json.NewEncoder(launcher).Encode(request{
		URL:                   server.Host,
		Certificates:          servingCertificates(server),
		Token:                 server.BearerToken,
		Gates:                 featureGates(),
		PreemptionDisabled:    slices.ContainsFunc(profiles, disablesPreemption),
		BindingTimeoutSeconds: bindingTimeoutSeconds(profiles),
	}))
	var ready bool
	if err := json.NewDecoder(launcher).Decode(&ready); err != nil {
		panic(fmt.Errorf("the scheduler did not start: %w", err))
	}
}

// servingCertificates asks the test's own server, because the test knows only the certificate for loopback clients.
func servingCertificates(server *rest.Config) []byte {
	connection, err := tls.Dial("tcp", strings.TrimPrefix(server.Host, "https://"), &tls.Config{InsecureSkipVerify: true})
	utilruntime.Must(err)
	defer connection.Close()
	encoded, err := cert.EncodeCertificates(connection.ConnectionState().PeerCertificates...)
	utilruntime.Must(err)
	return encoded
}

func featureGates() map[string]bool {
	gates := map[string]bool{}
	for name := range utilfeature.DefaultMutableFeatureGate.GetAll() {
		gates[string(name)] = utilfeature.DefaultFeatureGate.Enabled(name)
	}
	return gates
}

func disablesPreemption(profile config.KubeSchedulerProfile) bool {
	return profile.Plugins != nil && slices.Contains(profile.Plugins.PostFilter.Disabled, config.Plugin{Name: "DefaultPreemption"})
}

func bindingTimeoutSeconds(profiles []config.KubeSchedulerProfile) int {
	for _, profile := range profiles {
		for _, plugin := range profile.PluginConfig {
			if args, isDRA := plugin.Args.(*config.DynamicResourcesArgs); isDRA && args.BindingTimeout != nil {
				return int(args.BindingTimeout.Seconds())
			}
		}
	}
	return 0
}
