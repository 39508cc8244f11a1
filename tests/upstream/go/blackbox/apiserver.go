package blackbox

import (
	"strings"
	"testing"

	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/kubernetes/cmd/kube-apiserver/app/options"
	apiservertesting "k8s.io/kubernetes/cmd/kube-apiserver/app/testing"
	"k8s.io/kubernetes/test/integration/framework"
)

// StartAPIServer replaces framework.StartTestServer, whose server has no custom resources. Of the setup it takes
// what the scheduler's tests use: admission plugins that are off, and API versions that are on.
func StartAPIServer(t *testing.T, setup framework.TestServerSetup) (kubernetes.Interface, *rest.Config, framework.TearDownFunc) {
	wanted := options.NewServerRunOptions()
	setup.ModifyServerRunOptions(wanted)
	flags := append(framework.DefaultTestServerFlags(),
		"--authorization-mode=Node,RBAC",
		"--disable-admission-plugins="+strings.Join(wanted.Admission.GenericAdmission.DisablePlugins, ","),
		"--runtime-config="+wanted.APIEnablement.RuntimeConfig.String(),
	)
	instance := &apiservertesting.TestServerInstanceOptions{DisableInvariantChecks: true}
	server := apiservertesting.StartTestServerOrDie(t, instance, flags, framework.SharedEtcd())
	return kubernetes.NewForConfigOrDie(server.ClientConfig), server.ClientConfig, framework.TearDownFunc(server.TearDownFn)
}
