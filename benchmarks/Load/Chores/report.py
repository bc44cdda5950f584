"""The Markdown table."""
import statistics
from collections.abc import Iterable
from dataclasses import dataclass, field

from .settings import Side
from .shell import Cost, Failed, TooSlow


@dataclass
class Result:
    """The rounds of one chore, at one size, on one side."""
    costs: list[Cost] = field(default_factory=list)
    failure: Failed | None = None

    @property
    def seconds(self) -> float | None:
        return None if self.failure else median(cost.seconds for cost in self.costs)


def median(values: Iterable[float | None]) -> float | None:
    known = [value for value in values if value is not None]
    return statistics.median(known) if known else None


def number(value: float | None, factor: int = 1) -> str:
    return '–' if value is None else f'{float(f"{value * factor:.3g}"):,.12g}' if value * factor >= 10 else f'{value * factor:.1f}'


def time_of(result: Result) -> str:
    if isinstance(result.failure, TooSlow):
        return f'over {number(result.failure.seconds, 1000)}'
    return 'failed' if result.failure else number(result.seconds, 1000)


def ratio_of(result: Result, other: Result) -> str:
    if result.failure and other.seconds:
        return '**over**' if isinstance(result.failure, TooSlow) else '**failed**'
    if not result.seconds or not other.seconds:
        return '–'
    ratio = result.seconds / other.seconds
    return f'**{ratio:.2f}**' if ratio > 1 else f'{ratio:.2f}'


def print_table(rows: dict[tuple[str, str], dict[str, Result]], sides: list[Side]) -> None:
    names = [side.name for side in sides]
    pairs = [pair for pair in (('ours', 'go'), ('encrypted', 'go'), ('ours', 'before'), ('encrypted', 'before-encrypted'))
             if set(pair) <= set(names)]
    headings = [*(f'{name}, ms' for name in names), *(f'{one} ÷ {other}' for one, other in pairs), 'Peak MB', "Members' CPU, ms"]
    print('| Chore | Input |', ' | '.join(headings).replace('go', 'Go'), '|')
    print('|---|---|' + '---:|' * len(headings))
    for (chore, size), by_side in rows.items():
        results = {name: by_side.get(name, Result()) for name in names}
        costs = [[] if result.failure else result.costs for result in results.values()]
        cells = [*map(time_of, results.values()), *(ratio_of(results[one], results[other]) for one, other in pairs),
                 ' / '.join(number(median(cost.peak_megabytes for cost in side)) for side in costs),
                 ' / '.join(number(median(cost.member_cpu_seconds for cost in side), 1000) for side in costs)]
        is_lost = any(other == 'go' and ratio_of(results[one], results[other]).startswith('**') for one, other in pairs)
        print(f'| **{chore}** |' if is_lost else f'| {chore} |', size, '|', ' | '.join(cells), '|')
