package main

import (
	"context"
	"slices"

	v1 "k8s.io/api/core/v1"
	fwk "k8s.io/kube-scheduler/framework"
	"k8s.io/kubernetes/pkg/scheduler/framework"
	"k8s.io/kubernetes/pkg/scheduler/framework/plugins/volumebinding"
)

// evaluation is one scheduling cycle without its choice of a node.
type evaluation struct {
	// Refusals has every node: the message of each plugin that refuses it.
	Refusals map[string]map[string]string `json:"refusals"`
	// Scores has every feasible node: the weighted score of each plugin that was not skipped.
	Scores map[string]map[string]int64 `json:"scores"`
	// Weights has every plugin that scores.
	Weights map[string]int32 `json:"weights"`
	// Provisions are by node.
	Provisions map[string][]provision `json:"provisions,omitempty"`
}

func (p *profile) evaluate(pod *v1.Pod, refused map[string]string) (*evaluation, error) {
	ctx, state := context.Background(), framework.NewCycleState()
	nodes, err := p.snapshot.NodeInfos().List()
	if err != nil {
		return nil, err
	}
	result := &evaluation{Refusals: map[string]map[string]string{}, Weights: map[string]int32{}}
	for _, plugin := range p.framework.ListPlugins().Score.Enabled {
		result.Weights[plugin.Name] = plugin.Weight
	}
	for _, node := range nodes {
		result.Refusals[node.Node().Name] = map[string]string{}
	}
	for name, plugin := range refused {
		result.Refusals[name][plugin] = "decided otherwise"
	}
	// RunFilterPlugins stops at the first refusal. The framework hands out its plugins only as enqueue extensions.
	for _, plugin := range p.framework.EnqueueExtensions() {
		if volumes, isVolumeBinding := plugin.(*volumebinding.VolumeBinding); isVolumeBinding {
			result.Provisions = provisionsOf(volumes.Binder, pod, nodes)
		}
		if filter, isFilter := plugin.(fwk.FilterPlugin); isFilter {
			for name, message := range refusedBy(ctx, filter, state, pod, nodes) {
				result.Refusals[name][filter.Name()] = message
			}
		}
	}
	feasible := slices.DeleteFunc(slices.Clone(nodes), func(node fwk.NodeInfo) bool {
		return len(result.Refusals[node.Node().Name]) > 0
	})
	result.Scores, err = p.score(ctx, state, pod, feasible)
	return result, err
}

// refusedBy returns a message by node. An error counts as a refusal: the pod is not scheduled either way.
func refusedBy(ctx context.Context, plugin fwk.FilterPlugin, state fwk.CycleState, pod *v1.Pod, nodes []fwk.NodeInfo) map[string]string {
	var allowed *fwk.PreFilterResult
	var prepared *fwk.Status
	if preFilter, hasPreFilter := plugin.(fwk.PreFilterPlugin); hasPreFilter {
		allowed, prepared = preFilter.PreFilter(ctx, state, pod, nodes)
	}
	if prepared.IsSkip() {
		return nil
	}
	refused := map[string]string{}
	for _, node := range nodes {
		name, status := node.Node().Name, prepared
		if status.IsSuccess() {
			status = plugin.Filter(ctx, state, pod, node)
		}
		if !status.IsSuccess() {
			refused[name] = status.Message()
		} else if !allowed.AllNodes() && !allowed.NodeNames.Has(name) {
			refused[name] = "left out by PreFilter"
		}
	}
	return refused
}

func (p *profile) score(ctx context.Context, state fwk.CycleState, pod *v1.Pod, nodes []fwk.NodeInfo) (map[string]map[string]int64, error) {
	scores := map[string]map[string]int64{}
	if len(nodes) == 0 {
		return scores, nil
	}
	if status := p.framework.RunPreScorePlugins(ctx, state, pod, nodes); !status.IsSuccess() {
		return nil, status.AsError()
	}
	scored, status := p.framework.RunScorePlugins(ctx, state, pod, nodes)
	for _, node := range scored {
		scores[node.Name] = map[string]int64{}
		for _, plugin := range node.Scores {
			scores[node.Name][plugin.Name] = plugin.Score
		}
	}
	return scores, status.AsError()
}
