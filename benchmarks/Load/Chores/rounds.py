"""Chooses the chores, and runs each on all sides in turn. A shared machine changes its pace, so only neighbours in time are comparable."""
import contextlib
import datetime
import functools
import os
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

from .report import Result, print_table, time_of
from .settings import ROUNDS, SIZES, VALUE_BYTES, VALUES, Side, known_sides, users_at
from .shell import Cost, Failed, TooSlow
from .stages import EmptyCluster, Folder
from .table import GROUPS, Chore, Group

# One run of a quick command is mostly noise, so a round repeats it for this long, with its preparation.
ROUND_SECONDS = 0.1


def chosen_groups(words: list[str]) -> list[Group]:
    def is_named(word: str, group: Group, chore: Chore) -> bool:
        return word == group.name if any(word == known.name for known in GROUPS) else word in chore.name

    def within(group: Group, chore: Chore) -> Chore:
        if group.slow:
            chore = replace(chore, large=chore.large and bool(words), limit_seconds=10 * chore.limit_seconds)
        return replace(chore, go=chore.go and group.go)

    for word in words:
        if not any(is_named(word, group, chore) for group in GROUPS for chore in group.chores):
            sys.exit(f'chores: no group or chore is called "{word}"; --list shows them')
    return [replace(group, chores=[within(group, chore) for chore in group.chores
                                   if not words or any(is_named(word, group, chore) for word in words)]) for group in GROUPS]


def chosen_sides() -> list[Side]:
    known = [side.name for side in known_sides()]
    names = os.environ['SIDES'].split(',') if os.environ.get('SIDES') else known
    if not set(names) <= set(known) or not set(SIZES) <= set(VALUES):
        sys.exit(f"chores: SIDES can have {','.join(known)}, and SIZES {','.join(VALUES)}")
    for program in ('time', 'curl', 'openssl', *(str(side.folder / 'etcd') for side in known_sides() if side.name in names)):
        if not shutil.which(program):
            sys.exit(f'chores: {program} is missing; ./dev bench chores installs or builds it')
    return [side for side in known_sides() if side.name in names]


def measure(chore: Chore, stage: Folder) -> Cost:
    run = functools.partial(stage.shell.run, limit_seconds=chore.limit_seconds)
    with stage.shell.beside(chore.beside) if chore.beside else contextlib.nullcontext():
        if chore.before:
            run(chore.before)
        if stage.size == 'large':
            stage.cache_databases()
        cpu_before = stage.member_cpu_seconds()
        try:
            cost = run(chore.command) if isinstance(chore.command, str) else chore.command(stage)
            cpu = [seconds - cpu_before.get(pid, 0) for pid, seconds in stage.member_cpu_seconds().items()]
        except Failed:
            with contextlib.suppress(Failed):
                run(chore.after)
            raise
        if chore.after:
            run(chore.after)
    return replace(cost, member_cpu_seconds=sum(cpu) if cpu else None)


def run_round(chore: Chore, stage: Folder, result: Result) -> None:
    end = time.monotonic() + ROUND_SECONDS
    try:
        while not result.failure and not (chore.once and result.costs) and time.monotonic() < end:
            result.costs.append(measure(chore, stage))
    except Failed as failure:
        result.failure = failure
        print(f'chores: {chore.name}, {stage.side.name}: {failure}', file=sys.stderr)


def run_on(kind: type[Folder], size: str, chores: list[Chore], sides: list[Side], work: Path) -> Iterator[tuple[str, dict[str, Result]]]:
    """Yields each chore's name, and its results by side."""
    sides = [side for side in sides if (kind.has_encryption or not side.is_encrypted) and (not side.is_go or any(c.go for c in chores))]
    results = {chore.name: {side.name: Result() for side in sides if chore.go or not side.is_go} for chore in chores}
    with contextlib.ExitStack() as cleanup:
        stages = {side.name: kind(side, size, work) for side in sides}
        for name, stage in stages.items():
            cleanup.callback(stage.stop)
            try:
                stage.start()
            except Failed as failure:
                print(f'chores: {name} does not start: {failure}', file=sys.stderr)
                for row in results.values():
                    row.get(name, Result()).failure = Failed(failure)
        for chore in chores:
            # While the kernel writes what the last chore has left, every sync waits.
            os.sync()
            for _ in range(ROUNDS):
                for name, result in results[chore.name].items():
                    run_round(chore, stages[name], result)
            times = ', '.join(f'{name} {time_of(result)}' for name, result in results[chore.name].items())
            print(f'{time.strftime("%X")} {chore.name}, {size}: {times}', file=sys.stderr)
            yield chore.name, results[chore.name]


def print_setting(sides: list[Side], load: float) -> None:
    print(f'{datetime.date.today()}, {os.cpu_count()} cores, load average before {load:.2f}; medians of {ROUNDS} round(s); fsync on.')
    for size in SIZES:
        print(f'The {size} input is {VALUES[size]:,} values of {VALUE_BYTES:,} bytes, or {users_at(size):,} users or grants.')
    for side in sides:
        version = subprocess.check_output([side.folder / 'etcd', '--version'], text=True).splitlines()[0]
        print(f'{side.name}: {side.folder}, {version}.')
    print('The last two columns have the sides in the same order. Go wins the rows in bold.\n')


def main(arguments: list[str], usage: str | None) -> None:
    if any(word.startswith('-') and word != '--list' for word in arguments):
        sys.exit(usage)
    groups = chosen_groups([word for word in arguments if word != '--list'])
    if '--list' in arguments:
        print(*(f'{group.name}: {chore.name}' for group in groups for chore in group.chores), sep='\n')
        return
    sides, load = chosen_sides(), os.getloadavg()[0]
    # Groups share a stage. Those on an empty cluster fill it for good, so each has its own.
    batches: dict[tuple[type[Folder], str], list[Chore]] = {}
    for group in groups:
        batches.setdefault((group.stage, group.name if group.stage is EmptyCluster else ''), []).extend(group.chores)
    rows: dict[tuple[str, str], dict[str, Result]] = {}
    try:
        with tempfile.TemporaryDirectory(prefix='chores-') as work:
            for (kind, _), chores in batches.items():
                for size in SIZES:
                    if sized := [chore for chore in chores if chore.large or size == 'small']:
                        rows.update(((name, size), row) for name, row in run_on(kind, size, sized, sides, Path(work)))
    finally:
        # An interrupted run prints the rows that it has.
        order = [(chore.name, size) for group in groups for chore in group.chores for size in SIZES]
        print_setting(sides, load)
        print_table({key: rows[key] for key in order if key in rows}, sides)
    failures = [result.failure for row in rows.values() for name, result in row.items() if name in ('ours', 'encrypted')]
    if any(failure and not isinstance(failure, TooSlow) for failure in failures):
        sys.exit('chores: a chore failed on ours')
