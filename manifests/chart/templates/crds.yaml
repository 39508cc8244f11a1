{{- /* Templates, because Helm never upgrades what is in a chart's crds/ folder. */}}
{{- $owners := dict "dra-scheduler.dev" "own" "scheduling.run.ai" "kai" "kai.scheduler" "kai" "karpenter.sh" "karpenter" }}
{{- range $path, $_ := .Files.Glob "files/crds/*.yaml" }}
{{- $definition := $.Files.Get $path | fromYaml }}
{{- if index $.Values.crds (index $owners $definition.spec.group) }}
{{- $_ := set $definition.metadata "annotations" (merge (dict "helm.sh/resource-policy" "keep") ($definition.metadata.annotations | default dict)) }}
---
{{ toYaml $definition }}
{{- end }}
{{- end }}
