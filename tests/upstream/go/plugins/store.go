package main

import (
	"context"
	"fmt"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"k8s.io/kubernetes/pkg/api/legacyscheme"
	podutil "k8s.io/kubernetes/pkg/api/pod"
	_ "k8s.io/kubernetes/pkg/apis/apps/install"
	"k8s.io/kubernetes/pkg/apis/core"
	_ "k8s.io/kubernetes/pkg/apis/core/install"
	"k8s.io/kubernetes/pkg/apis/core/validation"
	"k8s.io/kubernetes/pkg/apis/storage"
	_ "k8s.io/kubernetes/pkg/apis/storage/install"
	storagevalidation "k8s.io/kubernetes/pkg/apis/storage/validation"
	podregistry "k8s.io/kubernetes/pkg/registry/core/pod"
)

// stored has the objects with an API server's defaults, and what its validation would object to.
type stored struct {
	Objects []runtime.Object `json:"objects"`
	Invalid []string         `json:"invalid,omitempty"`
}

func decode(text []byte) (runtime.Object, error) {
	return runtime.Decode(legacyscheme.Codecs.UniversalDeserializer(), text)
}

func store(objects []runtime.Object) (*stored, error) {
	result := &stored{Objects: objects}
	for _, object := range objects {
		legacyscheme.Scheme.Default(object)
		internal, err := legacyscheme.Scheme.ConvertToVersion(object, runtime.InternalGroupVersioner)
		if err != nil {
			return nil, err
		}
		if pod, isPod := internal.(*core.Pod); isPod {
			// Merges matchLabelKeys into selectors. It also resets the status, so only the spec is taken over.
			podregistry.Strategy.PrepareForCreate(context.Background(), pod)
			if err := legacyscheme.Scheme.Convert(&pod.Spec, &object.(*v1.Pod).Spec, nil); err != nil {
				return nil, err
			}
		}
		for _, problem := range validate(internal) {
			result.Invalid = append(result.Invalid, fmt.Sprintf("%T: %v", object, problem))
		}
	}
	return result, nil
}

func validate(internal runtime.Object) field.ErrorList {
	switch o := internal.(type) {
	case *core.Pod:
		options := podutil.GetValidationOptionsFromPodSpecAndMeta(&o.Spec, nil, &o.ObjectMeta, nil)
		options.ResourceIsPod = true
		return validation.ValidatePodCreate(o, options)
	case *core.Node:
		return validation.ValidateNode(o)
	case *core.PersistentVolume:
		return validation.ValidatePersistentVolume(o, validation.ValidationOptionsForPersistentVolume(o, nil))
	case *core.PersistentVolumeClaim:
		return validation.ValidatePersistentVolumeClaim(o, validation.ValidationOptionsForPersistentVolumeClaim(o, nil))
	case *storage.StorageClass:
		return storagevalidation.ValidateStorageClass(o)
	}
	return nil
}
