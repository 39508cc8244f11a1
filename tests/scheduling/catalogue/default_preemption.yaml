plugin: DefaultPreemption
cases:
- line: [268, 269, 270, 271, 272, 273, 274, 275, 276, 277, 278, 279, 280, 281, 282, 283, 284, 285]
  notOffered: Preemption is not offered yet. A pod of higher priority is decided first, but evicts nobody.
