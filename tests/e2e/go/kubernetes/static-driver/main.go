// Command static-driver is a DRA driver on kubeletplugin 0.37 that publishes the slices it is given.
//
// Scenarios use it for fields of Kubernetes 1.37 that dra-example-driver does not know. Containers get one variable a
// device, in the form that dra-example-driver uses.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"

	resourceapi "k8s.io/api/resource/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/dynamic-resource-allocation/kubeletplugin"
	"k8s.io/dynamic-resource-allocation/resourceslice"
)

var (
	name   = flag.String("driver-name", "", "name of the driver")
	node   = flag.String("node-name", "", "name of the node, and of the pool")
	cdi    = flag.String("cdi-root", "", "folder of CDI specifications")
	slices = flag.String("slices", "[]", "JSON list of slices, each with devices or sharedCounters")
)

type driver struct{}

type object = map[string]any

func (driver) PrepareResourceClaims(
	_ context.Context, claims []*resourceapi.ResourceClaim,
) (map[types.UID]kubeletplugin.PrepareResult, error) {
	results := map[types.UID]kubeletplugin.PrepareResult{}
	for _, claim := range claims {
		results[claim.UID] = prepare(claim)
	}
	return results, nil
}

func prepare(claim *resourceapi.ResourceClaim) (result kubeletplugin.PrepareResult) {
	kind := *name + "/device"
	var devices []object
	for number, one := range claim.Status.Allocation.Devices.Results {
		if one.Driver != *name {
			continue
		}
		id := fmt.Sprintf("%s-%d", claim.UID, number)
		key := strings.ToUpper(strings.ReplaceAll(one.Device, "-", "_"))
		variable := fmt.Sprintf("STATIC_DEVICE_%s_RESOURCE_CLAIM=%s", key, claim.UID)
		devices = append(devices, object{"name": id, "containerEdits": object{"env": []string{variable}}})
		result.Devices = append(result.Devices, kubeletplugin.Device{
			Requests: []string{one.Request}, PoolName: one.Pool, DeviceName: one.Device,
			ShareID: one.ShareID, CDIDeviceIDs: []string{kind + "=" + id},
		})
	}
	text, err := json.Marshal(object{"cdiVersion": "0.6.0", "kind": kind, "devices": devices})
	check(err)
	result.Err = os.WriteFile(specification(claim.UID), text, 0o644)
	return result
}

func (driver) UnprepareResourceClaims(
	_ context.Context, claims []kubeletplugin.NamespacedObject,
) (map[types.UID]error, error) {
	results := map[types.UID]error{}
	for _, claim := range claims {
		results[claim.UID] = os.RemoveAll(specification(claim.UID))
	}
	return results, nil
}

func (driver) HandleError(_ context.Context, err error, message string) {
	log.Printf("%s: %v", message, err)
}

func (driver) WatchHealthStatus(ctx context.Context, _ chan<- kubeletplugin.DeviceHealthReport) error {
	<-ctx.Done()
	return nil
}

func specification(claim types.UID) string {
	return filepath.Join(*cdi, fmt.Sprintf("%s-%s.json", *name, claim))
}

func main() {
	flag.Parse()
	var pool resourceslice.Pool
	decoder := json.NewDecoder(strings.NewReader(*slices))
	decoder.DisallowUnknownFields()
	check(decoder.Decode(&pool.Slices))
	config, err := clientcmd.BuildConfigFromFlags("", os.Getenv("KUBECONFIG"))
	check(err)
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	check(os.MkdirAll(filepath.Join(kubeletplugin.KubeletPluginsDir, *name), 0o750))
	helper, err := kubeletplugin.Start(ctx, driver{}, kubeletplugin.DriverName(*name), kubeletplugin.NodeName(*node),
		kubeletplugin.KubeClient(kubernetes.NewForConfigOrDie(config)), kubeletplugin.HealthService(false))
	check(err)
	defer helper.Stop()
	check(helper.PublishResources(ctx, resourceslice.DriverResources{Pools: map[string]resourceslice.Pool{*node: pool}}))
	<-ctx.Done()
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
