{{- /* dra_scheduling/settings/tenant_inputs.py lists all that a tenant can write, and what checks it. */}}
{{- if .Values.tenants.enabled }}
{{- $tenants := .Values.tenants }}
{{- $shared := (include "dra.settings" (dict "root" $ "role" "scheduler") | fromYaml).DRA_SHARED_QUEUES | default "" | nospace | splitList "," | compact | sortAlpha }}
{{- $keys := .Files.Get "files/tenant-keys.json" | fromJson }}
{{- $grace := dig "maxGracePeriodSeconds" 3600 $tenants | int64 }}
{{- $writes := "apiVersions: [\"*\"]\noperations: [CREATE, UPDATE]" }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
{{ include "dra.metadata" (dict "name" "dra-scheduler-tenants") }}
spec:
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - key: {{ $tenants.namespaceLabel }}
          operator: Exists
    # Every kind that the scheduler takes a queue from.
    resourceRules:
      {{- range $group, $plurals := .Files.Get "files/queued-kinds.yaml" | fromYaml }}
      - apiGroups: [{{ quote $group }}]
        resources: [{{ join ", " $plurals }}]
        {{- $writes | nindent 8 }}
      {{- end }}
      {{- with include "dra.ownerRules" (dict "root" $ "rest" $writes) }}
      {{- trim . | nindent 6 }}
      {{- end }}
  variables:
    - name: sharedQueues
      expression: >-
        {{ toJson $shared }}
    - name: sharesAll
      expression: >-
        '*' in variables.sharedQueues
    - name: own
      expression: >-
        string(namespaceObject.metadata.labels['{{ $tenants.namespaceLabel }}'])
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
        request.userInfo.username == 'system:serviceaccount:{{ .Release.Namespace }}:dra-podgroups'
    - name: named
      expression: >-
        object.spec.schedulerName in {{ include "dra.schedulerNames" . }}
    {{- include "dra.optionVariables" (dict "root" . "names" (list "resources")) | trim | nindent 4 }}
    {{- include "dra.deviceVariables" "object" | nindent 4 }}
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
    - message: only the role podgroups writes the annotations {{ join ", " $keys.ofGrouper }}
      expression: >-
        request.resource.group != 'scheduling.run.ai' || variables.isGrouper ||
        {{ toJson $keys.ofGrouper }}.all(key,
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
    - message: only the scheduler writes the annotations {{ join ", " $keys.own }}
      expression: >-
        !variables.isPod || {{ toJson $keys.own }}.all(key,
        object.metadata.?annotations[key] == (oldObject == null ? optional.none() : oldObject.metadata.?annotations[key])) ||
        variables.isAdministrator
    - message: a running pod cannot change its group ({{ join ", " $keys.fixedOnceBound }})
      expression: >-
        !variables.isPod || oldObject == null || !variables.named || oldObject.spec.?nodeName.orValue('') == '' ||
        {{ toJson $keys.fixedOnceBound }}.all(key, object.metadata.?labels[key] == oldObject.metadata.?labels[key] &&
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
    - message: a pod with devices in this namespace may have a terminationGracePeriodSeconds of at most {{ $grace }}
      expression: >-
        !variables.isPod || oldObject != null || object.spec.?terminationGracePeriodSeconds.orValue(0) <= {{ $grace }} ||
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
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
{{ include "dra.metadata" (dict "name" "dra-scheduler-tenants") }}
spec:
  policyName: dra-scheduler-tenants
  validationActions: [Deny]
---
# A pod that ignores SIGTERM keeps its devices for the grace period of its deletion.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
{{ include "dra.metadata" (dict "name" "dra-scheduler-tenant-deletions") }}
spec:
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - key: {{ $tenants.namespaceLabel }}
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
    - message: a pod in this namespace may be given a grace period of at most {{ $grace }} seconds
      expression: >-
        variables.seconds <= {{ $grace }} ||
        oldObject != null && variables.seconds <= oldObject.spec.?terminationGracePeriodSeconds.orValue(0) ||
        authorizer.group('scheduling.run.ai').resource('queues').check('update').allowed()
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
{{ include "dra.metadata" (dict "name" "dra-scheduler-tenant-deletions") }}
spec:
  policyName: dra-scheduler-tenant-deletions
  validationActions: [Deny]
---
# The scheduler keeps other namespaces' waiting pods out of a tenant's queue. But it believes what a running pod says.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
{{ include "dra.metadata" (dict "name" "dra-scheduler-tenant-neighbours") }}
spec:
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - key: {{ $tenants.namespaceLabel }}
          operator: DoesNotExist
        - {key: kubernetes.io/metadata.name, operator: NotIn, values: [kube-system]}
    resourceRules:
      - apiGroups: [""]
        resources: [pods]
        {{- $writes | nindent 8 }}
  matchConditions:
    - name: scheduler-name
      expression: >-
        object.spec.schedulerName in {{ include "dra.schedulerNames" . }}
  variables:
    {{- include "dra.optionVariables" (dict "root" . "names" (list "resources")) | trim | nindent 4 }}
    {{- include "dra.deviceVariables" "object" | nindent 4 }}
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
{{ include "dra.metadata" (dict "name" "dra-scheduler-tenant-neighbours") }}
spec:
  policyName: dra-scheduler-tenant-neighbours
  validationActions: [Deny]
{{- if ne $tenants.namespaceLabel "dra-scheduler.dev/queue" }}
---
# Waiting pods follow an edit of their namespace's queue, long after they were admitted.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
{{ include "dra.metadata" (dict "name" "dra-scheduler-tenant-namespaces") }}
spec:
  matchConstraints:
    objectSelector:
      matchExpressions:
        - key: {{ $tenants.namespaceLabel }}
          operator: Exists
    resourceRules:
      - apiGroups: [""]
        apiVersions: ["*"]
        resources: [namespaces, namespaces/status, namespaces/finalize]
        operations: [UPDATE]
  variables:
    - name: queues
      expression: >-
        [object, oldObject].map(one, one.metadata.?labels['dra-scheduler.dev/queue'].orValue('')).map(queue,
        queue == '' ? 'default-queue' : string(queue))
    - name: own
      expression: >-
        string(object.metadata.?labels['{{ $tenants.namespaceLabel }}'].orValue(''))
  validations:
    - message: this namespace may not use that queue (label dra-scheduler.dev/queue)
      messageExpression: >-
        'this namespace may not use that queue (' + variables.queues[0] + ', by the label dra-scheduler.dev/queue); ' +
        (variables.own == '' ? 'it has none of its own' : 'its own is ' + variables.own)
      expression: >-
        variables.queues[0] == variables.queues[1] || variables.queues[0] in {{ toJson (prepend $shared "") }} ||
        variables.queues[0] == variables.own ||
        authorizer.group('scheduling.run.ai').resource('queues').check('update').allowed()
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
{{ include "dra.metadata" (dict "name" "dra-scheduler-tenant-namespaces") }}
spec:
  policyName: dra-scheduler-tenant-namespaces
  validationActions: [Deny]
{{- end }}
{{- end }}
