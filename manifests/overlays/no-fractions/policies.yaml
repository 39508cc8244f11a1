# Generated from manifests/chart by `python -m dra_manifests`.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: dra-scheduler-jobs
spec:
  variables:
  - name: addsRule
    expression: 'false'
  - name: kind
    expression: request.resource.resource
  - name: names
    expression: '["dra-scheduler"]'
  - name: allDevices
    expression: 'false'
  - name: fractions
    expression: 'true'
  - name: resources
    expression: '["*/*gpu*","nvidia.com/*","amd.com/*","gpu.intel.com/*","habana.ai/*","aws.amazon.com/neuron*","google.com/tpu","huawei.com/Ascend*"]'
  - name: tenantLabel
    expression: '"dra-scheduler.dev/queue"'
  - name: tenants
    expression: 'true'
  - name: job
    expression: 'variables.kind == ''jobs'' ? object.spec : variables.kind == ''cronjobs'' ? object.spec.jobTemplate.spec
      : object.spec.replicatedJobs[size(object.spec.replicatedJobs) - 1].template.spec'
  - name: devices
    expression: '''^('' + (variables.resources + [''deviceclass.resource.kubernetes.io/*'']).join(''|'').replace(''.'', ''[.]'').replace(''*'',
      ''.*'') + '')$'''
  - name: hasDevices
    expression: size(variables.job.template.spec.?resourceClaims.orValue([])) > 0 || (variables.job.template.spec.?initContainers.orValue([])
      + variables.job.template.spec.?containers.orValue([])).exists(one, [one.?resources.limits.orValue({}), one.?resources.requests.orValue({})].exists(asked,
      asked.exists(name, name.matches(variables.devices) && string(asked[name]) != '0')))
  - name: resourceNames
    expression: (variables.job.template.spec.?initContainers.orValue([]) + variables.job.template.spec.?containers.orValue([])).map(one,
      [one.?resources.limits.orValue({}), one.?resources.requests.orValue({})].map(asked, asked.filter(name, string(asked[name])
      != '0'))).map(both, both[0] + both[1])
  - name: needsFraction
    expression: '[''gpu-fraction'', ''gpu-memory''].exists(key, variables.job.template.?metadata.?annotations[?key].orValue('''')
      != '''') && !variables.resourceNames.exists(names, names.exists(name, name.matches(''gpu|/mig-'')))'
  - name: isTenant
    expression: namespaceObject.metadata.?labels[variables.tenantLabel].hasValue()
  - name: exempt
    expression: namespaceObject.metadata.?labels['dra-scheduler.dev/exempt'].orValue('') == 'true' || !variables.isTenant
      && (variables.job.template.?metadata.?labels[?'dra-scheduler.dev/exempt'].orValue('') == 'true' || variables.resourceNames.exists(names,
      names.exists(name, name in ['nvidia.com/gpumem', 'nvidia.com/gpumem-percentage', 'nvidia.com/gpucores'])))
  - name: asks
    expression: variables.hasDevices || has(variables.job.template.spec.schedulingGroup)
  - name: isOperator
    expression: variables.job.template.?metadata.?labels[?'app.kubernetes.io/part-of'].orValue('') == 'dra-scheduler' && !variables.hasDevices
  - name: mark
    expression: 'variables.job.template.spec.?schedulerName.orValue(''default-scheduler'') != ''default-scheduler'' || request.namespace
      == ''kube-system'' || variables.isOperator || variables.exempt ? '''' : namespaceObject.metadata.?labels[''dra-scheduler.dev/opt-in''].orValue('''')
      == ''true'' || variables.fractions && variables.needsFraction || (variables.tenants || variables.allDevices) && variables.isTenant
      && variables.asks ? ''opted-in'' : !variables.allDevices || variables.job.template.spec.?priorityClassName.orValue('''').startsWith(''system-'')
      || !variables.asks ? '''' : variables.job.template.?metadata.?labels[?''kai.scheduler/queue''].orValue('''') != ''''
      ? ''opted-in'' : ''guest'''
  - name: ours
    expression: variables.job.template.spec.?schedulerName.orValue('default-scheduler') in variables.names || variables.mark
      != ''
  - name: acceptsRetries
    expression: variables.job.template.spec.?restartPolicy.orValue('') == 'Never' && variables.job.?backoffLimit.orValue(6)
      > 0 && variables.job.?backoffLimitPerIndex.orValue(1) > 0
  - name: isSafe
    expression: has(variables.job.podFailurePolicy) || !variables.ours || variables.kind == 'jobsets' && has(object.spec.failurePolicy)
      || variables.kind == 'cronjobs' && variables.addsRule && variables.acceptsRetries
