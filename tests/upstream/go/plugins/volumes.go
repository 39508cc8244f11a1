package main

import (
	v1 "k8s.io/api/core/v1"
	"k8s.io/klog/v2"
	fwk "k8s.io/kube-scheduler/framework"
	"k8s.io/kubernetes/pkg/scheduler/framework/plugins/volumebinding"
)

// provision is a claim that would be provisioned, and the CSIStorageCapacity that it was checked against, if any.
type provision struct {
	Claim    string `json:"claim"`
	Capacity string `json:"capacity"`
}

// provisionsOf has the nodes on which all volumes of the pod fit. Why others do not is among the refusals.
func provisionsOf(binder volumebinding.SchedulerVolumeBinder, pod *v1.Pod, nodes []fwk.NodeInfo) map[string][]provision {
	claims, err := binder.GetPodVolumeClaims(klog.Background(), pod)
	if err != nil {
		return nil
	}
	byNode := map[string][]provision{}
	for _, node := range nodes {
		volumes, conflicts, err := binder.FindPodVolumes(klog.Background(), pod, claims, node.Node())
		if err != nil || len(conflicts) > 0 {
			continue
		}
		for _, dynamic := range volumes.DynamicProvisions {
			one := provision{Claim: dynamic.PVC.Name}
			if dynamic.NodeCapacity != nil {
				one.Capacity = dynamic.NodeCapacity.Name
			}
			byNode[node.Node().Name] = append(byNode[node.Node().Name], one)
		}
	}
	return byNode
}
