"""Room and devices that are kept from other pods: reservations, held places and cool-downs.

A *hold* is one such piece of room, and all holds are in one `HoldBook`. Its *beneficiary* is the job, or the next pod
of a controller, that may use it. A *claim* is always a ResourceClaim.

- A *reservation* keeps what running pods will free for a job that has waited long. Those pods are *awaited*, and a
  later pod that takes the room all the same *passes* the job. Begin with `reservations`, which reviews the jobs of
  `overdue_jobs`, has `room_choice` choose their room, and `reservation_holds` store it.
- A *held place* keeps a node's room and devices for the replacement of one pod: `held_moves`, `lent_holds`.
- A *cool-down* keeps devices that may still be in use: `forced_deletions`, `unseen_allocations`.
- The size of a paused workload and the earlier spec of a Queue keep no room. They are stored in the same book only so
  that they survive a restart: `queue_pauses`, `queue_edits`.

To *count* room is to add up free amounts and devices, which is fast and may be wrong. A *trial* places the pods by all
rules and is then undone. Times are seconds since 1970; minus infinity means at once, and infinity unknown.
"""
