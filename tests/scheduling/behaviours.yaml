# What is known of allocators, by number, and what of it is shown here: `tests/scheduling/behaviours.md` is made of this file by
# `python -m dra_cases.behaviours`. Files are those of this folder; a name is that of a case, or of a test function.
# `parts` says with which number a theme begins.
series:
  K:
    length: 227
    about: what the tests of Kubernetes' own allocator demand
    parts: {plain requests: 1, all devices: 16, admin access: 38, reach: 44, matchAttribute: 50, configuration: 59,
            input and limits: 67, firstAvailable: 75, taints: 95, shared counters: 107, binding conditions: 131,
            consumable capacity: 141, distinctAttribute: 176, lists: 182, pools: 205, effort: 214, order: 220, ends of a search: 224}
  AL:
    length: 242
    about: plans over candidates, as the tests of Karpenter's allocator have them
    parts: {published devices: 1, node names: 11, selectors: 14, matchAttribute: 17, templates: 20, shared counters: 22,
            counters of templates: 54, several types: 66, commits: 72, all devices: 74, contention: 81, releases: 85,
            topology: 88, what is not committed: 92, templates in use: 94, constraints and templates: 96, several claims and pools: 100,
            allocated claims: 110, pods that go: 119, topology over types: 123, input: 128, bindings: 132, requirements: 137,
            claims of the plan: 145, consumable capacity: 154, firstAvailable: 200, names of alternatives: 232}
  PO:
    length: 78
    about: pools
    parts: {reach: 1, node names: 11, validity: 15, identity: 28, generations: 31, completeness: 38, counters: 45, narrowing: 62}
  RQ:
    length: 63
    about: requests of claims
    parts: {reading: 1, all devices: 21, firstAvailable: 37, selectors: 55}
  CO:
    length: 42
    about: attributes that have to agree
    parts: {values: 1, giving back: 13, bindings: 18, beginning anew: 30, names: 32, kinds of values: 37}
  AB:
    length: 33
    about: attribute bindings
    parts: {groups: 1, pairs: 18, members: 28}
  TY:
    length: 21
    about: slices as values
    parts: {published: 1, templates: 14}
  DA:
    length: 44
    about: devices that claims of the cluster hold
    parts: {the first load: 1, devices: 6, changes: 11, what can be freed: 19, shares: 29, changes of shares: 39}
  X:
    length: 35
    about: faults and gaps of Karpenter's allocator
  P:
    length: 15
    about: faults of Kubernetes' allocator
  PI:
    length: 13
    about: whose slices count, and what pods that go leave
    parts: {owners: 1, consumers: 5, shares: 9}
  SI:
    length: 9
    about: claims of pods, NodeClaims and nodes as candidates
    parts: {names of claims: 1, NodeClaims: 5, nodes: 7}
  CP:
    length: 4
    about: copies of what an instance type declares
  UP:
    length: 4
    about: whether a pod needs devices
  PR:
    length: 49
    about: nodes that are planned for pods with claims
    parts: {one claim: 1, templates: 5, modes: 7, alternatives: 9, drivers: 11, several runs: 12, the flag: 15, what has no place: 16,
            conflicts: 20, mixed pods: 22, existing nodes: 24, zones: 26, shared claims: 28, what pods leave: 30, whose slices: 32,
            nodes being set up: 34, shares: 36, partitions: 44}
  SF:
    length: 5
    about: pods with claims where a flag says to ignore devices
  CD:
    length: 6
    about: what would be if nodes went
  IN:
    length: 6
    about: the gate of new nodes
  KW:
    length: 14
    about: slices of made-up machines
    parts: {whose nodes: 1, which slices: 4, keeping them: 8}
  EE:
    length: 10
    about: made-up machines from end to end
proofs:
  provisioning/claims.yaml:
    a claim makes a NodeClaim of the types that have the device: PR01 PR02 PR04
    a pod without claims asks for no drivers: PR03 SF4
    two pods share a NodeClaim of two devices: PR05
    types of one device are two NodeClaims: PR06
    all devices of a type are one claim's: PR07
    devices of two requests agree on an attribute: PR08
    the fallback is taken where no type has what is preferred: PR09
    what is preferred is taken where a type has both: PR10
    types that have only the fallback leave where others have what is preferred: X28
    every driver is listed in order: PR11
    a device that is in use makes another node: PR12
    a claim that has its device is left alone: PR13
    a pod waits for its claim and is planned once it is there: PR14 PR16
    a claim that its template has not made yet is waited for: X24
    a device that no type has makes no NodeClaim: PR17
    a class that does not exist makes no NodeClaim: PR18
    a claim that the status says is not needed asks for nothing: PR19
    claims with devices in two zones make no NodeClaim: PR20
    a device on the wrong architecture makes no NodeClaim: PR21
    pods with and without devices are planned together: PR22
    a pod shares its NodeClaim through a claim of both: PR29
    a device for the whole cluster is found once and used by all: PR28
  provisioning/nodes.yaml:
    a device of a node is used and no node is made: PR24
    a node with a device comes before a new one that is cheaper: PR25
    a device of a zone pins the zone of the new node: PR26
    two devices of overlapping zones leave what they have in common: PR27
    a device of a live pod is not given away: PR30
    a device whose only user goes with its node is promised again: PR31
    slices of a node that is not initialized do not count: PR32
    slices of a node that nobody has seen do not count: PR33
    a node being set up serves pods from its templates: PR34
    devices count once while a node becomes ready: PR35
    devices held on a node that is being set up are known to its templates: X26
  provisioning/shares.yaml:
    one share of a device is a NodeClaim: PR36
    three shares are on one device: PR37
    the share that is too much makes a second NodeClaim: PR38
    the share of a pod that goes is there again: PR39
    a request larger than the device makes no NodeClaim: PR40
    a capacity that the device does not have makes no NodeClaim: PR41
    an amount above the valid values makes no NodeClaim: PR42
    the default amount lets three pods share: PR43
    two profiles of half a card are on one node: PR44
    three profiles of half a card are on two nodes: PR45
    profiles draw from two counters: PR46
    a type whose profile is over its budget is not planned with: PR47
    a type whose profile draws from nothing is not planned with: PR48
    profiles that are too large together go to two nodes: PR49
  provisioning/gaps.yaml:
    the zone of a claim with devices holds for new devices as well: X01
    what the pod requires is known before a device is chosen: X02
    devices of types that left are free again: X16
    drivers of types that left are not waited for: X16 X17
    a driver whose devices are all over the network is not waited for: X17
    a pod that comes later has its driver waited for as well: X18
    a template that has made no claim yet is waited for: X24
    a claim of a pod that goes by itself is planned anew: X25
    devices of a node that is published but not initialized count once: X26
  provisioning/test_planned_worlds.py:
    test_a_world_comes_out_as_the_case_says_in_any_order_of_objects: X20
  provisioning/test_planning_laws.py:
    test_the_order_of_the_input_does_not_matter: X20
  provisioning/test_planning_effort.py:
    test_a_pod_that_takes_too_long_holds_up_no_other: X19
  disruption/test_simulate_scheduling.py:
    test_a_pod_that_no_node_takes_gets_a_node_with_a_device_of_its_own: CD1
    test_the_node_that_goes_is_no_place_for_its_own_pods: CD2
    test_a_pod_whose_devices_no_type_has_is_stuck: CD3
    test_a_device_that_a_pod_elsewhere_uses_too_stays_where_it_is: CD4
    test_pods_of_two_nodes_share_one_new_node: CD5
    test_only_the_share_of_the_pods_that_move_is_free: CD6
    test_both_shares_of_one_claim_are_free_again: X22
    test_a_claim_that_somebody_else_may_use_keeps_its_device: X21
    test_a_claim_that_is_not_made_yet_is_not_forgotten: X24
    test_the_device_of_a_pod_that_is_being_deleted_is_about_to_be_free: X25
  nodeclaims/test_initialization_gate.py:
    test_a_complete_pool_with_devices_opens_the_gate: IN1 IN2 IN3
    test_the_first_driver_that_is_missing_is_named: IN4
    test_slices_that_others_reach_say_nothing_about_a_node: X17
  nodeclaims/test_lifecycle.py:
    test_a_node_without_drivers_to_wait_for_is_opened: IN5
    test_where_nodes_do_not_wait_for_drivers_the_annotation_says_nothing: IN6
    test_a_driver_that_only_other_types_have_is_not_waited_for: X17
    test_drivers_have_their_time_from_when_the_node_is_ready: X17
    test_pods_that_are_nominated_later_widen_the_gate: X18
  ../operator/roles/kwok/test_role.py:
    test_a_node_claim_gets_a_machine_and_says_so: KW01 KW08 EE01
    test_others_node_claims_nodes_and_pods_are_left_alone: KW02 KW03 KW10
    test_a_machine_without_devices_publishes_nothing: KW09
    test_a_machine_goes_when_its_pods_are_away_and_not_before: KW11
    test_an_error_on_one_node_does_not_stop_the_others: KW13
    test_a_changed_type_reaches_the_slices_that_are_there: KW14 EE02
    test_each_driver_of_a_machine_has_a_pool_of_its_own: EE09
  ../cluster/nodes/test_kwok.py:
    test_a_node_claim_becomes_a_ready_node_with_complete_pools: EE07
  instancetypes/test_published_slices.py:
    test_a_pool_is_split_where_a_slice_would_be_too_large: EE04
    test_each_device_has_its_own_name_text_value_and_counters: EE03
  allocation/catalogue/all_and_admin.yaml:
    all of one: K016
    all of one that draws from counters: K017
    all of several pools: K018
    all of a pool that is being updated: K019
    a foreign pool that is being updated does not disturb: P08
    all of one class and one of another: K020
    one of a class and all of another: K021
    all of two devices and one of another class: K022
    one of another class and all of two devices: K023
    what one claim counts another cannot have all of: K024
    what one claim has all of another cannot count: K025
    all of a slice without devices is nothing: K026
    all without slices is nothing: K027
    all with one of two taken: K028
    all with admin access, taken or not: K029
    admin access never has a device twice in one claim: K030
    all over an empty slice falls to the next alternative: K031
    all without slices falls to the next alternative: K032
    all of what is partly taken falls to the next alternative: K033 K086
    a failed alternative for all leaves its free devices free: K033
    all of a pool over two nodes means this node's devices: K034
    more than thirty-two matching devices are not for one claim: RQ31
    admin access to a count of devices, one of them taken: K038
    two claims have admin access to one device: K039
    a claim takes the device and another has admin access to it: K040
    a claim has admin access and another takes the device (P5): P05
    one claim never has a device twice, admin access or not (P5c): P05
    admin access to a partition whose counters are drawn (P5d): P05
    admin access while the feature is off: K041
    admin access while everything is taken: K042
    no admin access while everything is taken: K043
  allocation/catalogue/alternatives.yaml:
    the second alternative where the first cannot be had: K075
    no alternative can be had: K076
    another request moves to what an alternative leaves: K077
    a constraint on a request binds all of its alternatives: K078
    a constraint on one alternative leaves the others alone: K079
    all is blocked, one is not: K080
    all is blocked by a sibling, one is not: K081
    the feature is off: K082
    the sibling needs the large device: K083
    an earlier request falls to its second choice for a later one: K084
    five hundred devices kill their alternative only: K085
    a class that does not exist kills its alternative only (P11): P11
    all under a constraint that cannot hold kills its alternative only (P12): P12
    all beside a pool being updated kills its alternative only: P08
    all that matches nothing falls to the next all: K087
    the next all takes what matches in every pool: K088
    the next all takes this node's devices only: K089
    the class narrows all: K090
    thirty-two or two, twice in one claim: K091
    all of thirty-one and two are too many, two and two are not: K092
    a toleration of the second alternative: K093
    two lists over one first and two second choices: K094
    configuration of the chosen alternative only, without names: K063
    configuration of the chosen class only: K064
    names of alternatives in configuration stay as they were written: K065
  allocation/catalogue/attributes.yaml:
    two devices that agree in every kind of value: K050 CO37-CO40
    an attribute that no device has: K051
    different whole numbers: K052 CO38
    different whole numbers, all devices: K053
    different texts: K054 CO37
    different truths: K055 CO39
    different versions: K056 CO40
    one, true and "1" are different values: CO41
    a constraint on one request leaves the others alone: K057
    the first choice breaks the second constraint: K058 CO14
    three distinctions over two, three and four requests: K176
    distinct values of an attribute that no device has: K177
    distinct values bind the named requests only, and an alternative helps: K179
    three devices of which the first and the last share a value (P4): P04
    one shared device is not distinct from itself: K180
    two shared devices are distinct: K181
    plain values match with lists on: K182
    lists with a common text match: K183
    lists that overlap in pairs have nothing in common: K184
    what lists had in common is forgotten when a device is given back (P3): P03
    lists without a common text: K185
    a value matches a list that holds it: K186
    a value and lists with only part in common: K187
    a value that no list holds: K188
    lists of whole numbers match: K189
    lists of truths match: K190
    lists of versions match: K191
    an empty list has no value to compare: K192
    an empty list has no value to differ: K203
    lists do not match while the feature is off: K193
    plain values are distinct: K194
    plain values are not distinct: K195
    of three lists the overlapping one in the middle is passed over: K196
    lists that overlap are not distinct: K197
    a value and lists, the overlapping one in the middle is passed over: K198
    a value and a list that holds it are not distinct: K199
    distinct lists of whole numbers: K200
    distinct lists of truths: K201
    distinct lists of versions: K202
    lists are not distinct while the feature is off: K204
  allocation/catalogue/basics.yaml:
    without claims there is nothing to do: K001 K015
    one local device pins its claim to the node: K002
    the other node's device is not offered: K003
    each request gets the device that fits its selector: K004 RQ03
    a request gives the large device back to the one that needs it: K005
    a claim gives the large device back to the one that needs it: K006
    a count is served from several pools: K007
    a newer generation that is not complete hides the older one: K008
    one slice under two names makes its pool invalid: K009
    no slices: K010
    two claims cannot share one device: K011
    a class that does not exist is named: K012 K013
    a request without a class: K014
    devices of two drivers for two claims: K048
    a device of a zone carries the zone into the result: K044
    a device of another zone is out of reach: K045
    devices of a zone, of a planet, of all nodes and of the node are pinned to the node: K046 K047
    a device that binds to the node it is used on pins its claim: K049
    configuration of the class is carried along for all requests: K059
    configuration of classes names the requests that use them: K060
    configuration of the claim for some requests keeps their names: K061
    configuration of the claim is carried along: K062
    configuration that covers all requests names none: K066
    a selector of an unknown kind: K067
    an unknown allocation mode: K068
    a constraint of an unknown kind: K069
    a variable that does not exist in a request: K070
    a variable that does not exist in a class: K071
    a variable that does not exist in a request for all devices: K036
    five hundred devices are too many: K037 K072
    thirty-two devices are not too many, though there are none: K073 RQ18
    thirty-two and one are too many: K074
    a selector that fails on a foreign device means that the device does not match: P10
  allocation/catalogue/capacity.yaml:
    a capacity request while the feature is off: K141
    a capacity request of an alternative while the feature is off: K142
    a capacity that the device lacks: K143
    a capacity that the device lacks, all devices: K144
    without capacities a device is shared freely: K145
    without a policy and without a request the whole is taken: K146
    the whole of one device cannot be had twice: K147
    without a policy as much as is asked for is taken: K148
    the default of the policy is taken without a request: K149
    a default of zero takes nothing: K150
    where only zero is valid, one cannot be had: K151
    less than the minimum is raised to it: K152
    three are raised to the next step of two: K153
    a valid value is taken as it is: K154
    two are raised to the valid value three: K155
    the second request does not fit any more: K156
    more than the maximum cannot be had though there is room: K157
    what others left is taken: K158
    a full device is passed over: K159
    a constraint brings both requests to the larger device: K160
    the alternative that fits: K161
    a full device is not to be had: K162
    all means those that have the capacity (X34): K163 X34
    all means those that are large enough (X34): K164 X34
    one share and then all where room is left: K165
    all of devices in use that have room left: K166
    all where another request of the pod left no room: K167
    all with a full device fails, as it does from 1.37 on: K168
    a dedicated device that is large enough is given as a whole: K169
    a dedicated device that is too small is left out (X33): X33
    a dedicated device is given once: K170
    shares, counters and alternatives together: K171
    a class for dedicated devices leaves the shareable ones: K172
    a device that somebody has as a whole is not shared later (X30): K173 X30
    a device with shares is not given as a whole later (X30): K174 X30
    two devices of one request are different ones (X32): X32
    two shares of one device for one request are not to be had (X32): X32
    a share without amounts takes none of the room (X30): X30
    250m in steps of 100m are 300m (P13): P13
    a step of zero gives nothing (X31): X31
    a negative step gives nothing (X31): X31
    a huge request wraps nowhere (X31): X31
  allocation/catalogue/counters.yaml:
    four of eight: K107
    with four of eight drawn the alternative that wants six cannot be had: K108
    four and four of eight, six is passed over: K109
    of two sets the smaller one decides: K110
    two counters of two sets, and a choice that is given back: K111
    an exhausted pool leaves the other one: K112
    a counter that nobody names does no harm: K113
    sixteen of eighteen are drawn, four do not fit: K114
    twenty of eighteen are drawn, and that is no error: K115
    partitions are left out while the feature is off: K116
    a plain device is had while the feature is off: K117
    devices that say where they are, while the feature is off: K118
    a device says that it is on this node: K119
    a device says that it is in a zone: K120
    devices of a zone, of the node, of all nodes and of another pool: K121
    the special partition is left for the request that wants it: K122
    one set in two slices makes the pool invalid: K123 PO20
    a set that does not exist makes the pool invalid: K124 PO22
    a counter that does not exist makes the pool invalid: K125
    a set of another pool makes the pool invalid: K126
    what a device of another node draws counts here: K127
    counters published on another node count here: K128
    a mistake in a slice of another node makes the pool invalid: K129 PO24
    shared partitions draw once each, and give their own capacity: K130
    a shared device in use has drawn, so a partition of the same device is refused (A23): K175
    a shared device in use draws nothing more for another share (X29): X29
    two drivers with pools of one name have counters of their own (P1): P01
    a fitting device is had though another driver's pool of that name is exhausted (P1c): P01
    a partition that breaks a constraint leaves its counters (P2): P02
    a shared partition that is given back leaves its counters (P7): P07
    a counter of zero that nobody draws from exhausts nothing (X4): X04
    two whole devices of two sets, each drawn to the last (X4): X04
    halves are exact (X12): X12
  allocation/catalogue/effort.yaml:
    five of four in one slice: K214 K224
    five of four in two slices: K215
    five of four in two pools: K216
    five of four in four pools: K217
    the device that a later request needs is kept for it: K218
    the device that a later request needs is kept for it, the last one behind a binding condition: K219
  allocation/catalogue/pools.yaml:
    an old slice of this node while the pool moved on: K205
    a complete old generation is obsolete once a complete newer one is seen anywhere: K206
    the newer generation on this node is used: K207
    a newer generation that is not complete elsewhere closes the pool here: K208
    a newer generation on this node that is not complete: K209
    slices of one pool on several nodes: K210
    an invalid pool does not stand in the way of another: K211
    an invalid pool and nothing else: K212
    nothing from pools that are not complete: K213
    pools go by name: K220
    pools with binding conditions go last, each kind by name: K221
    slices go by name: K222
    one slice with binding conditions moves its pool, not the slice: K223
  allocation/catalogue/taints_and_conditions.yaml:
    neither of two tainted devices is tolerated: K095
    one of two taints is not tolerated: K096
    the tolerated device of two is taken, and the toleration with it: K097
    the effect None means nothing: K098
    both taints are tolerated: K099
    taints while the feature is off: K100
    the only candidate of an alternative is tainted: K101
    alternatives while taints are off: K102
    admin access does not get around taints: K103
    admin access while taints are off: K104
    all with a tainted device: K105
    all while taints are off: K106
    binding conditions are kept in the result: K131
    every device has its own binding conditions: K132
    a pool with binding conditions is searched last: K133
    binding conditions while the feature is off: K134
    a partition with binding conditions: K135
    two partitions with binding conditions: K136
    some partitions have no binding conditions, and the order of the slice is kept: K137
    slices of partitions with binding conditions go by name: K138
    of two partitions with binding conditions one is tainted: K139
    both partitions are had where the taint is tolerated: K140
  template_devices/alternatives.yaml:
    the first alternative that fits: AL200 AL232
    the next alternative where the first one does not fit: AL201 AL218 AL235
    no alternative fits: AL202
    every type takes the best alternative that it has: AL203 AL239 X28
    alternatives of other selectors and classes: AL204 AL212 AL233 AL234 RQ37 RQ38
    the middle one of three: AL237
    the last one of three: AL238
    the second claim takes what the first one leaves: AL205
    the first claim gives its preference up for the second one: AL206 AL241
    several lists in one claim: AL207 AL219
    plain and qualified names: AL211 AL220 AL236 RQ53
    nothing is left behind by an alternative that failed: AL221
    all as an alternative: AL222 AL240 RQ46 RQ47 RQ49
    all of nothing is no alternative: AL223
    types where nothing fits are pruned: AL224
    an alternative that is too large for a claim is passed over: AL230
    even the smallest alternatives are too large: AL231 RQ43
    an alternative for all of an invalid pool: RQ48
    a zone that a failed alternative would need is not asked for: AL215
    types pruned by the smallest alternative: RQ45
    all types pruned by their smallest alternatives: RQ51
    alternatives that go over thirty-two together give way to smaller ones: AL229 RQ44
    an expression that cannot be compiled refuses its claim, in an alternative as well: RQ41 RQ42
    an alternative whose class does not exist is passed over: RQ40
    types pruned by the smallest of two alternatives for all: RQ50
    an alternative without templates keeps the types: RQ52
  template_devices/bindings.yaml:
    two devices of one value: AL017 AL134 RQ12 CO01 CO02 CO06 CO13 CO30 CO31
    three devices where two share a value: AL018 CO03
    two requests with a value each: AL019 CO05
    two of three requests agree: AL142 RQ13 CO05 CO10 CO15 CO17
    two attributes agree at once: AL097 RQ14
    two attributes that no pair has in common: AL098
    published devices that disagree give way to templates: AL096
    each type agrees in its own way: AL069 AL071
    devices without the attribute do not agree: CO04 CO34 CO42
    devices that are bound agree: AL099 AL133 RQ15 CO18
    a third device that is not bound: AL099 CO20
    bindings hold along chains: CO25 AB08 AB09
    a value and a binding never mix: AL132 CO21-CO23
    values on one type, bindings on the other: AL070 CO27
    bindings of another type do not hold: CO19 AB17
    bindings of another node pool do not hold: RQ15 AB16 SI5
    bindings of another attribute do not hold: AB15
    published devices are not bound, whatever they are called: X14
    an attribute without a domain is the driver's: CO32 CO33 CO36
    values of different kinds are different: CO41
    a rule over a request covers its alternatives: AL213 CO07 CO11 CO12
    a rule over one alternative covers only that one: AL216 CO08 CO09 CO16
    the value of an alternative holds for the next request: AL214 AL217
    each claim agrees in its own way: AL102
    bindings help where a value has no partner: CO24 CO27
    values help where too few devices are bound: CO24 CO26
    a name without a domain is no short form of one with a domain: CO35
    bindings do not make different values one: CO21
    a rule over a request covers bound devices of its alternatives: CO28
    bindings mean nothing to an alternative that the rule does not name: CO29
  template_devices/capacity.yaml:
    a share says what it takes: AL154 AL162 RQ02
    a device that is not shareable is given as a whole: AL159
    a device that is not shareable has to be large enough: X33
    all means those that can have the capacity: X34
    several shares of one request are of different devices: X32
    the cluster has it all: AL155
    two requests share a device: AL156 AL169
    two requests that one device has no room for: AL157
    a choice that is given back gives its room back: AL158
    the shares of several pods add up: AL160 AL181 AL187
    who says nothing takes the whole: AL161
    a device without the capacity is passed over: AL163 AL166
    two NodeClaims share a device to the last bit: AL164
    a template device is shared by the pods of its NodeClaim: AL165 AL190
    one capacity is too small: AL167 AL168 AL170
    two claims of one pod share a device: AL171
    policies round what is asked for: AL173 AL175
    policies refuse what they do not allow: AL174 AL177-AL180
    a step of nothing and amounts beyond all bounds: X31
    a negative amount in a status gives nothing to others: X31
    whole devices beside full shared ones stay taken: AL182 AL188
    of two types the larger share is gone: AL183 AL184 AL189 AL192 AL194
    of two types with different shares the larger one is gone: AL183
    shares of templates are their type's: AL185 AL186 AL191
    the cluster, the plan and the pod itself all count: AL195
    counters may forbid what capacity allows: AL197 AL199
    two shares that one claim of the cluster has count both: X22
    a device that became shareable after it was given away is still taken: X30
    a device that stopped being shareable is still taken: X30
    room taken by an alternative that failed is there for the next one: AL210 AL242 RQ39
    the room that half an alternative took is there for the next one: AL209
    the room that an alternative for all took is there for the next one: AL228
    defaults add up until the device is full: AL172
    shares of two pods stay with the other type: AL193
    a device that somebody has as a whole has no room, whatever shares of it there are: DA44
    what requests of one claim take is rounded before it is summed: AL176
  template_devices/claims.yaml:
    an allocation for every node asks for nothing: AL110 AL115
    the zone of an allocation is part of the result: AL111 AL115
    an allocation in a zone that the NodeClaim cannot have: AL112
    an allocation narrows the search for the next claim, and its zone is in the result: AL113 AL114 X01
    the zone of an allocation stays in the result when templates serve the new claim: X01
    two allocations in two zones are told apart before anything is searched: AL116
    two allocations in one zone: AL117
    an allocation of the cluster and one of the plan in two zones: AL118
    an allocation of one node fits that node and no new one: X09
    several terms of an allocation are alternatives: X10
    of several terms those count that the NodeClaim can have: X10
    a claim that only pods use that go is planned anew, and its device is free: AL119 X25
    a claim that a pod uses that stays is left where it is: AL120
    a claim that something else than a pod uses is left where it is: AL122
    a claim that nobody uses keeps its device: DA22 X21
    a device is free only if all its claims are planned anew: X21
    only the share of the claim that is planned anew is free: DA32
    a claim of two pods that go is planned once: X07
    a claim of the plan is not searched for again: AL145
    a claim of the plan with published devices serves other NodeClaims: AL146
    a claim of the plan with template devices stays with its NodeClaim: AL147 AL148
    each claim of a pod is bound for itself: AL149
    a claim of the plan with a node's own device stays with the node: X08
    the zone of a claim of the plan is asked of the next NodeClaim: AL150 AL152
    a NodeClaim that cannot have the zone of a claim of the plan: AL151
    two claims of the plan in two zones: AL153
    what a claim of the plan asks for follows the types that are left: AL125 AL126
    a claim of the plan with devices of nodes told by name stays with its node: X09
    what a claim of the plan asks for is what the types that are left have in common: AL127 AL137
    each claim of the plan asks for what its own devices require: AL139
    a device of two claims is free if the pods of both go: DA21
    a device of two claims stays taken if something else than a pod uses one of them: DA25
    shares that nobody or something else than a pod uses stay taken: DA37 DA38
  template_devices/counters.yaml:
    the counters suffice: AL022
    three of forty out of eighty: AL023
    what the cluster holds has drawn: AL024
    what another NodeClaim holds has drawn: AL025
    two sets at once: AL026 AL048
    a device out of reach has drawn too: AL027 PO57 PO60 PO71
    a device that names a set that is not there: AL028 PO26
    a device that names a counter that is not there: AL029 PO23
    a device out of reach that names a counter that is not there: PO25
    a counter set of two slices: PO20
    a slice of counters that is missing: PO47 PO48
    counters that nobody draws from: PO49 PO54
    a template that names a set that is not there: AL030 AL031 AL064 AL065
    templates that define a set twice promise nothing: AL062
    one too many of an empty counter: AL032
    nothing of an empty counter: AL033 X04
    two whole cards of one pool: X04
    halves of a counter: X12
    more than a part of a counter that is drawn: X12
    two types with one device draw once: AL035
    two counters of a set: AL036 AL049
    a choice that is given back gives its counters back: AL037
    all devices that draw too much together: AL038
    all devices that the counters suffice for: AL039
    the counters come back with the last type: AL034 AL040 AL044
    of types that draw from other devices the larger amount is gone, not the sum: AL041 AL045 X15
    two pods of one NodeClaim draw both: AL043
    two pools come back together: AL051 AL053
    a template's counters are its type's: AL054-AL056 AL061
    a template's counters are its NodeClaim's: AL057-AL060
    a published and a template pool of one name have counters of their own: AL046
    an alternative that is given up gives its counters back: AL208 AL225 AL227
    the counters of a device that the cluster shares are drawn once: AL196 AL199 X29
    the counters of a device that NodeClaims share are drawn once: X29
    counters that another type of the NodeClaim draws from do not count: X15
    the type that draws most may change from pod to pod: AL042
    of types that draw from other counters both amounts are gone: AL050
    a set that only a later pod draws from comes back as well: AL052
    what a NodeClaim drew from one pool comes back, what another one drew from a second pool does not: AL047 AL053
    two sets of one template slice: AL063
    shareable devices of two sets, the first choice of the second one is given back: AL198
    a counter set twice in one slice: PO21
    a counter that only another set has: PO27
    counters of two slices: PO50
    a count keeps the type that has counters for it, all would not: AL226
  template_devices/modes.yaml:
    all published devices: AL074 RQ21
    all published and template devices: AL075 RQ22
    all is another number on every type: AL076 SI6
    all of nothing: AL077
    all, and one is taken: AL078
    all and a count in one claim: AL079 AL135
    all agree or there is nothing: AL080 AL136
    all over several pools: AL143 RQ27
    all that are selected: RQ23 RQ62
    types without a match are pruned where nothing published matches: RQ24 RQ29 RQ30
    types without a match stay where something published matches: RQ25 RQ26
    all of an invalid pool: AL108 AL140 RQ08
    all of an incomplete pool: AL141 RQ09
    all, with one invalid pool among good ones: RQ28
    a count passes an invalid pool over: AL109
    another driver's broken pool does not disturb all: X06
    another node's broken pool does not disturb all: PO76 X06
    another zone's broken pool does not disturb all: PO76 X06
    thirty-two and not more: AL231 RQ19
    more than thirty-two published devices match: RQ32
    a type that goes over thirty-two is pruned as a whole: RQ33 RQ34 X05
    every type goes over thirty-two: RQ35
    published devices alone go over thirty-two: RQ31
    counts alone never prune a type: AL106 RQ36
    a class that does not exist: AL128 RQ05
    a class that does not exist, of an alternative that is the only one: RQ40
    a selector that is not CEL: AL129 RQ11 RQ60
    a selector of a class that is not CEL: AL129 RQ11
    a selector that does not compile: RQ20 RQ61
    a selector of a class that does not compile: RQ20
    a constraint of no kind: AL131 RQ17
    a claim without requests needs nothing: RQ04
    everything matches where nothing is selected: RQ59
    selectors see that a device is not shareable: RQ63
    distinct values: RQ16
    generations replace each other as a whole: PO31 PO35
    a newer generation that is not complete hides the older one: PO33
    a newer generation that is invalid hides the older one: PO34
    more slices than declared: PO40
    slices out of reach count for their pool: PO42 PO44 PO68
  template_devices/nodes.yaml:
    a node being set up has the devices of its type: SI8
    a node that is initialized has what it publishes and no more: SI7
    a node being set up of an unknown type has nothing: SI9
    what is given away of a node before it is initialized is not promised again: X26
    published devices of other names are told by their looks: X26
    where nobody can tell which device is taken, the whole driver is: X26
    counters and shares of what is given away early count too: X26
    a newer generation for other nodes hides the older one here: PO43 X35
  template_devices/plan.yaml:
    without claims all types stay: AL001
    a NodeClaim without instance types can serve nothing: AL107
    a device is enough for one request: AL002
    a count is filled from different devices: AL003 RQ01
    more devices than there are: AL004
    two requests share no device: AL005
    two requests want more than there is: AL006
    two claims share no device: AL007 AL101
    two claims want more than there is: AL100
    claims of one name in two namespaces are two claims: AL008
    a claim that a pod names twice gets its devices once: X11
    what the cluster holds is taken: AL009
    what the cluster does not hold is free: AL010
    templates fill up what is not published: AL020
    types that have too little are pruned: AL066 SI5
    no type has the devices: AL068
    what one NodeClaim has another cannot get: AL072 AL081 SI5
    one device may be two types' of one NodeClaim: AL082
    a device is not given twice to one type: AL083
    a device that any type of another NodeClaim has is taken: AL084
    a release of the only type frees its devices: AL085
    the last type that has a device frees it: AL086
    what was never committed can be released: AL087
    what is not committed reserves nothing: AL092 AL093
    a second pod works from the pools that the first one left: AL073
    template devices are taken for their NodeClaim and type: AL094
    template devices of one type are another type's as well: AL095
    a type that a later pod drops holds nothing any more: X16
    types that leave for any other reason are released by naming those that stay: X16
    a pod that needs no devices releases the types it is not asked for: X16
    one device name in two pools is two devices: AL103 AL104 PO28
    one pool name of two drivers is two pools: PO10 PO28
    a template pool and a published one of one name are two pools: AL046 X14
    selectors judge a template by its content, not by its name: X03
    class and request select together: AL014-AL016 AL105 RQ55-RQ58
    administrators look at taken devices and take nothing: X23
    what an administrator of the cluster looks at is free: X23
  template_devices/pools.yaml:
    nothing published and nothing promised: PO05 PO62
    slices of one driver and pool are one pool: PO08 PO29 PO30 PO37 PO39
    pools of other names are other pools: PO09
    fewer slices than declared: PO38
    one name twice over slices: PO15
    one name twice in a slice: PO17
    names that differ and counters that exist: PO18 PO19 PO45 PO47 PO49 PO53 PO55
    a newer valid generation instead of an invalid one: PO36
    devices beside counters in one slice are devices: PO52
    counters alone give nothing: PO46 PO56
    devices out of reach that draw nothing do not matter: PO58 PO59 PO72
    a pool of which only devices out of reach draw: PO61 PO78
    pools that are still reached stay when the place narrows: PO63 PO64 PO66-PO68
    a NodeClaim that was narrowed keeps to what it reached: PO68 PO70 PO71 PO73 PO74 PO77
    a broken pool stays broken when the place narrows: PO75
    what a template says about nodes does not matter: TY18 TY19
    the newest of several generations counts: PO32
  template_devices/topology.yaml:
    a device of one zone puts its zone into the result: AL088 PO02
    a device of all nodes asks for nothing: AL138 PO01
    both devices come from one zone: AL089
    a zone with too few devices is left for the next one: AL090
    a zone that the NodeClaim cannot have is out of reach: AL091 AL144 PO03
    a selector of several terms in a slice is closed: PO06 X10
    every expression of a term has to hold: PO07
    a device of one node is never a new NodeClaim's: AL013 PO13
    a device of one node is its node's: AL011 PO11
    a device of one node is not another's: AL012 PO12
    a node name does not keep a device of all nodes away: PO14
    a zone is chosen for as many types as it can serve, not for the first one: AL123 X20
    a type that the chosen zone cannot serve is pruned: AL066 AL123
    types that all find their devices in one zone all stay: AL067 AL124
    a published device comes before a template, even if it narrows the zone: AL021
    a place that serves the preferred alternative comes first: X28
  ../operator/roles/scheduler/test_scheduling_thread.py:
    test_nothing_is_decided_before_the_rest_of_the_news_was_read: DA01 DA04
  ../operator/watch/test_watches.py:
    test_every_kind_has_to_be_listed: DA01 DA04
  template_devices/test_bindings.py:
    test_groups_that_share_a_device_are_one: AB03 AB04 AB06-AB12
    test_nothing_is_bound_where_nothing_is_declared: AB01 AB02 AB20-AB22 AB27 AB30-AB33
    test_members_of_a_group_are_bound: AB28 AB29
    test_being_bound_is_symmetric_and_needs_a_partner: AB05 AB18 AB19 AB23-AB26
    test_a_declaration_holds_in_its_own_scope_only: AB13-AB17
  template_devices/test_budget.py:
    test_types_finished_before_time_is_up_are_kept: K226 X19
    test_no_time_at_all_proves_nothing: K225
    test_no_time_in_the_last_type_is_not_taken_for_a_proof: X27
    test_a_pod_that_runs_out_does_not_hold_up_the_next_one: X19
    test_the_requirements_of_the_pod_come_with_the_candidate: X02
    test_an_allocation_mode_that_is_not_known_is_refused: X13
    test_a_request_of_no_kind_cannot_be_read: AL130 RQ06 RQ07
  template_devices/test_holdings.py:
    test_a_device_is_taken_while_any_claim_names_it: DA06-DA18
    test_shares_add_up_and_go_with_their_claims: DA30 DA31 DA33-DA36 DA39-DA43
    test_a_claim_is_planned_anew_if_only_pods_that_go_use_it: AL121 DA19 DA20 DA22-DA24 X25 PI05-PI08
  template_devices/test_laws.py:
    test_no_order_of_the_input_matters: X20
  template_devices/test_ownership.py:
    test_a_slice_counts_once_the_node_that_owns_it_is_ready: PI01-PI04
    test_the_shares_of_claims_whose_pods_all_go_are_there_again: PI09-PI13
  template_devices/test_visibility.py:
    test_a_published_device_is_taken_for: AL081-AL084
    test_a_template_device_is_taken_for_its_own_candidate_and_type_only: AL094 AL095
  allocation/test_allocation_oracle.py:
    test_the_allocator_finds_the_preferred_choice_or_there_is_none: CO15-CO17
  cluster/test_cluster_order.py:
    test_any_interleaving_of_the_objects_events_ends_in_the_same_cluster: DA02 DA29
  devices/test_pool_laws.py:
    test_the_order_in_which_slices_come_does_not_matter: PO51
  allocation/test_allocator.py:
    test_a_failing_selector_means_that_the_device_does_not_match_and_is_shown: P10
    test_thirty_two_devices_a_claim_are_the_limit: K035
    test_a_search_out_of_budget_is_no_answer: K225
  allocation/claims/test_requests.py:
    test_selectors_of_the_class_come_before_those_of_the_request: RQ10
    test_counts_default_as_the_server_defaults_them: RQ01
    test_a_rule_without_requests_binds_all_of_them: RQ13 CO06
    test_thirty_two_devices_are_not_too_many: RQ18
    test_a_claim_that_fits_nowhere_is_refused_by_name: X13
  cluster/test_features.py:
    test_it_does_not_matter_whether_the_claim_or_its_slice_is_seen_first: DA02 DA29
  allocation/claims/test_pod_claims.py:
    test_a_pod_without_claims_waits_for_nothing: UP1
    test_a_claim_named_by_the_pod_is_to_be_allocated: SI1 UP2
    test_a_template_claim_that_nobody_has_made_yet_is_waited_for: X24 SI4
    test_a_template_claim_is_found_under_the_name_in_the_status: SI2
    test_a_template_entry_with_a_null_claim_name_needs_no_claim: SI3
  allocation/test_leftover_claims.py:
    test_a_claim_that_only_looks_like_the_pods_is_passed_over: P14 P15
  devices/test_pool_index.py:
    test_a_selector_by_node_name_is_honoured: X09
    test_only_the_newest_generation_of_the_cluster_counts: PO43
  allocation/solver/test_backtracking.py:
    test_constraints_are_as_before_when_nothing_was_found: CO13 CO14 CO30 CO31
  devices/test_indexed_slice.py:
    test_a_device_and_its_counters_are_as_they_were_written: TY01 TY02 TY04 TY12-TY15 TY17 TY20 TY21
    test_a_slice_is_reached_from_where_it_says: PO02 TY06-TY08 TY10
    test_a_template_is_reached_whatever_it_says_about_nodes: TY18 TY19
    test_a_selector_is_kept_as_it_was_written: TY06
    test_a_slice_without_devices_has_none: TY11
    test_a_slice_that_cannot_be_meant_is_refused_by_name: K178 K192 K203 PO04 PO41 PO69 TY09
decided:
- of: K206 K208 PO43 X35
  why: 'a newer generation that is seen anywhere makes older slices obsolete on every node, and a pool is judged as a whole: the devices of the old one are about to go'
- of: K019 K053
  why: all devices beside a pool that is being updated, or against a constraint, fail on that node only; in Kubernetes they end the attempt on all nodes, though another node may serve the pod
- of: K168
  why: all devices with a shareable one that has no room fail, as from Kubernetes 1.37 on; 1.36 leaves that device out
- of: K178 K192 K203
  why: an attribute without a value of a known type refuses its slice by name when it is read, and an empty list is no value; in Kubernetes either ends the attempt on all nodes
- of: K227
  why: 'nothing cancels a search from outside: a budget of steps or time ends it, and that is an outcome of its own'
- of: AL062
  why: 'a template pool that defines a counter set twice promises nothing: it could not be published; in Karpenter the later definition counts'
- of: AL199
  why: counters of a shared device are drawn once however many share it, as in Kubernetes; the case demands that every share draws
- of: PO06
  why: 'a slice whose selector has several terms is closed: the API allows one'
- of: PO16 PO65 TY03 TY16
  why: templates and published slices come by two ways of their own (`TemplateDevices` and `PoolIndex`), so that there is no mark on a slice that could be wrong
- of: PO52
  why: 'devices beside counters in one slice are devices: they are there'
- of: PO76
  why: 'a pool that cannot be used and of which nothing is in reach is dropped: it disturbs nobody'
- of: PO04 PO41 PO69 TY09
  why: a slice that says nothing about nodes, or that its pool has no slices, is refused by name when it is read
- of: RQ16
  why: distinct attributes are offered
- of: RQ40
  why: a class that does not exist ends its alternative only; the claim is refused where no alternative is left
- of: RQ54
  why: how a request with alternatives is kept in memory shows nowhere outside
- of: RQ60
  why: a selector that is not CEL refuses its claim before any device is looked at
- of: TY05
  why: 'a slice is decoded once, when it is read, and is a value from then on: there is nothing to convert later'
- of: DA03
  why: a plan is made in one go while nothing else is taken in, so that no copy of what is held has to be made
- of: DA05
  why: nothing waits inside the library, so that no wait has to be cancelled
- of: DA26-DA28
  why: 'no mark of what could be freed is kept: every plan works it out from the claims as they are'
- of: DA44
  why: a device that somebody has as a whole stays his own, whatever shares of it there are
- of: P06 P09
  why: no fault has this number
- of: SI4
  why: a claim that nobody has made yet is waited for; in Karpenter the pod is planned as if it needed no device
- of: CP1-CP4
  why: 'templates and bindings are frozen values: nobody copies them, because nobody can change them'
- of: UP3 UP4
  why: what containers name has to be in the list of the pod, and the list alone decides
- of: PR15 SF1-SF3 SF5 EE06
  why: 'nothing ignores the devices of a pod: it is planned for with them, or not at all where planning is off'
- of: PR23
  why: a plan is NodeClaims and nominations; which devices were thought of is not kept, since only published ones are ever bound
- of: KW04-KW07 EE10
  why: a made-up machine publishes what its InstanceType says; no other object could say something else, or twice
- of: KW12
  why: slices belong to their node and go with it; an InstanceType that is deleted leaves running machines as they are
- of: EE05 EE08
  why: 'there is no object for made-up drivers alone: names of drivers are checked where the InstanceType says them, and the result is in its status'
open: []
