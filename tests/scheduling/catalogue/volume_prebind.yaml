# PreBind is the binder's work, so its cases are with the binder's tests.
plugin: VolumeBinding
cases:
- line: 176
  shownBy:
  - binder/volumes.yaml::unbound claims without an entry are never bound blindly
  - binder/volumes.yaml::bound claims need no entry
  - binder/volumes.yaml::claims that were bound since the decision need no write
- line: 177
  shownBy:
  - binder/volumes.yaml::static and provisioned volumes are awaited
- line: 178
  decidedOtherwise: After a conflict the volume is read and checked again. The bind fails only if it is no longer usable.
  shownBy:
  - binder/volumes.yaml::a volume that is taken before the write
  - binder/volumes.yaml::a harmless change before the write is read again
- line: 179
  shownBy:
  - binder/volumes.yaml::the pod is deleted
  - binder/volumes.yaml::a timeout takes both writes back
  - binder/volumes.yaml::a claim is deleted
- line: 180
  shownBy:
  - binder/volumes.yaml::the static volume no longer matches the node
  - binder/volumes.yaml::the provisioned volume does not match the node
- line: 181
  shownBy:
  - binder/volumes.yaml::a volume name alone is no complete binding
  - binder/volumes.yaml::a claim is deleted
  - binder/volumes.yaml::the static volume is deleted
  - binder/volumes.yaml::a provisioned volume that is missing is awaited
- line: 182
  shownBy:
  - binder/volumes.yaml::the claimRef is reset
  - binder/volumes.yaml::the claimRef loses its UID
  - binder/volumes.yaml::one bound claim of two is not enough, and stays bound
- line: 183
  shownBy:
  - binder/volumes.yaml::the provisioner removes the selected node
  - binder/volumes.yaml::the selected node changes
