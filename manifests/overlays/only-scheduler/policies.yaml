# Generated from manifests/chart by `python -m dra_manifests`.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: dra-scheduler-fractions
spec:
  matchConditions:
  - name: scheduler-name
    expression: object.spec.schedulerName in ["default-scheduler","dra-scheduler"] || object.spec.schedulerName == 'default-scheduler'
  - name: annotated
    expression: '[''gpu-fraction'', ''gpu-memory'', ''gpu-fraction-num-devices''].exists(key, object.metadata.?annotations[key].orValue('''')
      != '''')'
  variables:
  - name: ours
    expression: object.spec.schedulerName in ["default-scheduler","dra-scheduler"] || object.spec.schedulerName != 'default-scheduler'
  - name: isGuest
    expression: object.metadata.?annotations['dra-scheduler.dev/guest'].orValue('') == 'true'
  - name: container
    expression: string(object.metadata.?annotations['gpu-fraction-container-name'].orValue(''))
  - name: count
    expression: string(object.metadata.?annotations['gpu-fraction-num-devices'].orValue(''))
  - name: fraction
    expression: string(object.metadata.?annotations['gpu-fraction'].orValue(''))
  - name: memory
    expression: string(object.metadata.?annotations['gpu-memory'].orValue(''))
  - name: containers
    expression: object.spec.?initContainers.orValue([]) + object.spec.?containers.orValue([])
  - name: shown
    expression: '[variables.fraction, variables.memory, variables.count, variables.container].map(text, "''" + (size(text)
      > 63 ? text.substring(0, 63) : text).replace(''\n'', ''\\n'') + "''")'
  - name: problem
    expression: '!variables.fraction.matches(''^(0?[.]0*[1-9][0-9]*)?$'') || !variables.fraction.matches(''^(0?[.].{1,18})?$'')
      ? ''annotation gpu-fraction: expected a decimal number above 0 and below 1, such as 0.5, got '' + variables.shown[0]
      : !variables.memory.matches(''^([1-9][0-9]{0,8})?$'') ? ''annotation gpu-memory: expected a whole number of MiB above
      0, such as 2000, got '' + variables.shown[1] : !variables.count.matches(''^([1-9]|[12][0-9]|3[0-2])?$'') ? ''annotation
      gpu-fraction-num-devices: expected a whole number from 1 to 32, got '' + variables.shown[2] : variables.fraction ==
      '''' && variables.memory == '''' ? ''expected the annotation gpu-fraction or gpu-memory, got only gpu-fraction-num-devices''
      : variables.fraction != '''' && variables.memory != '''' ? ''expected the annotation gpu-fraction or gpu-memory, got
      both'' : variables.containers.exists(one, one.?resources.limits[''nvidia.com/gpu''].hasValue() || one.?resources.requests[''nvidia.com/gpu''].hasValue())
      ? ''expected the annotation '' + (variables.memory == '''' ? ''gpu-fraction'' : ''gpu-memory'') + '' or a request for
      nvidia.com/gpu, got both'' : variables.container != '''' && !variables.containers.exists(one, one.?name.orValue('''')
      == variables.container) ? ''annotation gpu-fraction-container-name: expected a container of the pod, got '' + variables.shown[3]
      : '''''
  - name: template
    expression: '(variables.fraction == '''' ? ''gpu-memory-'' + variables.memory : ''gpu-fraction-'' + (variables.fraction.startsWith(''.'')
      ? ''0'' : '''') + variables.fraction) + (variables.count in ['''', ''1''] ? '''' : ''-x'' + variables.count)'
  - name: list
    expression: 'object.spec.?initContainers.orValue([]).exists(one, one.name == variables.container) ? ''initContainers''
      : ''containers'''
  - name: candidates
    expression: 'variables.list == ''containers'' ? object.spec.containers : object.spec.initContainers'
  - name: index
    expression: 'variables.container == '''' ? 0 : variables.candidates.map(one, string(one.name)).indexOf(variables.container)'
  - name: claims
    expression: variables.candidates[variables.index].?resources.claims.orValue([])
  - name: path
    expression: '''/spec/'' + variables.list + ''/'' + string(variables.index)'
  - name: env
    expression: variables.candidates[variables.index].?env.orValue([])
  - name: portion
    expression: 'variables.env.exists(one, one.?name.orValue('''') == ''GPU_PORTION'') ? '''' : (variables.fraction.startsWith(''.'')
      ? ''0'' : '''') + variables.fraction'
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: dra-scheduler-guests
spec:
  variables:
  - name: scheduler
    expression: '"dra-scheduler"'
  - name: allDevices
    expression: 'false'
  - name: fractions
    expression: 'true'
  - name: nodeSelector
    expression: '{}'
  - name: resources
    expression: '["*/*gpu*","nvidia.com/*","amd.com/*","gpu.intel.com/*","habana.ai/*","aws.amazon.com/neuron*","google.com/tpu","huawei.com/Ascend*"]'
  - name: tenantLabel
    expression: '"dra-scheduler.dev/queue"'
  - name: tenants
    expression: 'true'
  - name: tolerations
    expression: '[]'
  - name: devices
    expression: '''^('' + (variables.resources + [''deviceclass.resource.kubernetes.io/*'']).join(''|'').replace(''.'', ''[.]'').replace(''*'',
      ''.*'') + '')$'''
  - name: hasDevices
    expression: size(object.spec.?resourceClaims.orValue([])) > 0 || (object.spec.?initContainers.orValue([]) + object.spec.?containers.orValue([])).exists(one,
      [one.?resources.limits.orValue({}), one.?resources.requests.orValue({})].exists(asked, asked.exists(name, name.matches(variables.devices)
      && string(asked[name]) != '0')))
  - name: resourceNames
    expression: (object.spec.?initContainers.orValue([]) + object.spec.?containers.orValue([])).map(one, [one.?resources.limits.orValue({}),
      one.?resources.requests.orValue({})].map(asked, asked.filter(name, string(asked[name]) != '0'))).map(both, both[0] +
      both[1])
  - name: needsFraction
    expression: '[''gpu-fraction'', ''gpu-memory''].exists(key, object.?metadata.?annotations[?key].orValue('''') != '''')
      && !variables.resourceNames.exists(names, names.exists(name, name.matches(''gpu|/mig-'')))'
  - name: isTenant
    expression: namespaceObject.metadata.?labels[variables.tenantLabel].hasValue()
  - name: exempt
    expression: namespaceObject.metadata.?labels['dra-scheduler.dev/exempt'].orValue('') == 'true' || !variables.isTenant
      && (object.?metadata.?labels[?'dra-scheduler.dev/exempt'].orValue('') == 'true' || variables.resourceNames.exists(names,
      names.exists(name, name in ['nvidia.com/gpumem', 'nvidia.com/gpumem-percentage', 'nvidia.com/gpucores'])))
  - name: asks
    expression: variables.hasDevices || has(object.spec.schedulingGroup)
  - name: isOperator
    expression: object.?metadata.?labels[?'app.kubernetes.io/part-of'].orValue('') == 'dra-scheduler' && !variables.hasDevices
  - name: mark
    expression: 'object.spec.?schedulerName.orValue(''default-scheduler'') != ''default-scheduler'' || request.namespace ==
      ''kube-system'' || variables.isOperator || variables.exempt ? '''' : namespaceObject.metadata.?labels[''dra-scheduler.dev/opt-in''].orValue('''')
      == ''true'' || variables.fractions && variables.needsFraction || (variables.tenants || variables.allDevices) && variables.isTenant
      && variables.asks ? ''opted-in'' : !variables.allDevices || object.spec.?priorityClassName.orValue('''').startsWith(''system-'')
      || !variables.asks ? '''' : object.?metadata.?labels[?''kai.scheduler/queue''].orValue('''') != '''' ? ''opted-in''
      : ''guest'''
  - name: isServed
    expression: params == null || params.?endpoints.orValue(null) != null && params.endpoints.exists(one, one.?conditions.serving.orValue(true))
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: dra-scheduler-jobs
spec:
  variables:
  - name: names
    expression: '["default-scheduler","dra-scheduler"]'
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
    expression: object.spec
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
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: dra-scheduler-opt-in
spec:
  variables:
  - name: scheduler
    expression: '"dra-scheduler"'
  - name: allDevices
    expression: 'false'
  - name: fractions
    expression: 'true'
  - name: nodeSelector
    expression: '{}'
  - name: resources
    expression: '["*/*gpu*","nvidia.com/*","amd.com/*","gpu.intel.com/*","habana.ai/*","aws.amazon.com/neuron*","google.com/tpu","huawei.com/Ascend*"]'
  - name: tenantLabel
    expression: '"dra-scheduler.dev/queue"'
  - name: tenants
    expression: 'true'
  - name: tolerations
    expression: '[]'
  - name: devices
    expression: '''^('' + (variables.resources + [''deviceclass.resource.kubernetes.io/*'']).join(''|'').replace(''.'', ''[.]'').replace(''*'',
      ''.*'') + '')$'''
  - name: hasDevices
    expression: size(object.spec.?resourceClaims.orValue([])) > 0 || (object.spec.?initContainers.orValue([]) + object.spec.?containers.orValue([])).exists(one,
      [one.?resources.limits.orValue({}), one.?resources.requests.orValue({})].exists(asked, asked.exists(name, name.matches(variables.devices)
      && string(asked[name]) != '0')))
  - name: resourceNames
    expression: (object.spec.?initContainers.orValue([]) + object.spec.?containers.orValue([])).map(one, [one.?resources.limits.orValue({}),
      one.?resources.requests.orValue({})].map(asked, asked.filter(name, string(asked[name]) != '0'))).map(both, both[0] +
      both[1])
  - name: needsFraction
    expression: '[''gpu-fraction'', ''gpu-memory''].exists(key, object.?metadata.?annotations[?key].orValue('''') != '''')
      && !variables.resourceNames.exists(names, names.exists(name, name.matches(''gpu|/mig-'')))'
  - name: isTenant
    expression: namespaceObject.metadata.?labels[variables.tenantLabel].hasValue()
  - name: exempt
    expression: namespaceObject.metadata.?labels['dra-scheduler.dev/exempt'].orValue('') == 'true' || !variables.isTenant
      && (object.?metadata.?labels[?'dra-scheduler.dev/exempt'].orValue('') == 'true' || variables.resourceNames.exists(names,
      names.exists(name, name in ['nvidia.com/gpumem', 'nvidia.com/gpumem-percentage', 'nvidia.com/gpucores'])))
  - name: asks
    expression: variables.hasDevices || has(object.spec.schedulingGroup)
  - name: isOperator
    expression: object.?metadata.?labels[?'app.kubernetes.io/part-of'].orValue('') == 'dra-scheduler' && !variables.hasDevices
  - name: mark
    expression: 'object.spec.?schedulerName.orValue(''default-scheduler'') != ''default-scheduler'' || request.namespace ==
      ''kube-system'' || variables.isOperator || variables.exempt ? '''' : namespaceObject.metadata.?labels[''dra-scheduler.dev/opt-in''].orValue('''')
      == ''true'' || variables.fractions && variables.needsFraction || (variables.tenants || variables.allDevices) && variables.isTenant
      && variables.asks ? ''opted-in'' : !variables.allDevices || object.spec.?priorityClassName.orValue('''').startsWith(''system-'')
      || !variables.asks ? '''' : object.?metadata.?labels[?''kai.scheduler/queue''].orValue('''') != '''' ? ''opted-in''
      : ''guest'''
  - name: named
    expression: object.spec.schedulerName in ["dra-scheduler"]
  - name: ours
    expression: variables.mark == 'opted-in' || variables.named && !variables.isOperator && object.spec.schedulerName != 'default-scheduler'
  - name: missingLabels
    expression: 'object.metadata.?annotations[''dra-scheduler.dev/guest''].orValue('''') == ''true'' ? [] : dyn(variables.nodeSelector).filter(key,
      !object.spec.?nodeSelector[key].hasValue())'
  - name: missingTolerations
    expression: dyn(variables.tolerations).filter(own, !object.spec.?tolerations.orValue([]).exists(one, one.?key.orValue('')
      == own.key && one.?operator.orValue('Equal') == own.?operator.orValue('Equal') && one.?value.orValue('') == own.?value.orValue('')
      && one.?effect.orValue('') == own.?effect.orValue('') && !has(one.tolerationSeconds)))
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: dra-scheduler-fractions
spec:
  matchConditions:
  - name: scheduler-name
    expression: object.spec.schedulerName in ["default-scheduler","dra-scheduler"] || object.spec.schedulerName == 'default-scheduler'
  - name: annotated
    expression: '[''gpu-fraction'', ''gpu-memory'', ''gpu-fraction-num-devices''].exists(key, object.metadata.?annotations[key].orValue('''')
      != '''')'
  variables:
  - name: ours
    expression: object.spec.schedulerName in ["default-scheduler","dra-scheduler"] || object.spec.schedulerName != 'default-scheduler'
  - name: isGuest
    expression: object.metadata.?annotations['dra-scheduler.dev/guest'].orValue('') == 'true'
  - name: container
    expression: string(object.metadata.?annotations['gpu-fraction-container-name'].orValue(''))
  - name: count
    expression: string(object.metadata.?annotations['gpu-fraction-num-devices'].orValue(''))
  - name: fraction
    expression: string(object.metadata.?annotations['gpu-fraction'].orValue(''))
  - name: memory
    expression: string(object.metadata.?annotations['gpu-memory'].orValue(''))
  - name: containers
    expression: object.spec.?initContainers.orValue([]) + object.spec.?containers.orValue([])
  - name: shown
    expression: '[variables.fraction, variables.memory, variables.count, variables.container].map(text, "''" + (size(text)
      > 63 ? text.substring(0, 63) : text).replace(''\n'', ''\\n'') + "''")'
  - name: problem
    expression: '!variables.fraction.matches(''^(0?[.]0*[1-9][0-9]*)?$'') || !variables.fraction.matches(''^(0?[.].{1,18})?$'')
      ? ''annotation gpu-fraction: expected a decimal number above 0 and below 1, such as 0.5, got '' + variables.shown[0]
      : !variables.memory.matches(''^([1-9][0-9]{0,8})?$'') ? ''annotation gpu-memory: expected a whole number of MiB above
      0, such as 2000, got '' + variables.shown[1] : !variables.count.matches(''^([1-9]|[12][0-9]|3[0-2])?$'') ? ''annotation
      gpu-fraction-num-devices: expected a whole number from 1 to 32, got '' + variables.shown[2] : variables.fraction ==
      '''' && variables.memory == '''' ? ''expected the annotation gpu-fraction or gpu-memory, got only gpu-fraction-num-devices''
      : variables.fraction != '''' && variables.memory != '''' ? ''expected the annotation gpu-fraction or gpu-memory, got
      both'' : variables.containers.exists(one, one.?resources.limits[''nvidia.com/gpu''].hasValue() || one.?resources.requests[''nvidia.com/gpu''].hasValue())
      ? ''expected the annotation '' + (variables.memory == '''' ? ''gpu-fraction'' : ''gpu-memory'') + '' or a request for
      nvidia.com/gpu, got both'' : variables.container != '''' && !variables.containers.exists(one, one.?name.orValue('''')
      == variables.container) ? ''annotation gpu-fraction-container-name: expected a container of the pod, got '' + variables.shown[3]
      : '''''
  - name: tenantLabel
    expression: '"dra-scheduler.dev/queue"'
  - name: resourceNames
    expression: (object.spec.?initContainers.orValue([]) + object.spec.?containers.orValue([])).map(one, [one.?resources.limits.orValue({}),
      one.?resources.requests.orValue({})].map(asked, asked.filter(name, string(asked[name]) != '0'))).map(both, both[0] +
      both[1])
  - name: needsFraction
    expression: '[''gpu-fraction'', ''gpu-memory''].exists(key, object.?metadata.?annotations[?key].orValue('''') != '''')
      && !variables.resourceNames.exists(names, names.exists(name, name.matches(''gpu|/mig-'')))'
  - name: isTenant
    expression: namespaceObject.metadata.?labels[variables.tenantLabel].hasValue()
  - name: exempt
    expression: namespaceObject.metadata.?labels['dra-scheduler.dev/exempt'].orValue('') == 'true' || !variables.isTenant
      && (object.?metadata.?labels[?'dra-scheduler.dev/exempt'].orValue('') == 'true' || variables.resourceNames.exists(names,
      names.exists(name, name in ['nvidia.com/gpumem', 'nvidia.com/gpumem-percentage', 'nvidia.com/gpucores'])))
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: dra-scheduler-jobs
spec:
  variables:
  - name: addsRule
    expression: 'true'
  - name: kind
    expression: request.resource.resource
  - name: names
    expression: '["default-scheduler","dra-scheduler"]'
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
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: dra-scheduler-tenants
spec:
  variables:
  - name: sharedQueues
    expression: '[]'
  - name: sharesAll
    expression: '''*'' in variables.sharedQueues'
  - name: own
    expression: string(namespaceObject.metadata.labels['dra-scheduler.dev/queue'])
  - name: allowed
    expression: variables.sharedQueues + ['', variables.own]
  - name: ofNamespace
    expression: '''dra-scheduler.dev/queue'' in namespaceObject.metadata.labels ? string(namespaceObject.metadata.labels[''dra-scheduler.dev/queue''])
      : '''''
  - name: queueLabels
    expression: 'variables.ofNamespace == '''' ? [''kai.scheduler/queue'', ''project''] : [''kai.scheduler/queue'']'
  - name: mayNameNone
    expression: 'variables.sharesAll || (variables.ofNamespace == '''' ? ''default-queue'' : variables.ofNamespace) in variables.allowed'
  - name: isSemiPreemptible
    expression: oldObject != null && (oldObject.?spec.preemptibility.orValue('') == 'semi-preemptible' || oldObject.metadata.?labels['kai.scheduler/preemptibility'].orValue('')
      == 'semi-preemptible' || oldObject.?spec.?template.?metadata.?labels[?'kai.scheduler/preemptibility'].orValue('') ==
      'semi-preemptible')
  - name: isAdministrator
    expression: authorizer.group('scheduling.run.ai').resource('queues').check('update').allowed()
  - name: isGrouper
    expression: request.userInfo.username == 'system:serviceaccount:dra-scheduler-system:dra-podgroups'
  - name: named
    expression: object.spec.schedulerName in ["default-scheduler","dra-scheduler"]
  - name: resources
    expression: '["*/*gpu*","nvidia.com/*","amd.com/*","gpu.intel.com/*","habana.ai/*","aws.amazon.com/neuron*","google.com/tpu","huawei.com/Ascend*"]'
  - name: devices
    expression: '''^('' + (variables.resources + [''deviceclass.resource.kubernetes.io/*'']).join(''|'').replace(''.'', ''[.]'').replace(''*'',
      ''.*'') + '')$'''
  - name: hasDevices
    expression: size(object.spec.?resourceClaims.orValue([])) > 0 || (object.spec.?initContainers.orValue([]) + object.spec.?containers.orValue([])).exists(one,
      [one.?resources.limits.orValue({}), one.?resources.requests.orValue({})].exists(asked, asked.exists(name, name.matches(variables.devices)
      && string(asked[name]) != '0')))
  - name: isPod
    expression: request.resource.resource == 'pods'
  - name: isExempt
    expression: namespaceObject.metadata.?labels['dra-scheduler.dev/exempt'].orValue('') == 'true'
  - name: isRelabelledHome
    expression: variables.ofNamespace != '' && variables.ofNamespace in variables.allowed && !(request.resource.resource in
      ['pods', 'resourceclaims']) && (request.resource.resource != 'podgroups' || variables.isGrouper) && [[object, oldObject].map(one,
      one.metadata.?labels['kai.scheduler/queue'].orValue(''))].all(pair, pair[0] in ['', variables.ofNamespace] && (pair[1]
      in ['', variables.ofNamespace] || !(pair[1] in variables.allowed)))
  - name: foreignQueues
    expression: '(variables.queueLabels.map(key, string(object.metadata.?labels[key].orValue(''''))) + [string(object.metadata.?annotations[''dra-scheduler.dev/queue''].orValue('''')),
      request.resource.group == ''scheduling.volcano.sh'' && object.?spec.queue.orValue('''') == ''default'' ? '''' : string(object.?spec.queue.orValue(''''))]).filter(queue,
      !(queue in variables.allowed))'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: dra-scheduler-tenant-neighbours
spec:
  matchConditions:
  - name: scheduler-name
    expression: object.spec.schedulerName in ["default-scheduler","dra-scheduler"]
