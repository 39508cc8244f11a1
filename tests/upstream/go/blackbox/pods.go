package blackbox

import (
	"context"
	"sync"

	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/cache"
	podutil "k8s.io/kubernetes/pkg/api/v1/pod"
)

// RecordNominations keeps, by pod name, the nominatedNodeName that the pod had last before its Binding.
func RecordNominations(factory informers.SharedInformerFactory, nominations *sync.Map) {
	_, err := factory.Core().V1().Pods().Informer().AddEventHandler(cache.ResourceEventHandlerFuncs{
		UpdateFunc: func(_, updated any) {
			if pod := updated.(*v1.Pod); pod.Spec.NodeName == "" {
				nominations.Store(pod.Name, pod.Status.NominatedNodeName)
			}
		},
	})
	utilruntime.Must(err)
}

// IsHeldBack reports whether the scheduler has seen the pod and left it pending.
func IsHeldBack(ctx context.Context, client kubernetes.Interface, namespace, name string) (bool, error) {
	pod, err := client.CoreV1().Pods(namespace).Get(ctx, name, metav1.GetOptions{})
	if err != nil {
		return false, err
	}
	_, condition := podutil.GetPodCondition(&pod.Status, v1.PodScheduled)
	return condition != nil && condition.Status == v1.ConditionFalse, nil
}
