# Each case starts with a pod that has a device and two claims: `cache` is to be bound to the volume `local`, and
# `data` is to be provisioned. `before` the bind, `behindCache` and `whileWaiting` list changes, which are merge patches
# by object (null deletes it), or the step of a controller. `fails` is a part of the reason; without it the pod is bound.
# `writes` names the volume objects that the binder patches, in order, the undo included.
- name: static and provisioned volumes are awaited
  whileWaiting: [bind cache, provision, bind data]
  writes: [local, data]
- name: claims that were bound since the decision need no write
  before: [bind cache, provision, bind data]
  writes: []
- name: bound claims need no entry
  before: [bind cache, provision, bind data, &pruned {request: {spec: {volumeBindings: null}}}]
  writes: []
- name: bound claims need no entry although the cache shows them unbound
  before: [*pruned]
  behindCache: [bind cache, provision, bind data]
  writes: []
- name: unbound claims without an entry are never bound blindly
  before: [*pruned]
  fails: is unbound and missing from spec.volumeBindings
  writes: []
- name: a claim without an entry that is bound elsewhere
  before:
    - *pruned
    - bind cache
    - provision
    - bind data
    - local: &elsewhere
        spec: {nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: zone, operator: In, values: [b]}]}]}}}
  fails: pv "local" node affinity doesn't match node "n1"
  writes: []
- name: a migrated in-tree volume is accessible by the zone label of its CSI driver
  before:
    - n1: {metadata: {labels: {topology.gke.io/zone: b}}}
    - local:
        spec:
          csi: null
          gcePersistentDisk: {pdName: old}
          nodeAffinity:
            required:
              nodeSelectorTerms: [{matchExpressions: [{key: failure-domain.beta.kubernetes.io/zone, operator: In, values: [b]}]}]
    - bind cache
  whileWaiting: [provision, bind data]
  writes: [data]
- name: an entry for a claim that the pod does not use
  before: [{request: {spec: {volumeBindings: [{claimName: foreign}]}}}]
  fails: "malformed: the pod does not use PersistentVolumeClaim 'foreign'"
  writes: []
- name: one volume for two claims
  before: [{request: {spec: {volumeBindings: [{claimName: data, volumeName: local}, {claimName: cache, volumeName: local}]}}}]
  fails: "malformed: PersistentVolume 'local' is given out twice"
  writes: []
- name: a harmless change before the write is read again
  behindCache: [{local: {metadata: {labels: {touched: "yes"}}}}]
  whileWaiting: [bind cache, provision, bind data]
  writes: [local, local, data]
- name: a volume that is taken before the write
  behindCache: [{local: {spec: {claimRef: {namespace: other, name: thief, uid: thief}}}}]
  fails: pv "local" is already reserved for PVC other/thief
  writes: [local]
- name: a volume of another class
  before: [{local: {spec: {storageClassName: gold}}}]
  fails: does not have the class or size
  writes: []
- name: a volume that is being deleted
  before: [{local: &deleting {metadata: {deletionTimestamp: "2026-01-01T00:00:00Z"}}}]
  fails: pv "local" is being deleted
  writes: []
- name: a recreated claim
  before: [{data: {metadata: {uid: new}}}]
  fails: persistentvolumeclaim "data" was recreated
  writes: []
- name: an ephemeral claim of another pod
  before:
    - pod: {spec: {volumes: [{name: scratch, ephemeral: {}}]}}
    - data: {metadata: {name: trainer-0-scratch}}
    - request: {spec: {volumeBindings: [{claimName: trainer-0-scratch}]}}
  fails: (pod is not owner)
  writes: []
- name: a claim that is being provisioned for another node
  before: [&other {data: {metadata: {annotations: {volume.kubernetes.io/selected-node: n2}}}}]
  fails: already being provisioned for node "n2"
  writes: []
- name: a selected node that no longer exists is replaced
  before: [*other, {n2: null}]
  whileWaiting: [bind cache, provision, bind data]
  writes: [local, data]
- name: a timeout takes both writes back
  fails: timed out after 600 s waiting for PVC "data" to be provisioned by StorageClass "fast"; PVC "cache" to be bound
  writes: [local, data, data, local]
- name: choices made by hand survive the undo
  before:
    - data: {metadata: {annotations: {volume.kubernetes.io/selected-node: n1}}}
    - local: {spec: {claimRef: {namespace: default, name: cache}}}
  fails: timed out
  writes: [local]
- name: one bound claim of two is not enough, and stays bound
  whileWaiting: [bind cache]
  fails: timed out after 600 s waiting for PVC "data"
  writes: [local, data, data]
- name: a volume name alone is no complete binding
  whileWaiting: [bind cache, provision, {data: {spec: {volumeName: provisioned}}}]
  fails: timed out after 600 s waiting for PVC "data"
  writes: [local, data]
- name: a provisioned volume that is missing is awaited
  whileWaiting: [bind cache, provision, {provisioned: null}, bind data]
  fails: timed out after 600 s waiting for PVC "data"
  writes: [local, data]
- name: a lost claim
  whileWaiting: [bind cache, bind data, {data: {status: {phase: Lost}}}]
  fails: bound to non-existent persistentvolume "provisioned"
  writes: [local, data]
- name: the pod is deleted
  whileWaiting: [{pod: null}]
  fails: no longer exists
  writes: [local, data, data, local]
- name: the node is deleted
  whileWaiting: [{n1: null}]
  fails: node n1 does not exist any more
  writes: [local, data, data, local]
- name: a claim is deleted
  whileWaiting: [{cache: null}]
  fails: persistentvolumeclaim "cache" not found
  writes: [local, data, data, local]
- name: a claim is being deleted
  whileWaiting: [{data: *deleting}]
  fails: persistentvolumeclaim "data" is being deleted
  writes: [local, data, data, local]
- name: the static volume is deleted
  whileWaiting: [{local: null}]
  fails: persistentvolume "local" not found
  writes: [local, data, data]
- name: the static volume no longer matches the node
  whileWaiting: [bind cache, {local: *elsewhere}]
  fails: pv "local" node affinity doesn't match node "n1"
  writes: [local, data, data]
- name: the provisioned volume does not match the node
  whileWaiting: [bind cache, provision, {provisioned: *elsewhere}, bind data]
  fails: pv "provisioned" node affinity doesn't match node "n1"
  writes: [local, data]
- name: the claimRef is reset
  whileWaiting: [{local: {spec: {claimRef: null}}}]
  fails: ClaimRef got reset for pv "local"
  writes: [local, data, data]
- name: the claimRef loses its UID
  whileWaiting: [{local: {spec: {claimRef: {uid: null}}}}]
  fails: ClaimRef got reset for pv "local"
  writes: [local, data, data]
- name: the provisioner removes the selected node
  whileWaiting: [{data: {metadata: {annotations: null}}}]
  fails: 'provisioning failed for PVC "data": its selected node was removed'
  writes: [local, data, local]
- name: the selected node changes
  whileWaiting: [*other]
  fails: 'provisioning failed for PVC "data": its selected node changed to "n2"'
  writes: [local, data, local]
- name: a claim that another bind awaits is left alone
  before: [&sharing {request: {metadata: {name: sharing, uid: sharing}, spec: {podName: sharing, podUID: sharing}}}]
  whileWaiting: [{pod: null}]
  fails: no longer exists
  writes: [local, data]
- name: a shared claim times out for all of its pods
  before: [*sharing]
  fails: timed out
  writes: [local, data, data, local]
- name: a claim is awaited until its phase is Bound
  before: [bind cache, provision, bind data, {data: {status: {phase: Pending}}}]
  fails: timed out after 600 s waiting for PVC "data"
  writes: []
- name: the phase of a claim that was bound before the decision is not awaited
  before: [bind cache, provision, bind data, *pruned, {data: {status: {phase: Pending}}}]
  writes: []
