// Command device-plugin serves example.com/gpu through kubelet's device plugin API.
//
// Its devices have the names that dra-example-driver gives them, so that both stand for the same hardware.
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"net"
	"os"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	api "k8s.io/kubelet/pkg/apis/deviceplugin/v1beta1"
)

const endpoint = "example-gpu.sock"

var count = flag.Int("num-devices", 8, "how many devices there are")

type plugin struct {
	api.UnimplementedDevicePluginServer
}

func (plugin) GetDevicePluginOptions(context.Context, *api.Empty) (*api.DevicePluginOptions, error) {
	return &api.DevicePluginOptions{}, nil
}

func (plugin) ListAndWatch(_ *api.Empty, stream api.DevicePlugin_ListAndWatchServer) error {
	list := &api.ListAndWatchResponse{}
	for number := range *count {
		list.Devices = append(list.Devices, &api.Device{ID: fmt.Sprintf("gpu-%d", number), Health: api.Healthy})
	}
	if err := stream.Send(list); err != nil {
		return err
	}
	<-stream.Context().Done()
	return nil
}

func (plugin) Allocate(_ context.Context, request *api.AllocateRequest) (*api.AllocateResponse, error) {
	response := &api.AllocateResponse{}
	for _, container := range request.ContainerRequests {
		variables := map[string]string{"DEVICE_PLUGIN_GPUS": strings.Join(container.DevicesIds, ",")}
		response.ContainerResponses = append(response.ContainerResponses, &api.ContainerAllocateResponse{Envs: variables})
	}
	return response, nil
}

// serve returns when the socket is gone: that is how a starting kubelet asks plugins to register again.
func serve() error {
	socket := api.DevicePluginPath + endpoint
	_ = os.Remove(socket)
	listener, err := net.Listen("unix", socket)
	if err != nil {
		return err
	}
	server := grpc.NewServer()
	api.RegisterDevicePluginServer(server, plugin{})
	go func() { _ = server.Serve(listener) }()
	defer server.Stop()
	kubelet, err := grpc.NewClient("unix://"+api.KubeletSocket, grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		return err
	}
	defer kubelet.Close()
	registration := &api.RegisterRequest{Version: api.Version, Endpoint: endpoint, ResourceName: "example.com/gpu"}
	_, err = api.NewRegistrationClient(kubelet).Register(context.Background(), registration)
	for err == nil {
		time.Sleep(100 * time.Millisecond)
		_, err = os.Stat(socket)
	}
	return err
}

func main() {
	flag.Parse()
	for {
		log.Print(serve())
		time.Sleep(200 * time.Millisecond)
	}
}
