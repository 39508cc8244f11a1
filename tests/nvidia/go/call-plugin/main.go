// Makes one of kubelet's two calls to a DRA plugin, and prints the answer for the claim as JSON.
//
//	call-plugin SOCKET prepare|unprepare NAMESPACE NAME UID
package main

import (
	"context"
	"encoding/json"
	"log"
	"os"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	dra "k8s.io/kubelet/pkg/apis/dra/v1"
)

const kubeletTimeout = 45 * time.Second

func call(socket, verb string, claim *dra.Claim) (any, error) {
	connection, err := grpc.NewClient("unix://"+socket, grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		return nil, err
	}
	defer connection.Close()
	ctx, cancel := context.WithTimeout(context.Background(), kubeletTimeout)
	defer cancel()
	plugin, claims := dra.NewDRAPluginClient(connection), []*dra.Claim{claim}
	if verb == "prepare" {
		answer, err := plugin.NodePrepareResources(ctx, &dra.NodePrepareResourcesRequest{Claims: claims})
		return answer.GetClaims()[claim.Uid], err
	}
	answer, err := plugin.NodeUnprepareResources(ctx, &dra.NodeUnprepareResourcesRequest{Claims: claims})
	return answer.GetClaims()[claim.Uid], err
}

func main() {
	answer, err := call(os.Args[1], os.Args[2], &dra.Claim{Namespace: os.Args[3], Name: os.Args[4], Uid: os.Args[5]})
	if err == nil {
		err = json.NewEncoder(os.Stdout).Encode(answer)
	}
	if err != nil {
		log.Fatal(err)
	}
}
