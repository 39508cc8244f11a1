package main

import (
	"context"
	"encoding/json"
	"fmt"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	utilfeature "k8s.io/apiserver/pkg/util/feature"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/cache"
	"k8s.io/client-go/tools/events"
	"k8s.io/kubernetes/pkg/scheduler"
	"k8s.io/kubernetes/pkg/scheduler/apis/config"
	"k8s.io/kubernetes/pkg/scheduler/apis/config/scheme"
	schedulercache "k8s.io/kubernetes/pkg/scheduler/backend/cache"
	"k8s.io/kubernetes/pkg/scheduler/framework"
	schedulerprofile "k8s.io/kubernetes/pkg/scheduler/profile"
)

// configuration has feature gates and one profile of a KubeSchedulerConfiguration. Gates are global in the process:
// one that a question leaves out stays as it was.
type configuration struct {
	Gates   map[string]bool
	Profile json.RawMessage
}

// profile is a kube-scheduler that is never started. Its informers' stores are filled directly, which takes
// microseconds where waiting for informers to sync takes a tenth of a second.
type profile struct {
	framework framework.Framework
	informers informers.SharedInformerFactory
	snapshot  *schedulercache.Snapshot
	filled    map[cache.Store]bool
}

type profiles map[string]*profile

func (known profiles) activate(c configuration) (*profile, error) {
	if err := utilfeature.DefaultMutableFeatureGate.SetFromMap(c.Gates); err != nil {
		return nil, err
	}
	key := fmt.Sprint(c.Gates, string(c.Profile))
	var err error
	if known[key] == nil {
		known[key], err = newProfile(c.Profile)
	}
	return known[key], err
}

func newProfile(text json.RawMessage) (*profile, error) {
	const document = `{"apiVersion": "kubescheduler.config.k8s.io/v1", "kind": "KubeSchedulerConfiguration", "profiles": [%s]}`
	decoded, err := runtime.Decode(scheme.Codecs.UniversalDecoder(), fmt.Appendf(nil, document, text))
	if err != nil {
		return nil, err
	}
	neverCalled := kubernetes.NewForConfigOrDie(&rest.Config{})
	p := &profile{
		informers: scheduler.NewInformerFactory(neverCalled, 0, nil),
		snapshot:  schedulercache.NewEmptySnapshot(),
		filled:    map[cache.Store]bool{},
	}
	s, err := scheduler.New(context.Background(), neverCalled, p.informers, nil,
		schedulerprofile.NewRecorderFactory(events.NewBroadcaster(nil)),
		scheduler.WithProfiles(decoded.(*config.KubeSchedulerConfiguration).Profiles...),
		scheduler.WithNodeInfoSnapshot(p.snapshot),
		scheduler.WithParallelism(1),
	)
	if err != nil {
		return nil, err
	}
	p.framework = s.Profiles[v1.DefaultSchedulerName]
	return p, nil
}

// load replaces the cluster that the plugins see.
func (p *profile) load(objects []runtime.Object) error {
	for store := range p.filled {
		if err := store.Replace(nil, ""); err != nil {
			return err
		}
	}
	for _, object := range objects {
		resource, _ := meta.UnsafeGuessKindToResource(object.GetObjectKind().GroupVersionKind())
		informer, err := p.informers.ForResource(resource)
		if err != nil {
			return err
		}
		store := informer.Informer().GetStore()
		p.filled[store] = true
		if err := store.Add(object); err != nil {
			return err
		}
	}
	*p.snapshot = *snapshotOf(objects)
	return nil
}

// snapshotOf leaves out what kube-scheduler's snapshot never has: finished pods, and pods that are on no known node.
func snapshotOf(objects []runtime.Object) *schedulercache.Snapshot {
	var nodes []*v1.Node
	exists := map[string]bool{}
	for _, object := range objects {
		if node, isNode := object.(*v1.Node); isNode {
			nodes = append(nodes, node)
			exists[node.Name] = true
		}
	}
	var pods []*v1.Pod
	for _, object := range objects {
		pod, isPod := object.(*v1.Pod)
		if isPod && exists[pod.Spec.NodeName] && pod.Status.Phase != v1.PodSucceeded && pod.Status.Phase != v1.PodFailed {
			pods = append(pods, pod)
		}
	}
	return schedulercache.NewSnapshot(pods, nodes)
}
