{{/*
Fails if the cluster has the `owner`'s version of a `definition`, as other_owner in dra_cli/manifests/shipped_files.py
judges it. Leaving it out instead could make Helm delete it, where an earlier revision of the release has it.
*/}}
{{- define "dra.refuseForeignCrd" -}}
{{- $name := .definition.metadata.name -}}
{{- $isForeign := false -}}
{{- $first := "" -}}
{{- with lookup "apiextensions.k8s.io/v1" "CustomResourceDefinition" "" $name -}}
  {{- $isForeign = ne (dig "labels" "app.kubernetes.io/part-of" "" .metadata) "dra-scheduler" -}}
  {{- range .metadata.managedFields -}}
    {{- $annotations := dig "fieldsV1" "f:metadata" "f:annotations" dict . -}}
    {{- if and (hasKey (dig "fieldsV1" "f:spec" dict .) "f:versions") (hasKey $annotations "f:controller-gen.kubebuilder.io/version") -}}
      {{- $isForeign = true -}}
    {{- end -}}
  {{- end -}}
  {{- if and $.root.Release.IsUpgrade (ne (dig "annotations" "helm.sh/resource-policy" "" .metadata) "keep") -}}
    {{- $first = " If this release once installed these CRDs, first annotate each with helm.sh/resource-policy=keep, or Helm deletes it." -}}
  {{- end -}}
{{- else -}}
  {{- /* Argo CD looks nothing up, but names the APIs of the cluster. We install none of these. */ -}}
  {{- $signs := dict "kai" (list "kai.scheduler/v1") "karpenter" (list "karpenter.sh/v1alpha1" "karpenter.k8s.aws/v1" "karpenter.azure.com/v1beta1") -}}
  {{- $apis := .root.Capabilities.APIVersions -}}
  {{- if $apis.Has (printf "%s/%s" .definition.spec.group (first .definition.spec.versions).name) -}}
    {{- /* Before our first installation, the API can only be another program's. */ -}}
    {{- $isForeign = not ($apis.Has "dra-scheduler.dev/v1alpha1") -}}
    {{- range index $signs .owner }}{{ $isForeign = or $isForeign ($apis.Has .) }}{{ end -}}
  {{- end -}}
{{- end -}}
{{- if $isForeign -}}
  {{- $program := index (dict "kai" "KAI" "karpenter" "Karpenter") .owner -}}
  {{- fail (printf "the CRD %s is %s's. To keep its CRDs, set crds.%s=false.%s To replace them, add %s to crds.replace, and use --take-ownership." $name $program .owner $first .owner) -}}
{{- end -}}
{{- end }}
