# The tests of Kubernetes' test/integration that judge a scheduler through the API. A name stands for all its subtests,
# and * for any text in one level.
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
  # scheduler/podgroup
  - TestCPGQueueing
  - TestCPGScheduling
  - TestCPGTopologyAwareScheduling
  - TestCPGTopologyAwareSchedulingWorkloadAwarePreemption
  - TestPodGroupScheduling
  - TestPodGroupSchedulingWithPodAntiAffinity
  - TestPodGroupSchedulingWithReadWriteOncePodPVC
  - TestTopologyAwareSchedulingWithBasicPolicy
  - TestTopologyAwareSchedulingWithGangPolicy
  # scheduler/preemption
  - TestCompositePodGroupPreemption
  - TestDisablePreemption
  - TestNominatedNode
  - TestNonPreemption
  - TestPDBInPreemption
  - TestPodGroupPreemption
  - TestPodGroupPreemption_NominatedNodeNameRespected
  - TestPreemption
  - TestPreemptionRaces
  - TestPreemptionStarvation
  - TestReadWriteOncePodPreemption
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

# A few tests that wait at least 30 seconds for the scheduler, so that a busy machine passes them.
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

# Skipped unless named on the command line. differences.md beside this file has the same list.
decided-otherwise:
  - reason: There is no filterTimeout setting. The search for devices has fixed limits of steps and time.
    tests:
      - TestDRA/all/FilterTimeout/enabled
      - TestDRA/default/FilterTimeout/enabled
  - reason: They need a plugin of the test, or read kube-scheduler's queue.
    tests:
      - TestPreemption/basic_pod_preemption_with_*
      - TestNominatedNode/*failed_on_PreBind*
      - TestPodGroupPreemption/Partial_Preemption_with_basic_policy
      - TestPodGroupPreemption/Reserve_plugins_*
      - TestPodGroupPreemption/Binding_first_*
      - TestPodGroupPreemption/*selects_higher_scored_topology
      - TestCompositePodGroupPreemption/Reserve_plugins_*
      - TestPodGroupScheduling/*when_minCount_is_increased*
  - reason: It compares the message of a PodGroup's condition. Status and reason are the same here, the message is not.
    tests:
      - TestPodGroupPreemptionStatus
  - reason: They expect two victims where one is enough.
    tests:
      - TestCPGTopologyAwareSchedulingWorkloadAwarePreemption/*pods_constrain_available*
      - TestTopologyAwareSchedulingWithGangPolicy/gang_uses_pod_group_preemption_*
  - reason: A gang takes the domain with the cheapest victims or the least free room, not the one with the highest utilization.
    tests:
      - TestTopologyAwareSchedulingWithGangPolicy/*highest_allocation_percentage*
  - reason: Pods that wait for further members have the reason GangIncomplete. Unschedulable would make autoscalers add nodes.
    tests:
      - TestCPGScheduling/TestCPGDynamicChildAddition
  - reason: A gang whose running members are in several domains gets no SchedulerError. Each of these domains is tried.
    tests:
      - TestCPGTopologyAwareScheduling/*conflicting_domains*
