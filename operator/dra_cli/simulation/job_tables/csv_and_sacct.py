"""The rows of a CSV, or of the output of `sacct`, to jobs."""

import re
import unicodedata
from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from math import ceil, inf

from msgspec.structs import replace

from dra_cli.manifests.input_limits import MOST_DAYS
from dra_cli.simulation.job_tables.columns import CPU_UNITS, MEMORY_UNITS, JobField, letters_of
from dra_cli.simulation.job_tables.holdings import HoldingDoubt, holdings_in
from dra_cli.simulation.job_tables.number_cells import CellError, NumberReader, expected
from dra_cli.simulation.job_tables.pod_sets import pod_sets_in
from dra_cli.simulation.job_tables.rows import (
    DAY,
    MOST_PROBLEMS,
    JobHolding,
    JobPodSet,
    JobRow,
    JobTable,
    ReplayNote,
    TresAmounts,
    amounts_of,
    broken_limit,
    gpu_amount,
)
from dra_cli.simulation.job_tables.sheet import NOTHING, JobSheet, SheetRow
from dra_cli.simulation.job_tables.time_cells import DateReader, is_date, seconds_in
from dra_cli.simulation.job_tables.time_window import window_start
from dra_cli.simulation.job_tables.workload_flavors import flavors_in
from dra_cli.terminal.label_selectors import parse_selector
from dra_reports.text.blocks import counted, some_of
from dra_reports.text.problems import InputProblem, UnusableInputError
from dra_scheduling.devices.mig_profiles import CARD_PARTS, parts_named
from dra_scheduling.model.crds.podgroups import PREEMPTIBILITIES

SharesPerGpu = Sequence[tuple[str, int]]
"""How many of `shard` or `mps` make a GPU, or one of a type as in `shard:l40`. No output of `sacct` has that."""
_MOMENTS = (JobField.SUBMIT, JobField.ELIGIBLE, JobField.START, JobField.END, JobField.UPDATED)
_OF_POD = (JobField.GPUS_EACH, JobField.FRACTION, JobField.CPU_EACH, JobField.MEMORY_EACH)
_AMOUNTS = (JobField.DURATION, JobField.LIMIT, JobField.GPUS, JobField.CPU, JobField.MEMORY, *_OF_POD)
_LISTS = frozenset({JobField.TRES, JobField.POD_SETS, JobField.FLAVORS, JobField.SELECTOR})
_NO_LIMIT = NOTHING | {"unlimited", "infinite", "inf", "partition_limit"}
_BLANK = frozenset({"", "-"})
_STEP_NAMES = frozenset({"batch", "extern"})
"""In the message about a cell that is ambiguous."""
_LONGEST_CELL = 100
_LEAST_BYTES = 10**8
"""A smaller amount of memory without a unit is more likely in MiB or GiB."""
_SERIAL_DAYS = range(40_000, 60_000)
"""How spreadsheets number the days from 2009 to 2064."""
_DIGIT_DATE = re.compile(r"20[0-9]{2}(?:0[1-9]|1[0-2])[0-3][0-9](?:[0-9]{4,6})?")
_LATEST_SECOND = 10**11
_NEVER_RAN, _NO_END, _NO_ARRIVAL = "that never ran", "without an end or a run time", "without an arrival or a start"
_EARLIER = (
    "The table lacks the column gpus_held, as those of dra record before 0.23.0 do, so the hours may be wrong: "
    "the runs of an interrupted job are moved up to its last one, a job has one size and counts only once all its "
    "pods have started, and a part of a GPU counts as a whole one."
)
_REPEATED = "Rows that equal an earlier one count as further jobs. Delete them if they are copies: {}."
_WAITING = frozenset({"pending", "queued", "waiting"})
_RUNNING = frozenset({"running", "suspended", "admitted"})
_STOPPED = frozenset({"interrupted", "finished", "deleted", "vanished"})
_OF_HOLDINGS = (JobField.NAME, JobField.USER, JobField.QUEUE, JobField.STATE)
_TRES_AMOUNT = re.compile(r"([0-9]{1,15}(?:\.[0-9]+)?)([kmgtp]?)")
_GPU = "gres/gpu"
_SHARES = ("gres/shard", "gres/mps")
_MIG = r"(?<![a-z0-9])(?:[1-7]g|mig)(?![a-z])|[0-9]g\.[0-9]+gb"
_TYPE = re.compile(r"(?:^|,) *gres/(?:gpu|shard|mps):([^,=]+)=0*[1-9]")
_PART = re.compile(rf"(?:^|,) *(?:(gres/shard|gres/mps)[^,=]*|gres/gpu:[^,=]*(?:{_MIG})[^,=]*)=0*[1-9]")


class _RowError(Exception):
    def __init__(self, field: JobField | None, message: str, flags: str = "") -> None:
        super().__init__(f"{message}: pass {flags}" if flags else message)
        self.field, self.flags = field, flags


def names_mig(text: str) -> bool:
    """Whether a model, a class or a selector names a MIG device."""
    return re.search(_MIG, text.lower()) is not None


def part_named(job: JobRow) -> float:
    """Return how much of a card each of the job's GPUs is: less than 1 if its class or type is a MIG profile."""
    return parts_named(f"{job.device_class} {'' if '|' in job.gpu_type else job.gpu_type}".lower()) / CARD_PARTS


def sheet_jobs(file: str, sheet: JobSheet, date_order: str, decimal: str, shares: SharesPerGpu = ()) -> JobTable:
    """Return the jobs in the order of their rows. Raises `UnusableInputError` with the first wrong cell of each row."""
    reader = _RowReader(sheet, date_order, decimal, shares)
    jobs: list[JobRow] = []
    problems: dict[object, InputProblem] = {}
    for row in sheet.rows:
        try:
            jobs += filter(None, [reader.job_of(row)])
        except _RowError as error:
            column = str(sheet.columns[error.field]) if error.field in sheet.columns else ""
            # One flag settles all rows that are ambiguous in the same way.
            problems.setdefault(error.flags or row.line, InputProblem(file, f"line {row.line}", column, str(error)))
            if len(problems) == MOST_PROBLEMS:
                problems[None] = InputProblem(file, "", "", f"the rows below line {row.line} were not checked")
                break
    if problems:
        raise UnusableInputError(*problems.values())
    held = tuple(_holdings(file, sheet))
    rows, notes = tuple(map(reader.closed, jobs)), (*sheet.notes, *reader.notes())
    backlog, running = tuple(reader.backlog), tuple(one.name for one in rows if one.place in reader.open)
    table = JobTable(file=file, rows=rows, notes=notes, backlog=backlog, end=reader.latest, running=running, held=held)
    if lines := [f"line {line}" for line in sheet.repeated]:
        table = replace(table, bill_notes=(_REPEATED.format(some_of(lines)),))
    if sheet.is_sacct:
        return replace(table, begin=window_start(rows), is_of_sacct=True)
    if JobField.UPDATED not in sheet.columns or JobField.POD_SETS not in sheet.columns:
        return table
    earlier = () if JobField.HELD in sheet.columns else (_EARLIER,)
    return replace(table, begin=reader.begin(), bill_notes=(*table.bill_notes, *earlier))


def _holdings(file: str, sheet: JobSheet) -> Iterator[JobHolding]:
    """Yield each holding once, with its end if a row has that, whichever order the rows are in.

    A beginning without an end counts until the table ends, so one edited cell could cost weeks. An end that lacks its
    beginning therefore replaces that of the same pod and time. Else it is in doubt if its job has stopped.
    """
    begun: dict[object, JobHolding] = {}
    ended: dict[object, JobHolding] = {}
    for row, key in sheet.with_holdings:
        last = sheet.last_rows.get(key, row)
        name, user, queue, state = (_plain(last.cells.get(field, "")) for field in _OF_HOLDINGS)
        try:
            holdings = holdings_in(_plain(row.cells[JobField.HELD]))
        except CellError as error:
            column = str(sheet.columns[JobField.HELD])
            raise UnusableInputError(InputProblem(file, f"line {row.line}", column, str(error))) from error
        for one in holdings:
            doubt = HoldingDoubt.END if one.until == inf and state.lower() in _STOPPED else one.doubt
            named = one._replace(queue=one.queue or queue.lower(), doubt=doubt)
            found = begun if one.until == inf else ended
            found.setdefault((key, one.identity), JobHolding(name, user, f"line {last.line}", named))
    unpaired = {_pod_start(one) for key, one in ended.items() if key not in begun}
    yield from ended.values()
    for key, held in begun.items():
        if key not in ended:
            # It stays on the list, or its row would count as one of whose pods nothing is known.
            is_replaced = _pod_start(held) in unpaired
            yield held._replace(holding=held.holding._replace(until=held.holding.since)) if is_replaced else held


def _pod_start(one: JobHolding) -> tuple[str, str, float]:
    return one.name.partition("/")[0], one.holding.pod, one.holding.since


class _RowReader:
    def __init__(self, sheet: JobSheet, date_order: str, decimal: str, shares: SharesPerGpu) -> None:
        self._sheet = sheet
        self._shares = {f"gres/{name}": count for name, count in shares}
        self._row = SheetRow(0, {})
        amounts = (text for _, text in self._cells(*_AMOUNTS, *_MOMENTS) if not is_date(text))
        # Where a comma is the decimal mark, spreadsheets separate with semicolons.
        self._numbers = NumberReader(amounts, decimal, "." if sheet.separator == "," or sheet.is_sacct else "")
        self._dates = DateReader(self._cells(*_MOMENTS), date_order)
        self._first_moment: tuple[str, int] | None = None
        self._left_out: Counter[str] = Counter()
        self._running = self._deferred = 0
        self._parts: Counter[tuple[str, bool]] = Counter()
        """By their kind, and by whether a bill knows their size."""
        self._as_seconds: dict[JobField, None] = {}
        self._assumed: Counter[str] = Counter()
        self.open: set[str] = set()
        """The places of the jobs that run until the table ends."""
        self.latest = -inf
        self.backlog: list[JobRow] = []

    def job_of(self, row: SheetRow) -> JobRow | None:
        """Return the job, or None for a row that is left out. Raises `_RowError`."""
        if row.fault:
            raise _RowError(None, row.fault)
        self._row = row
        is_sacct, cells = self._sheet.is_sacct, row.cells
        if is_sacct and JobField.ID not in cells and cells.get(JobField.NAME) in _STEP_NAMES:
            raise _RowError(JobField.NAME, "expected no steps without the column JobID", "--allocations to sacct")
        if why := self._why_left_out():
            if why == _NEVER_RAN and (waiting := self._waiting_job()):
                self.backlog.append(waiting)
            else:
                self._left_out[why] += 1
            # Its times still tell how long the table goes on.
            for field in (JobField.SUBMIT, JobField.END, JobField.UPDATED):
                self._known(field)
            return None
        job = self._job(self._duration)
        if self._is_open():
            self.open.add(job.place)
        self.latest = max(self.latest, -inf if job.start is None else job.start + job.duration)
        self._running += self._is_running()
        self._deferred += job.submit > self._read(JobField.SUBMIT, self._moment)
        if self._text(JobField.STATE).lower() == "vanished":
            self._assumed["vanished during a gap in the table: the run time until the gap is used"] += 1
        if not job.pod_sets and (part := _PART.search(self._text(JobField.TRES).lower())):
            self._parts[part[1] or "MIG partitions", not part[1] and part_named(job) < 1] += 1
        return job

    def _waiting_job(self) -> JobRow | None:
        """Return the job if it still waits, and the row says for what."""
        state = self._text(JobField.STATE).lower()
        if not (self._is_empty(JobField.END) and self._is_empty(JobField.START) and state in {"", *_WAITING}):
            return None
        try:
            return self._job(lambda _: 0.0)
        except _RowError:
            return None

    def _job(self, run_time: Callable[[float], float]) -> JobRow:
        row, is_sacct = self._row, self._sheet.is_sacct
        submit, (amounts, pod_sets) = self._read(JobField.SUBMIT, self._moment), self._shape()
        arrival = max(submit, self._optional(JobField.ELIGIBLE, self._moment) or submit)
        self._optional(JobField.UPDATED, self._moment)
        duration, tres = run_time(submit), self._text(JobField.TRES).lower()
        job = JobRow(
            name=self._text(JobField.NAME) or self._text(JobField.ID) or f"line-{row.line}",
            submit=arrival,
            start=self._start(arrival),
            duration=duration,
            gpus=amounts.gpus,
            queue=self._text(JobField.QUEUE).lower(),
            time_limit=self._optional(JobField.LIMIT, self._span, _NO_LIMIT) or None,
            # Slurm's priority grows while a job waits, and gives no right to preempt.
            priority=0 if is_sacct else self._optional(JobField.PRIORITY, self._whole) or 0,
            cpu=amounts.cpu,
            memory=amounts.memory,
            nodes=amounts.nodes,
            pod_sets=pod_sets,
            device_class=self._text(JobField.CLASS).lower(),
            gpu_type="|".join(_TYPE.findall(tres))
            if self._is_empty(JobField.GPU_TYPE)
            else self._text(JobField.GPU_TYPE).lower(),
            place=f"line {row.line}",
            preemptibility=self._optional(JobField.PREEMPTIBILITY, _preemptibility) or "",
            user=self._text(JobField.USER),
            flavors=self._optional(JobField.FLAVORS, lambda _, text: flavors_in(text), _BLANK) or (),
            node_selector=self._optional(JobField.SELECTOR, _selector) or "",
        )
        if (broken := broken_limit(job)) is not None:
            raise _RowError(self._source_of(broken[0]), broken[1])
        return job

    def begin(self) -> float | None:
        """Return when the first row was written."""
        self._row = SheetRow(0, {JobField.UPDATED: self._sheet.first_time})
        return self._known(JobField.UPDATED)

    def closed(self, job: JobRow) -> JobRow:
        """Return the job, with its run time until the last time of the table if it had not ended by then."""
        if job.place not in self.open:
            return job
        since = job.submit if job.start is None else job.start
        return replace(job, duration=min(self.latest - since, MOST_DAYS * DAY))

    def notes(self) -> Iterator[str]:
        """Yield what was left out or assumed."""
        yield from self._notes_on_jobs()
        yield from self._notes_on_columns()

    def _notes_on_jobs(self) -> Iterator[str]:
        sheet = self._sheet
        for why, count in self._left_out.items():
            # What some pods of such a job held is on a bill.
            as_note = ReplayNote if why == _NEVER_RAN and sheet.with_holdings else str
            yield as_note(f"left out: {counted(count, 'job')} {why}")
        if self._running:
            yield f"{counted(self._running, 'job')} had not ended: the run time so far is used"
        yield from (f"{counted(count, 'job')} {what}" for what, count in self._assumed.items())
        if self._deferred:
            jobs = counted(self._deferred, "job")
            yield f"{sheet.columns[JobField.ELIGIBLE]} is the arrival of {jobs} that could not start at once"
        for (kind, is_sized), count in self._parts.items():
            jobs = counted(count, "job")
            remedy = "a replay's --device-class maps their type"
            if kind in _SHARES:
                remedy = f"--gres-per-gpu {kind.removeprefix('gres/')}=N says how many make a GPU"
            note = f"{jobs} had parts of GPUs ({kind}), which count as whole ones unless {remedy}: figures are too high"
            yield ReplayNote(note) if is_sized else note

    def _notes_on_columns(self) -> Iterator[str]:
        sheet = self._sheet
        if sheet.is_sacct and not any(letters_of(one.title).startswith("eligible") for one in sheet.columns.values()):
            yield "without the column Eligible, a wait for a dependency, a hold or a begin time counts as one for GPUs"
        for field in self._as_seconds:
            yield f"{sheet.columns[field]} has no unit, and is read as seconds: for hours, end its name with (h)"
        if sheet.is_sacct and JobField.PRIORITY in sheet.columns:
            yield "Slurm's Priority is not used: all jobs have the same priority"
        if sheet.is_sacct and JobField.ID not in sheet.columns:
            yield "without the column JobID, steps count as jobs: pass --allocations to sacct"
        if sheet.unread and not sheet.is_sacct:
            yield f"columns that are not read: {', '.join(sheet.unread)[:200]}"

    def _cells(self, *fields: JobField) -> Iterator[tuple[int, str]]:
        for row in self._sheet.rows:
            texts = (_plain(row.cells.get(field, "")) for field in fields)
            yield from ((row.line, text) for text in texts if 0 < len(text) <= _LONGEST_CELL)

    def _text(self, field: JobField) -> str:
        return _plain(self._row.cells.get(field, ""))

    def _is_unset(self, field: JobField) -> bool:
        return field in self._row.cells and self._text(field).lower() in NOTHING

    def _read[T](self, field: JobField, read: Callable[[JobField, str], T]) -> T:
        text = self._text(field)
        try:
            if len(text) > _LONGEST_CELL and field not in _LISTS:
                raise expected(f"at most {_LONGEST_CELL} characters", text)
            return read(field, text)
        except CellError as error:
            raise _RowError(field, error.problem, error.flags) from error

    def _optional[T](
        self, field: JobField, read: Callable[[JobField, str], T], nothing: frozenset[str] = NOTHING
    ) -> T | None:
        return None if self._text(field).lower() in nothing else self._read(field, read)

    def _source_of(self, field: JobField) -> JobField:
        others = (
            (JobField.END,) if field is JobField.DURATION else (JobField.TRES, JobField.POD_SETS, JobField.GPUS_EACH)
        )
        return next((one for one in (field, *others) if one in self._row.cells), field)

    def _is_empty(self, field: JobField) -> bool:
        """Whether the cell is unset, or the table has no such column."""
        return self._text(field).lower() in NOTHING

    def _known(self, field: JobField) -> float | None:
        """Return a time that the replay can do without, None if it is not there or cannot be read."""
        try:
            return self._optional(field, self._moment)
        except _RowError:
            return None

    def _is_open(self) -> bool:
        return self._is_unset(JobField.END) and self._is_empty(JobField.DURATION)

    def _is_running(self) -> bool:
        state = self._text(JobField.STATE).lower()
        is_said = state == "interrupted" or (state == "running" and self._is_empty(JobField.END))
        return is_said or self._is_open() or (self._sheet.is_sacct and self._is_unset(JobField.END))

    def _why_left_out(self) -> str:
        if self._is_empty(JobField.SUBMIT) and self._is_unset(JobField.START) and not self._sheet.is_sacct:
            return _NO_ARRIVAL
        if self._never_ran():
            return _NEVER_RAN
        # A job that is said to have ended did not run until the table ends.
        may_run = self._is_empty(JobField.STATE) or self._text(JobField.STATE).lower() in _RUNNING
        return _NO_END if self._is_open() and (self._is_empty(JobField.START) or not may_run) else ""

    def _never_ran(self) -> bool:
        state, duration = self._text(JobField.STATE).lower(), self._text(JobField.DURATION).lower()
        has_no_time = duration in NOTHING or not duration.strip("0:")
        if JobField.DURATION not in self._row.cells and not self._is_unset(JobField.START):
            has_no_time = self._text(JobField.START) == self._text(JobField.END)
        elif not has_no_time and self._is_unset(JobField.START):
            has_no_time = state.startswith("cancel") or self._is_lifetime(self._read(JobField.SUBMIT, self._moment))
        # Slurm allocates nothing to a job that is cancelled while it waits, and may give it its end as a start.
        has_no_start = state.startswith("cancel") or self._is_unset(JobField.START) or self._is_unset(JobField.TRES)
        return state in _WAITING or (has_no_time and has_no_start)

    def _is_lifetime(self, submit: float) -> bool:
        """Whether the duration is the time from the arrival to the end, as in Acme's cluster Kalos."""
        end = self._known(JobField.END)
        return end is not None and abs(end - submit - self._read(JobField.DURATION, self._span)) < 1

    def _start(self, arrival: float) -> float | None:
        columns = self._sheet.columns
        if self._is_empty(JobField.START) or columns[JobField.START].position == columns[JobField.SUBMIT].position:
            return None
        if (start := self._known(JobField.START)) is None:
            self._assumed[f"with no time like the arrival in {columns[JobField.START]}: the wait is not known"] += 1
        elif start < arrival:
            self._assumed["with a start before the arrival: the observed wait is 0"] += 1
        return None if start is None else max(start, arrival)

    def _duration(self, submit: float) -> float:
        cells = self._row.cells
        has_ends = JobField.START in cells and JobField.END in cells
        if not has_ends or not self._is_empty(JobField.DURATION):
            start = self._known(JobField.START)
            stated = self._read(JobField.DURATION, self._span)
            if start is None or not 1 <= start - submit <= stated or not self._is_lifetime(submit):
                return stated
            self._assumed["with a duration that includes the wait: the time from start to end is used"] += 1
        start = self._read(JobField.START, self._moment)
        end = start if self._is_open() else self._read(JobField.END, self._moment)
        if end < start:
            error = expected("an end that is not before the start", self._text(JobField.END))
            raise _RowError(JobField.END, str(error))
        return end - start

    def _shape(self) -> tuple[TresAmounts, tuple[JobPodSet, ...]]:
        """Return the amounts of the whole job, and its pods if the amounts alone do not tell them."""
        cells = self._row.cells
        has_size = JobField.TRES in cells or JobField.GPUS in cells or JobField.GPUS_EACH in cells
        if not has_size or not self._is_empty(JobField.POD_SETS):
            sets = self._read(JobField.POD_SETS, lambda _, text: pod_sets_in(text))
            return amounts_of(sets), sets
        if JobField.TRES in cells:
            return self._read(JobField.TRES, self._tres)
        return self._amounts()

    def _tres(self, _field: JobField, text: str) -> tuple[TresAmounts, tuple[JobPodSet, ...]]:
        amounts = tres_amounts(text)
        if not self._shares or not (gpus := _shared_gpus(_tres_counts(text), self._shares)):
            return amounts, ()
        # Slurm can be set to take a job's shares on a node from several GPUs, and a pod has at most one part.
        pods = max(amounts.nodes, 1)
        pods *= ceil(gpus / pods) if gpus / pods % 1 else 1
        each = JobPodSet(pods, gpu_amount(gpus / pods), amounts.cpu / pods, amounts.memory // pods)
        return amounts._replace(gpus=gpu_amount(gpus), nodes=pods), (each,)

    def _amounts(self) -> tuple[TresAmounts, tuple[JobPodSet, ...]]:
        nodes = self._optional(JobField.NODES, self._whole) or 0
        if JobField.GPUS in self._row.cells:
            count = self._read(JobField.GPUS, self._gpus)
        elif self._is_unset(JobField.GPUS_EACH):
            self._assumed[f"with nothing in {self._sheet.columns[JobField.GPUS_EACH]}: no GPU is assumed"] += 1
            count = 0
        else:
            count = self._read(JobField.GPUS_EACH, self._gpus) * self._read(JobField.NODES, self._whole)
        fraction = self._optional(JobField.FRACTION, self._fraction) or 1
        cpu = self._total(JobField.CPU, JobField.CPU_EACH, self._cores)
        memory = round(self._total(JobField.MEMORY, JobField.MEMORY_EACH, self._bytes))
        amounts = TresAmounts(gpu_amount(count * fraction), cpu, memory, nodes)
        # Four pods with half a GPU each are not two with a whole one.
        pods = nodes or ceil(count)
        if pods <= 0 or not (fraction < 1 or (JobField.GPUS not in self._row.cells and count / pods % 1)):
            return amounts, ()
        each = JobPodSet(pods, gpu_amount(count * fraction / pods), cpu / pods, memory // pods)
        return amounts._replace(nodes=pods), (each,)

    def _total(self, whole: JobField, each: JobField, read: Callable[[JobField, str], float]) -> float:
        if not self._is_empty(whole) or self._is_empty(each):
            return self._optional(whole, read) or 0.0
        if JobField.NODES not in self._row.cells:
            raise _RowError(each, "expected the number of pods beside it", "--column nodes=NAME")
        return self._read(each, read) * self._read(JobField.NODES, self._whole)

    def _gpus(self, field: JobField, text: str) -> float:
        return self._numbers.amount(
            text, {}, self._sheet.columns[field].unit or 1, "a number of GPUs, such as 8 or 0.5"
        )

    def _fraction(self, field: JobField, text: str) -> float:
        if not 0 <= (part := self._gpus(field, text)) <= 1:
            raise expected("a part of one GPU", text)
        return part

    def _whole(self, _field: JobField, text: str) -> int:
        value = self._numbers.amount(text, {}, 1, "a whole number")
        if value != int(value):
            raise expected("a whole number", text)
        return int(value)

    def _cores(self, field: JobField, text: str) -> float:
        return self._numbers.amount(text, CPU_UNITS, self._sheet.columns[field].unit or 1, "cores, such as 4 or 500m")

    def _bytes(self, field: JobField, text: str) -> int:
        unit, what = self._sheet.columns[field].unit, "an amount such as 16Gi, or a column name such as memory_gib"
        value = self._numbers.amount(text, MEMORY_UNITS, unit or 1, what)
        if not unit and not text[-1].isalpha() and 0 < value < _LEAST_BYTES:
            raise expected(what, text)
        return round(value)

    def _span(self, field: JobField, text: str) -> float:
        unit = self._sheet.columns[field].unit
        if not unit and ":" not in text and not text[-1:].isalpha():
            self._as_seconds[field] = None
        return seconds_in(text, unit, self._numbers, is_sacct=self._sheet.is_sacct)

    def _moment(self, field: JobField, text: str) -> float:
        if text.isdigit() or not is_date(text):
            seconds, kind = self._offset(field, text), "a number"
        else:
            seconds, has_zone = self._dates.moment(text)
            kind = "a date with a time zone" if has_zone else "a date without a time zone"
        self._first_moment = self._first_moment or (kind, self._row.line)
        if kind != self._first_moment[0]:
            raise expected("{}, as in line {}".format(*self._first_moment), text)
        self.latest = max(self.latest, seconds)
        return seconds

    def _offset(self, field: JobField, text: str) -> float:
        try:
            seconds = self._span(field, text)
        except CellError as error:
            if error.flags:
                raise
            raise expected("a time such as 2026-03-14 08:00:00, or a number of seconds", text) from error
        if field in self._as_seconds and self._first_moment is None:
            name = field.value
            if int(seconds) in _SERIAL_DAYS and self._are_serial_days(field):
                raise CellError(f'"{text}" is seconds or a spreadsheet\'s day: name the column {name}_s or {name}_days')
            if _DIGIT_DATE.fullmatch(text):
                raise CellError(f'"{text}" is seconds or a date: name the column {name}_s, or write 2026-03-14 08:00')
        if abs(seconds) > _LATEST_SECOND:
            raise expected(f"seconds, or a column name with another unit, such as {field.value}_ms", text)
        return seconds

    def _are_serial_days(self, field: JobField) -> bool:
        digits = (re.split(r"[.,]", text)[0] for _, text in self._cells(field))
        return all(one.isdecimal() and int(one) in _SERIAL_DAYS for one in digits)


def _preemptibility(_field: JobField, text: str) -> str:
    if text.lower() not in PREEMPTIBILITIES:
        raise expected(" or ".join(PREEMPTIBILITIES), text)
    return text.lower()


def _selector(_field: JobField, text: str) -> str:
    try:
        return parse_selector(text).text
    except ValueError as error:
        raise CellError(str(error)) from error


def _plain(text: str) -> str:
    """Return the text with plain digits, letters and spaces in place of full-width and no-break ones."""
    return text if text.isascii() else unicodedata.normalize("NFKC", text).replace("\u2212", "-").strip()


def _tres_counts(text: str) -> dict[str, float]:
    amounts: dict[str, float] = {}
    for entry in text.lower().split(","):
        name, equals, value = entry.strip().partition("=")
        if equals and name not in {"cpu", "mem", "node"} and name.partition(":")[0] not in {_GPU, *_SHARES}:
            continue
        if (found := _TRES_AMOUNT.fullmatch(value)) is None:
            raise expected("a resource such as gres/gpu=2 or mem=64G", entry)
        # Slurm counts memory in MiB, and its prefixes are powers of 1024.
        amounts[name] = float(found[1]) * 1024 ** " kmgtp".index(found[2] or ("m" if name == "mem" else " "))
    return amounts


def _shared_gpus(amounts: Mapping[str, float], per_gpu: Mapping[str, int]) -> float:
    """Return the GPUs that a job's shares add up to; 0 if it has none, or some of an unknown size."""
    gpus = 0.0
    for kind in _SHARES:
        counts = {name: count for name, count in amounts.items() if name.startswith(f"{kind}:")}
        counts[kind] = amounts.get(kind, 0) - sum(counts.values())
        for name in (name for name, count in counts.items() if count > 0):
            if (size := per_gpu.get(name, per_gpu.get(kind))) is None:
                return 0.0
            gpus += counts[name] / size
    return gpus


def tres_amounts(text: str) -> TresAmounts:
    """Return the amounts of a TRES list of Slurm: `cpu=8,gres/gpu:a100=2,gres/gpu=2,mem=62.50G`. Raises `CellError`."""
    amounts = _tres_counts(text)
    # GPUs that are tracked by type appear twice.
    gpus = amounts.get(_GPU, sum(count for name, count in amounts.items() if name.startswith(f"{_GPU}:")))
    if not gpus and any(count and name.startswith(_SHARES) for name, count in amounts.items()):
        # Slurm takes a job's shares on a node from one GPU.
        gpus = amounts.get("node") or 1
    return TresAmounts(int(gpus), amounts.get("cpu", 0.0), round(amounts.get("mem", 0)), int(amounts.get("node", 0)))
