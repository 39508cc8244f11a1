"""Deprecated members of the inventory, which only old programs use."""

from dra_deprecated.old_members import OldAttribute


class OldMachineTable:
    """Deprecated attributes of `MachineTable`."""

    __slots__ = ()
    kin = OldAttribute("machine_class")
    kin_in = OldAttribute("classes_in")
    kin_names = OldAttribute("class_names")
    fitting = OldAttribute("most_room.fitting")
    most = OldAttribute("most_room.most")
