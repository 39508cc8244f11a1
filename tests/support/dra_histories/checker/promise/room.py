"""Whether a waiting job would have its GPUs, CPUs and limits once some pods are gone."""

from collections import Counter
from collections.abc import Collection, Iterable, Mapping
from math import ceil, inf

from dra_histories.checker import events as ev
from dra_histories.checker.asks import Ask, fits, free_gpus
from dra_histories.checker.books import Books, Gang, Member, card, gpus, loads
from dra_histories.checker.packing import model_room, taken_by
from dra_histories.checker.promise.solver import Program


class Room:
    """Terminating pods keep their room, as do the promises and places of other jobs. The `closed` nodes are no option.

    The pods `leaving` are about to terminate for other jobs, and those `ahead` wait and count against limits.
    """

    def __init__(
        self,
        books: Books,
        ask: Ask,
        own: Collection[Member] = (),
        closed: Iterable[str] = (),
        leaving: Collection[Member] = (),
        ahead: Collection[Member] = (),
    ) -> None:
        self._books, self.ask, self.leaving = books, ask, leaving
        self._bound = [one for one in books.pods.values() if one.node]
        promised = [one for one in books.promised if one not in own]
        coming = Counter[str]()
        for node, amount in ((one.nomination[1], one.made.gpus) for one in promised):
            coming[node] += amount
        for pod in (one for one in leaving if one.node and not one.is_leaving):
            # These may have been chosen later, so they free nothing but the room that is promised.
            coming[pod.node] = max(coming[pod.node] - pod.made.gpus, 0)
        ending, free = [one for one in self._bound if one.is_leaving], Counter[str]()
        for place in (one for one in books.held.places if one.gpus):
            # A place is not in the room of a pod that began to terminate later.
            awaits = any(one.node == place.node and one.leaving_since <= books.held_since[place] for one in ending)
            # Room for a fraction is counted in GPUs that have any, and each held fraction may fill another one.
            (coming if awaits else free)[place.node] += ceil(place.gpus) if ask.is_fraction else place.gpus
        for pod in ending:
            coming[pod.node] -= pod.made.gpus
        # No event shows for whom a machine is being launched.
        machines = (one.name for one in books.all_nodes() if one.name not in books.nodes)
        self._kept_by_count = {**(+coming + free), **dict.fromkeys((*closed, *machines), inf)}
        self._kept = self._kept_by_count | {one.node: inf for one in books.held.places if not one.gpus}
        self._cpus = [Member(one.made._replace(gpus=0), one.gang, one.nomination[1]) for one in promised]
        self._cpus += (_without_gpus(one) for one in books.held.places if one.cpus)
        self._unbound = [*promised, *ahead]
        self._answers: dict[frozenset[Member], bool] = {}

    def keep(self, node: str, amount: float) -> None:
        """Leave so many more GPUs of the node to others."""
        self._kept[node] = self._kept.get(node, 0) + amount

    def open(self, nodes: Iterable[str]) -> None:
        """Count on these machines, which nobody has ordered."""
        self._kept |= dict.fromkeys(nodes, 0)

    def cool(self, nodes: Iterable[str]) -> None:
        """Count on the GPUs that these nodes hold for force-deleted pods."""
        self._kept |= {one: self._kept_by_count.get(one, 0) for one in nodes}
        self._answers.clear()

    @property
    def full_departments(self) -> list[ev.QueueSet]:
        """The ancestors of the job's queue whose limit keeps it out while no pod goes."""
        ancestors = (one for one in self._books.path(self.ask.job.queue) if one.name != self.ask.job.queue)
        return [one for one in ancestors if not self._is_below_limit(one, self._bound)]

    def fits(self, gone: Collection[Member]) -> bool:
        key = gone = frozenset(gone)
        if key not in self._answers:
            staying = [one for one in self._bound if one not in gone]
            is_allowed = all(self._is_below_limit(one, staying) for one in self._books.path(self.ask.job.queue))
            self._answers[key] = is_allowed and fits(self._books, self.ask, [*staying, *self._cpus], self._kept)
        return self._answers[key]

    def fits_with(self, moved: Collection[Member]) -> bool:
        """Whether the job and these pods, which have its `ties`, would all fit if they were placed anew."""
        both = self.ask._replace(sizes=[*self.ask.sizes, *(one.made.gpus for one in moved)])
        staying = [one for one in self._bound if one not in moved]
        is_allowed = all(self._is_below_limit(one, self._bound) for one in self._books.path(self.ask.job.queue))
        return is_allowed and fits(self._books, both, [*staying, *self._cpus], self._kept)

    def demand(self, program: Program, goes: Mapping[Member, int]) -> None:
        """Add that the job has room once the pods are gone whose variables are 1."""
        books, ask = self._books, self.ask
        staying = [*(one for one in self._bound if one not in goes), *self._cpus]
        for queue in books.path(ask.job.queue):
            freed = ((goes[one], one.made.gpus) for one in books.below(queue, goes))
            program.at_least(freed, self._excess(queue, self._bound))
        if not (wanted := Counter(filter(None, ask.sizes))):
            return
        taken, domains, by_model = taken_by(staying), [], {}
        for free in free_gpus(books, ask, staying, self._kept):
            domains.append(program.variable())
            placed: dict[float, list[tuple[int, float]]] = {size: [] for size in wanted}
            for node, room in free.items():
                there = {pod: variable for pod, variable in goes.items() if pod.node == node.name}
                left = room, ev.NODE_CPUS - taken[0][node.name], ev.NODE_GIB - taken[1][node.name]
                frees = self._frees(program, node, there, staying)
                for variable, size in self._place(program, wanted, frees, left):
                    placed[size].append((variable, 1))
                    by_model.setdefault(node.model, []).append((variable, size))
            for size, count in wanted.items():
                program.at_least([*placed[size], (domains[-1], -count)], 0)
        program.at_least(((one, 1) for one in domains), 1)
        for model, terms in by_model.items():
            program.at_most(
                terms, max(min(model_room(books, ask.job, model, staying), dict(ask.most).get(model, inf)), 0)
            )

    def _frees(
        self, program: Program, node: ev.NodeSet, goes: Mapping[Member, int], staying: list[Member]
    ) -> list[Counter[int]]:
        """Return the GPUs, the CPUs and the GiB that each variable frees. A shared GPU is free once all shares go.

        For a job that asks for a share itself, it is free once enough of them go.
        """
        cards, cpus, memory, shared = Counter[int](), Counter[int](), Counter[int](), {}
        most, kept = 1 - min(max(self.ask.sizes), 1) if self.ask.is_fraction else 0, loads(staying, node.name)
        for pod, variable in goes.items():
            cards[variable] += 0 if self._books.has_tainted_gpu(pod) else int(pod.made.gpus)
            cpus[variable] += pod.gang.workload.cpus
            memory[variable] += pod.gang.workload.memory
            if pod.made.gpus < 1 and pod.devices and not node.has_plugin:
                shared.setdefault(card(pod.devices[0]), []).append((variable, pod.made.gpus))
        for name in (one for one in shared if one not in node.tainted and kept[one] <= most):
            if (excess := kept[name] + sum(size for _, size in shared[name]) - most) > 0:
                cards[free := program.variable()] = 1
                program.at_least([*shared[name], (free, -excess)], 0)
                for variable, _ in () if most else shared[name]:
                    program.at_most([(free, 1), (variable, -1)], 0)
        return [cards, cpus, memory]

    def _place(
        self, program: Program, wanted: Counter[float], frees: list[Counter[int]], left: tuple[float, ...]
    ) -> list[tuple[int, float]]:
        """Return a variable for each pod that the node may get, with its size.

        So many GPUs, CPUs and GiB are `left` once all is freed. To say for each further pod what has to go for
        it shows the solver early that half a victim frees nothing.
        """
        job, found = self.ask.job, []
        # Of pods that differ in size, the room counts CPUs as for a part of the largest.
        parts = {size: ceil(size) / ceil(max(wanted)) for size in wanted}
        needs = {size: (ceil(size), job.cpus * part, job.memory * part) for size, part in parts.items()}
        for size, need in needs.items():
            most = min(wanted[size], *(int(room / each + 1e-9) for room, each in zip(left, need, strict=True) if each))
            variables = [program.variable() for _ in range(most)]
            found += ((one, size) for one in variables)
            for count, variable in enumerate(variables, 1):
                program.at_most([(variable, 1), (variables[max(count - 2, 0)], -1)], 0)
                for room, each, its in zip(left, need, frees, strict=True):
                    if each and (lacking := count * each - room + sum(its.values())) > 0:
                        program.at_least([*((one, min(its[one], lacking)) for one in its), (variable, -lacking)], 0)
                        for one in (one for one in its if room - its[one] < count * each - 1e-9):
                            program.at_most([(variable, 1), (one, -1)], 0)
        # What is kept may exceed a node that gets no pod, and then this asks for nothing.
        short = min(left[0] - sum(frees[0].values()), 0)
        terms = [*((one, ceil(size)) for one, size in found), *((one, -amount) for one, amount in frees[0].items())]
        if found:
            program.at_most(terms, left[0] - sum(frees[0].values()) - short)
        return found

    def _is_below_limit(self, queue: ev.QueueSet, staying: list[Member]) -> bool:
        return self._excess(queue, staying) <= 0

    def _excess(self, queue: ev.QueueSet, staying: list[Member]) -> float:
        """Return by how much the job would exceed the queue's limit."""
        books = self._books
        if queue.limit == inf:
            return -inf
        held = sum(one.gpus for one in books.held.places if queue in books.path(one.queue))
        return gpus(books.below(queue, [*staying, *self._unbound])) + held + sum(self.ask.sizes) - queue.limit


def _without_gpus(place: ev.Place) -> Member:
    """Return a pod that takes the CPUs and the memory of a held place."""
    job = ev.Submitted("", cpus=place.cpus, memory=place.memory)
    return Member(ev.Created("", "", "", 0), Gang("", ev.Needs("", {}), job), place.node)


def ties(job: ev.Submitted) -> tuple:
    """Return what keeps its pods from some nodes. Moved pods are placed with the job only if that is the same."""
    return job.needs_dra, job.needs_mig, job.model, job.cpus, job.memory, job.in_one_rack and job.workload
