plugin: Karpenter
cases:
- line: 313
  shownBy:
  - scheduling/provisioning/volumes.yaml::the attach limit opens another node
  - scheduling/provisioning/volumes.yaml::a shared claim is attached once, and other drivers are not limited
- line: 314
  shownBy:
  - scheduling/provisioning/volumes.yaml::volumes with several zones meet in the common one
  - scheduling/provisioning/volumes.yaml::no node is made for volumes in different zones, or for a local one
- line: 315
  decidedOtherwise: >-
    A pod with an ephemeral volume is planned once its claim exists, so the API server chooses the default class.
    A bound volume that is being deleted is still usable, as it is for kube-scheduler.
  shownBy:
  - scheduling/provisioning/volumes.yaml::an ephemeral volume follows the class of its claim
  - scheduling/provisioning/volumes.yaml::no node is made for claims that it would not help
