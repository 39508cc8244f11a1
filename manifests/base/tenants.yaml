# Generated from manifests/chart by `python -m dra_manifests`.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: dra-scheduler-tenants
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - key: dra-scheduler.dev/queue
          operator: Exists
    # Every kind that the scheduler takes a queue from.
    resourceRules:
      - apiGroups: [""]
        resources: [pods, replicationcontrollers]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
      - apiGroups: ["apps"]
        resources: [deployments, replicasets, statefulsets, daemonsets]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
      - apiGroups: ["argoproj.io"]
        resources: [workflows]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
      - apiGroups: ["batch"]
        resources: [jobs, cronjobs]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
      - apiGroups: ["disaggregatedset.x-k8s.io"]
        resources: [disaggregatedsets]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
      - apiGroups: ["grove.io"]
        resources: [podcliquesets]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
      - apiGroups: ["jobset.x-k8s.io"]
        resources: [jobsets]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
      - apiGroups: ["kubeflow.org"]
        resources: [pytorchjobs, mpijobs, tfjobs, xgboostjobs, jaxjobs, paddlejobs]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
      - apiGroups: ["leaderworkerset.x-k8s.io"]
        resources: [leaderworkersets]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
      - apiGroups: ["ray.io"]
        resources: [rayclusters, rayjobs, rayservices]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
      - apiGroups: ["resource.k8s.io"]
        resources: [resourceclaims]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
      - apiGroups: ["scheduler.grove.io"]
        resources: [podgangs]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
      - apiGroups: ["scheduling.k8s.io"]
        resources: [workloads, podgroups, compositepodgroups]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
      - apiGroups: ["scheduling.run.ai"]
        resources: [podgroups]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
      - apiGroups: ["scheduling.volcano.sh"]
        resources: [podgroups]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
      - apiGroups: ["scheduling.x-k8s.io"]
        resources: [podgroups]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
      - apiGroups: ["serving.knative.dev"]
        resources: [services]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
      - apiGroups: ["serving.kserve.io"]
        resources: [llminferenceservices]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
      - apiGroups: ["trainer.kubeflow.org"]
        resources: [trainjobs]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
  variables:
    - name: sharedQueues
      expression: >-
        []
    - name: sharesAll
      expression: >-
        '*' in variables.sharedQueues
    - name: own
      expression: >-
        string(namespaceObject.metadata.labels['dra-scheduler.dev/queue'])
    - name: allowed
      expression: >-
        variables.sharedQueues + ['', variables.own]
    # The queue of pods that name none.
    - name: ofNamespace
      expression: >-
        'dra-scheduler.dev/queue' in namespaceObject.metadata.labels ? string(namespaceObject.metadata.labels['dra-scheduler.dev/queue']) : ''
    # The common label `project` chooses a queue only in a namespace that has none.
    - name: queueLabels
      expression: >-
        variables.ofNamespace == '' ? ['kai.scheduler/queue', 'project'] : ['kai.scheduler/queue']
    - name: mayNameNone
      expression: >-
        variables.sharesAll || (variables.ofNamespace == '' ? 'default-queue' : variables.ofNamespace) in variables.allowed
    - name: isSemiPreemptible
      expression: >-
        oldObject != null && (oldObject.?spec.preemptibility.orValue('') == 'semi-preemptible' ||
        oldObject.metadata.?labels['kai.scheduler/preemptibility'].orValue('') == 'semi-preemptible' ||
        oldObject.?spec.?template.?metadata.?labels[?'kai.scheduler/preemptibility'].orValue('') == 'semi-preemptible')
    # Whoever may edit Queues decides on the terms anyway. It is asked last, so only for an edit that would be refused.
    - name: isAdministrator
      expression: >-
        authorizer.group('scheduling.run.ai').resource('queues').check('update').allowed()
    # The role podgroups only follows a workload, and the label of its namespace.
    - name: isGrouper
      expression: >-
        request.userInfo.username == 'system:serviceaccount:dra-scheduler-system:dra-podgroups'
    - name: named
      expression: >-
        object.spec.schedulerName in ["dra-scheduler"]
    - name: resources
      expression: >-
        ["*/*gpu*","nvidia.com/*","amd.com/*","gpu.intel.com/*","habana.ai/*","aws.amazon.com/neuron*","google.com/tpu","huawei.com/Ascend*"]
    - name: devices
      expression: >-
        '^(' + (variables.resources + ['deviceclass.resource.kubernetes.io/*']).join('|').replace('.', '[.]').replace('*', '.*') + ')$'
    - name: hasDevices
      expression: >-
        size(object.spec.?resourceClaims.orValue([])) > 0 ||
        (object.spec.?initContainers.orValue([]) + object.spec.?containers.orValue([])).exists(one,
        [one.?resources.limits.orValue({}), one.?resources.requests.orValue({})].exists(asked,
        asked.exists(name, name.matches(variables.devices) && string(asked[name]) != '0')))
    - name: isPod
      expression: >-
        request.resource.resource == 'pods'
    # Only an administrator can label a namespace as one whose pods keep their scheduler.
    - name: isExempt
      expression: >-
        namespaceObject.metadata.?labels['dra-scheduler.dev/exempt'].orValue('') == 'true'
    # A workload's label counts only for pods that have not started. So it may come to mean the namespace's queue, if it
    # did so before, or named one that the namespace may no longer use.
    - name: isRelabelledHome
      expression: >-
        variables.ofNamespace != '' && variables.ofNamespace in variables.allowed &&
        !(request.resource.resource in ['pods', 'resourceclaims']) && (request.resource.resource != 'podgroups' || variables.isGrouper) &&
        [[object, oldObject].map(one, one.metadata.?labels['kai.scheduler/queue'].orValue(''))].all(pair,
        pair[0] in ['', variables.ofNamespace] && (pair[1] in ['', variables.ofNamespace] || !(pair[1] in variables.allowed)))
    # Volcano fills in the queue `default`, which names none of ours.
    - name: foreignQueues
      expression: >-
        (variables.queueLabels.map(key, string(object.metadata.?labels[key].orValue(''))) +
        [string(object.metadata.?annotations['dra-scheduler.dev/queue'].orValue('')),
        request.resource.group == 'scheduling.volcano.sh' && object.?spec.queue.orValue('') == 'default' ?
        '' : string(object.?spec.queue.orValue(''))]).filter(queue, !(queue in variables.allowed))
  validations:
    - message: this namespace may not use that queue
      messageExpression: >-
        'this namespace may not use that queue (' + variables.foreignQueues[0] + '); ' +
        (variables.own == '' ? 'it has none of its own' : 'its own is ' + variables.own)
      expression: >-
        oldObject != null || variables.sharesAll || size(variables.foreignQueues) == 0
    - message: queue, priority and preemptibility cannot be changed
      expression: >-
        oldObject == null ||
        (variables.queueLabels.all(key, object.metadata.?labels[key] == oldObject.metadata.?labels[key]) ||
        variables.isRelabelledHome) &&
        object.metadata.?annotations['dra-scheduler.dev/queue'] == oldObject.metadata.?annotations['dra-scheduler.dev/queue'] &&
        (object.?spec.queue == oldObject.?spec.queue ||
        variables.isGrouper && object.?spec.queue.orValue('') == variables.ofNamespace && variables.ofNamespace != '' &&
        variables.ofNamespace in variables.allowed) && (variables.isGrouper ||
        ['kai.scheduler/preemptibility', 'priorityClassName', 'ray.io/priority-class-name'].all(key,
        object.metadata.?labels[key] == oldObject.metadata.?labels[key]) &&
        ['priorityClassName', 'preemptibility'].all(key, object.?spec[key] == oldObject.?spec[key])) ||
        variables.isAdministrator
    - message: the annotation dra-scheduler.dev/max-run-time cannot be changed
      expression: >-
        oldObject == null ||
        object.metadata.?annotations['dra-scheduler.dev/max-run-time'] == oldObject.metadata.?annotations['dra-scheduler.dev/max-run-time'] ||
        variables.isAdministrator
    - message: the label dra-scheduler.dev/serves and the annotation dra-scheduler.dev/granted cannot be changed
      expression: >-
        oldObject == null ||
        object.metadata.?labels['dra-scheduler.dev/serves'] == oldObject.metadata.?labels['dra-scheduler.dev/serves'] &&
        object.metadata.?annotations['dra-scheduler.dev/granted'] == oldObject.metadata.?annotations['dra-scheduler.dev/granted'] ||
        variables.isAdministrator
    - message: only the role podgroups writes the annotations dra-scheduler.dev/former-queue, dra-scheduler.dev/named-queue, dra-scheduler.dev/moved, dra-scheduler.dev/named-class, dra-scheduler.dev/confirmed-for, dra-scheduler.dev/main-revision, dra-scheduler.dev/segments, dra-scheduler.dev/surge, dra-scheduler.dev/workload
      expression: >-
        request.resource.group != 'scheduling.run.ai' || variables.isGrouper ||
        ["dra-scheduler.dev/former-queue","dra-scheduler.dev/named-queue","dra-scheduler.dev/moved","dra-scheduler.dev/named-class","dra-scheduler.dev/confirmed-for","dra-scheduler.dev/main-revision","dra-scheduler.dev/segments","dra-scheduler.dev/surge","dra-scheduler.dev/workload"].all(key,
        object.metadata.?annotations[key] == (oldObject == null ? optional.none() : oldObject.metadata.?annotations[key])) ||
        variables.isAdministrator
    # Any other value is free, since Helm and others set this label on all that they create.
    - message: only the role podgroups marks a PodGroup as its own (label app.kubernetes.io/managed-by)
      expression: >-
        request.resource.group != 'scheduling.run.ai' || variables.isGrouper ||
        (object.metadata.?labels['app.kubernetes.io/managed-by'].orValue('') == 'dra-scheduler') ==
        (oldObject != null && oldObject.metadata.?labels['app.kubernetes.io/managed-by'].orValue('') == 'dra-scheduler') ||
        variables.isAdministrator
    - message: the minimum of a semi-preemptible job cannot be raised (annotation kai.scheduler/batch-min-member)
      expression: >-
        !variables.isSemiPreemptible ||
        [[object, oldObject].map(one, one.metadata.?annotations['kai.scheduler/batch-min-member'].orValue('1'))].all(pair,
        pair[0] == pair[1] || pair.all(text, text.matches('^[0-9]{1,9}$')) && int(pair[0]) < int(pair[1])) ||
        variables.isAdministrator
    - message: the minimum of a semi-preemptible PodGroup cannot be raised, nor its subgroups changed
      expression: >-
        !variables.isSemiPreemptible || request.resource.group != 'scheduling.run.ai' || variables.isGrouper ||
        object.?spec.subGroups == oldObject.?spec.subGroups && ['minMember', 'minSubGroup'].all(key,
        object.?spec[key] == oldObject.?spec[key] || object.?spec[key].orValue(2147483647) < oldObject.?spec[key].orValue(0)) ||
        variables.isAdministrator
    # A guest is charged to no queue.
    - message: pods in this namespace cannot be guests (annotation dra-scheduler.dev/guest)
      expression: >-
        !variables.isPod || object.metadata.?annotations['dra-scheduler.dev/guest'].orValue('') ==
        (oldObject == null ? '' : oldObject.metadata.?annotations['dra-scheduler.dev/guest'].orValue(''))
    # They come with the Binding, which is no update of the pod.
    - message: only the scheduler writes the annotations dra-scheduler.dev/granted, dra-scheduler.dev/queue, dra-scheduler.dev/max-run-time, dra-scheduler.dev/labelled-elsewhere
      expression: >-
        !variables.isPod || ["dra-scheduler.dev/granted","dra-scheduler.dev/queue","dra-scheduler.dev/max-run-time","dra-scheduler.dev/labelled-elsewhere"].all(key,
        object.metadata.?annotations[key] == (oldObject == null ? optional.none() : oldObject.metadata.?annotations[key])) ||
        variables.isAdministrator
    - message: a running pod cannot change its group (pod-group-name, scheduling.k8s.io/group-name, scheduling.x-k8s.io/pod-group, kueue.x-k8s.io/podset)
      expression: >-
        !variables.isPod || oldObject == null || !variables.named || oldObject.spec.?nodeName.orValue('') == '' ||
        ["pod-group-name","scheduling.k8s.io/group-name","scheduling.x-k8s.io/pod-group","kueue.x-k8s.io/podset"].all(key, object.metadata.?labels[key] == oldObject.metadata.?labels[key] &&
        object.metadata.?annotations[key] == oldObject.metadata.?annotations[key]) ||
        variables.isAdministrator
    # Its devices would be charged to nobody, or pass the queue's quota and limit.
    - message: >-
        a pod with devices in this namespace needs the schedulerName of dra-scheduler and no nodeName,
        unless the namespace has the label dra-scheduler.dev/exempt
      expression: >-
        !variables.isPod || oldObject != null || variables.named && object.spec.?nodeName.orValue('') == '' ||
        !variables.hasDevices || variables.isExempt || variables.isAdministrator
    # A node's agents pass pauses, reservations and maintenance.
    - message: a pod with devices in this namespace cannot belong to a DaemonSet or a Node
      expression: >-
        !variables.isPod || oldObject != null && object.metadata.?ownerReferences == oldObject.metadata.?ownerReferences ||
        !object.metadata.?ownerReferences.orValue([]).exists(one, one.kind in ['DaemonSet', 'Node']) ||
        !variables.hasDevices || variables.isExempt || variables.isAdministrator
    - message: a pod with devices in this namespace may have a terminationGracePeriodSeconds of at most 3600
      expression: >-
        !variables.isPod || oldObject != null || object.spec.?terminationGracePeriodSeconds.orValue(0) <= 3600 ||
        !variables.hasDevices || variables.isAdministrator
    # Its label counts only while no pod or group owns it.
    - message: the owners of a claim that names a queue cannot be changed
      expression: >-
        request.resource.resource != 'resourceclaims' || oldObject == null ||
        !object.metadata.?labels['kai.scheduler/queue'].hasValue() ||
        object.metadata.?ownerReferences == oldObject.metadata.?ownerReferences || variables.isAdministrator
    # The scheduler takes a pod with a claim for one with devices, whose start, run time and grant protect its gang.
    - message: a claim in this namespace must request a device
      expression: >-
        request.resource.resource != 'resourceclaims' || oldObject != null ||
        [dyn(object.?spec.?devices.?requests.orValue([]))].all(requests, requests != null && size(requests) > 0) ||
        variables.isAdministrator
    # A label on the owner is not enough: without it, a pending pod falls to its namespace's queue, or to default-queue.
    - message: pods in this namespace need the label kai.scheduler/queue
      expression: >-
        oldObject != null || !variables.isPod || !variables.named ||
        object.metadata.?labels['kai.scheduler/queue'].orValue('') != '' || variables.mayNameNone
    # The role's relays have no queue, and no members.
    - message: a PodGroup in this namespace needs spec.queue
      expression: >-
        oldObject != null || request.resource.group != 'scheduling.run.ai' || variables.isGrouper ||
        object.?spec.queue.orValue('') != '' || variables.mayNameNone
---
# A pod that ignores SIGTERM keeps its devices for the grace period of its deletion.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: dra-scheduler-tenant-deletions
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - key: dra-scheduler.dev/queue
          operator: Exists
    resourceRules:
      - apiGroups: [""]
        apiVersions: ["*"]
        resources: [pods]
        operations: [DELETE]
      - apiGroups: [""]
        apiVersions: ["*"]
        resources: [pods/eviction]
        operations: [CREATE]
  variables:
    - name: seconds
      expression: >-
        object == null ? request.options.?gracePeriodSeconds.orValue(0) : object.?deleteOptions.gracePeriodSeconds.orValue(0)
  validations:
    - message: a pod in this namespace may be given a grace period of at most 3600 seconds
      expression: >-
        variables.seconds <= 3600 ||
        oldObject != null && variables.seconds <= oldObject.spec.?terminationGracePeriodSeconds.orValue(0) ||
        authorizer.group('scheduling.run.ai').resource('queues').check('update').allowed()
---
# The scheduler keeps other namespaces' waiting pods out of a tenant's queue. But it believes what a running pod says.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: dra-scheduler-tenant-neighbours
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - key: dra-scheduler.dev/queue
          operator: DoesNotExist
        - {key: kubernetes.io/metadata.name, operator: NotIn, values: [kube-system]}
    resourceRules:
      - apiGroups: [""]
        resources: [pods]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
  matchConditions:
    - name: scheduler-name
      expression: >-
        object.spec.schedulerName in ["dra-scheduler"]
  variables:
    - name: resources
      expression: >-
        ["*/*gpu*","nvidia.com/*","amd.com/*","gpu.intel.com/*","habana.ai/*","aws.amazon.com/neuron*","google.com/tpu","huawei.com/Ascend*"]
    - name: devices
      expression: >-
        '^(' + (variables.resources + ['deviceclass.resource.kubernetes.io/*']).join('|').replace('.', '[.]').replace('*', '.*') + ')$'
    - name: hasDevices
      expression: >-
        size(object.spec.?resourceClaims.orValue([])) > 0 ||
        (object.spec.?initContainers.orValue([]) + object.spec.?containers.orValue([])).exists(one,
        [one.?resources.limits.orValue({}), one.?resources.requests.orValue({})].exists(asked,
        asked.exists(name, name.matches(variables.devices) && string(asked[name]) != '0')))
    - name: isAdministrator
      expression: >-
        authorizer.group('scheduling.run.ai').resource('queues').check('update').allowed()
  validations:
    - message: only the scheduler writes the annotations dra-scheduler.dev/granted and dra-scheduler.dev/queue
      expression: >-
        ['dra-scheduler.dev/granted', 'dra-scheduler.dev/queue'].all(key,
        object.metadata.?annotations[key] == (oldObject == null ? optional.none() : oldObject.metadata.?annotations[key])) ||
        !variables.hasDevices || variables.isAdministrator
    # Where this scheduler is the only one, such pods as a driver's validator have its name without having chosen it.
    - message: a pod with devices that names this scheduler cannot have a nodeName. Choose its node by a nodeSelector
      expression: >-
        oldObject != null || object.spec.?nodeName.orValue('') == '' || !variables.hasDevices ||
        object.spec.schedulerName == 'default-scheduler' && !object.metadata.?labels['kai.scheduler/queue'].hasValue() ||
        variables.isAdministrator
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: dra-scheduler-tenants
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  policyName: dra-scheduler-tenants
  validationActions: [Deny]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: dra-scheduler-tenant-deletions
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  policyName: dra-scheduler-tenant-deletions
  validationActions: [Deny]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: dra-scheduler-tenant-neighbours
  labels:
    app.kubernetes.io/part-of: dra-scheduler
spec:
  policyName: dra-scheduler-tenant-neighbours
  validationActions: [Deny]
