# The tests of Kubernetes' test/integration that judge a scheduler through the API. A name stands for all its subtests.
all:
  # dra
  - TestDRA/all/CompatibilityGroups
  - TestDRA/all/DRANodeAllocatableResources
  - TestDRA/all/DerivedAttributes
  - TestDRA/all/DeviceBindingConditions
  - TestDRA/all/ExplicitExtendedResource
  - TestDRA/all/FilterTimeout
  - TestDRA/all/ImplicitExtendedResource
  - TestDRA/all/InvalidResourceSlices
  - TestDRA/all/NoScheduleWithSlices
  - TestDRA/all/NoScheduleWithV1Rule
  - TestDRA/all/NoScheduleWithV1alpha3Rule
  - TestDRA/all/NoScheduleWithV1beta2Rule
  - TestDRA/all/OptionalNodeOperations
  - TestDRA/all/PartitionableDevices
  - TestDRA/all/PodGroup
  - TestDRA/all/PrioritizedList
  - TestDRA/all/PrioritizedListScoring
  - TestDRA/all/ShareResourceClaimSequentially
  - TestDRA/all/UsesAllResources
  - TestDRA/all/WorkloadResourceClaims
  - TestDRA/default/FilterTimeout
  - TestDRA/default/NoScheduleWithSlices
  - TestDRA/default/UsesAllResources
  - TestDRA/GA/ExplicitExtendedResource
  - TestDRA/GA/ImplicitExtendedResource
  - TestDRA/GA/NoScheduleWithSlices
  - TestDRA/GA/NoScheduleWithV1Rule
  - TestDRA/GA/PrioritizedList
  - TestDRA/GA/ShareResourceClaimSequentially
  - TestDRA/GA/UsesAllResources
  - TestDRA/GA/WorkloadResourceClaims
  - TestDRA/GA-1.36/PrioritizedList
  - TestDRA/compatibility-groups-without-consumable-capacity/CompatibilityGroups
  # scheduler
  - TestAllocatable
  - TestHostPorts
  - TestNodeEvents
  - TestSchedulerInformers
  - TestTaintTolerationGtLtIntegration
  - TestUnschedulableNodes
  # scheduler/filters
  - TestInterPodAffinity
  - TestInterPodAffinityWithNamespaceSelector
  - TestNodeAffinityFilter
  - TestNodePortsFilter
  - TestNodeResourcesFilter
  - TestPodTopologySpreadFilter
  - TestTaintTolerationFilter
  - TestUnschedulablePodBecomesSchedulable
  # volumescheduling
  - TestCapacity
  - TestPVAffinityConflict
  - TestRescheduleProvisioning
  - TestStorageCapacityScoring
  - TestStorageCapacityScoringMultiDriver
  - TestVolumeBinding
  - TestVolumeBindingDynamicStressFast
  - TestVolumeBindingDynamicStressSlow
  - TestVolumeBindingRescheduling
  - TestVolumeBindingStress
  - TestVolumeBindingStressWithSchedulerResync
  - TestVolumeBindingWithAffinity
  - TestVolumeBindingWithAntiAffinity
  - TestVolumeProvision

# What .ci/run runs: tests that wait at least 30 seconds for the scheduler, so that a busy machine passes them.
quick:
  - TestDRA/all/CompatibilityGroups
  - TestDRA/all/ExplicitExtendedResource
  - TestDRA/all/NoScheduleWithV1Rule
  - TestDRA/all/PartitionableDevices
  - TestDRA/all/PrioritizedList
  - TestInterPodAffinityWithNamespaceSelector/MatchingNamespaces/fastPathEnabled=false
  - TestInterPodAffinityWithNamespaceSelector/MismatchingNamespaces/fastPathEnabled=false
  - TestPodTopologySpreadFilter/pod_cannot_be_placed_onto_any_node
  - TestUnschedulablePodBecomesSchedulable
  - TestVolumeBinding
  - TestVolumeProvision

# Skipped unless named on the command line. docs/pod-rules.md has the same list.
decided-otherwise:
  - reason: There is no filterTimeout. The search for devices is limited by steps, not by time.
    tests:
      - TestDRA/all/FilterTimeout/enabled
      - TestDRA/default/FilterTimeout/enabled
