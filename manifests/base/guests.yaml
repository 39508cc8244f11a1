# Generated from manifests/chart by `python -m dra_manifests`.
# Only its endpoints count, so it has no port.
apiVersion: v1
kind: Service
metadata:
  name: dra-scheduler-guests
  namespace: dra-scheduler-system
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  clusterIP: None
  selector:
    app.kubernetes.io/name: dra-scheduler
    app.kubernetes.io/component: scheduler
---
# A pod keeps its scheduler for life, so a stranger's pod is taken only while a scheduler is ready.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: dra-scheduler-guests
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  # An API server that has just started may not have listed the endpoints yet.
  failurePolicy: Ignore
  # Not the Deployment: after a reinstallation, the API server's copy of a kind that it does not watch anyway is frozen.
  paramKind: {apiVersion: discovery.k8s.io/v1, kind: EndpointSlice}
  # A webhook may add a device later.
  reinvocationPolicy: IfNeeded
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - {key: kubernetes.io/metadata.name, operator: NotIn, values: [kube-system]}
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE]
        resources: [pods]
  matchConditions:
    # A mirror pod has a node.
    - name: undecided
      expression: object.spec.?nodeName.orValue('') == ''
    # A node needs its agents, such as the GPU's driver, whether or not the operator runs.
    - name: no-daemon
      expression: >-
        !object.metadata.?ownerReferences.orValue([]).exists(one, one.?controller.orValue(false) && one.?kind.orValue('') == 'DaemonSet')
  variables:
    - name: scheduler
      expression: >-
        "dra-scheduler"
    - name: allDevices
      expression: >-
        true
    - name: fractions
      expression: >-
        true
    - name: nodeSelector
      expression: >-
        {}
    - name: resources
      expression: >-
        ["*/*gpu*","nvidia.com/*","amd.com/*","gpu.intel.com/*","habana.ai/*","aws.amazon.com/neuron*","google.com/tpu","huawei.com/Ascend*"]
    - name: tenantLabel
      expression: >-
        "dra-scheduler.dev/queue"
    - name: tenants
      expression: >-
        true
    - name: tolerations
      expression: >-
        []
    - name: devices
      expression: >-
        '^(' + (variables.resources + ['deviceclass.resource.kubernetes.io/*']).join('|').replace('.', '[.]').replace('*', '.*') + ')$'
    - name: hasDevices
      expression: >-
        size(object.spec.?resourceClaims.orValue([])) > 0 ||
        (object.spec.?initContainers.orValue([]) + object.spec.?containers.orValue([])).exists(one,
        [one.?resources.limits.orValue({}), one.?resources.requests.orValue({})].exists(asked,
        asked.exists(name, name.matches(variables.devices) && string(asked[name]) != '0')))
    # A list for each container, since CEL's flatten is missing in Kubernetes 1.34.
    - name: resourceNames
      expression: >-
        (object.spec.?initContainers.orValue([]) + object.spec.?containers.orValue([])).map(one,
        [one.?resources.limits.orValue({}), one.?resources.requests.orValue({})].map(asked,
        asked.filter(name, string(asked[name]) != '0'))).map(both, both[0] + both[1])
    # Beside a request for a GPU, such an annotation may be just a note.
    - name: needsFraction
      expression: >-
        ['gpu-fraction', 'gpu-memory'].exists(key, object.?metadata.?annotations[?key].orValue('') != '') &&
        !variables.resourceNames.exists(names, names.exists(name, name.matches('gpu|/mig-')))
    - name: isTenant
      expression: >-
        namespaceObject.metadata.?labels[variables.tenantLabel].hasValue()
    # Only HAMi serves these resources, and its webhook skips a pod that has a scheduler. A tenant cannot leave its quota
    # by a label or a resource of its own.
    - name: exempt
      expression: >-
        namespaceObject.metadata.?labels['dra-scheduler.dev/exempt'].orValue('') == 'true' || !variables.isTenant &&
        (object.?metadata.?labels[?'dra-scheduler.dev/exempt'].orValue('') == 'true' ||
        variables.resourceNames.exists(names, names.exists(name,
        name in ['nvidia.com/gpumem', 'nvidia.com/gpumem-percentage', 'nvidia.com/gpucores'])))
    # kube-scheduler refuses the members of a PodGroup that has pods of ours, so those without devices come too.
    - name: asks
      expression: >-
        variables.hasDevices || has(object.spec.schedulingGroup)
    # The operator cannot schedule itself. Anybody can write its label, but none of its pods has devices.
    - name: isOperator
      expression: >-
        object.?metadata.?labels[?'app.kubernetes.io/part-of'].orValue('') == 'dra-scheduler' && !variables.hasDevices
    # Pods of a tenant or a queue stay under its quota.
    - name: mark
      expression: >-
        object.spec.?schedulerName.orValue('default-scheduler') != 'default-scheduler' || request.namespace == 'kube-system' ||
        variables.isOperator || variables.exempt ? '' :
        namespaceObject.metadata.?labels['dra-scheduler.dev/opt-in'].orValue('') == 'true' ||
        variables.fractions && variables.needsFraction ||
        (variables.tenants || variables.allDevices) && variables.isTenant && variables.asks ? 'opted-in' :
        !variables.allDevices || object.spec.?priorityClassName.orValue('').startsWith('system-') || !variables.asks ? '' :
        object.?metadata.?labels[?'kai.scheduler/queue'].orValue('') != '' ? 'opted-in' : 'guest'
    # A binding has no parameter where the operator runs outside the cluster.
    - name: isServed
      expression: >-
        params == null || params.?endpoints.orValue(null) != null && params.endpoints.exists(one, one.?conditions.serving.orValue(true))
  mutations:
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          !variables.isServed || variables.mark != 'guest' ? [] :
          (size(object.metadata.?annotations.orValue({})) > 0 ? [] : [JSONPatch{op: 'add', path: '/metadata/annotations', value: {}}]) +
          [JSONPatch{op: 'add', path: '/metadata/annotations/dra-scheduler.dev~1' + variables.mark, value: 'true'},
          JSONPatch{op: 'add', path: '/spec/schedulerName', value: variables.scheduler}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata:
  name: dra-scheduler-guests
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  policyName: dra-scheduler-guests
  paramRef:
    namespace: dra-scheduler-system
    selector:
      matchLabels:
        kubernetes.io/service-name: dra-scheduler-guests
    parameterNotFoundAction: Allow
