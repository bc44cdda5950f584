"""The variables of a run, and the sides that it compares."""
import os
from dataclasses import dataclass
from pathlib import Path

ROUNDS = int(os.environ.get('ROUNDS', 3))
LIMIT_SECONDS = float(os.environ.get('LIMIT', 60))
VALUE_BYTES = int(os.environ.get('VALUE_BYTES', 4096))
VALUES = {'small': int(os.environ.get('SMALL', 1000)), 'large': int(os.environ.get('LARGE', 100_000))}
SIZES = os.environ.get('SIZES', 'small,large').split(',')


@dataclass(frozen=True)
class Side:
    name: str
    folder: Path

    @property
    def is_go(self) -> bool:
        return self.name == 'go'

    @property
    def is_encrypted(self) -> bool:
        return self.name.endswith('encrypted')


def users_at(size: str) -> int:
    return max(VALUES[size] // 10, 1000)


def known_sides() -> list[Side]:
    ours, theirs = os.environ.get('OURS', 'out/bin/etcd'), os.environ.get('THEIRS', '.peers/etcd-3.5/usr/bin/etcd')
    sides = [] if theirs == 'none' else [Side('go', Path(theirs).absolute().parent)]
    if before := os.environ.get('BEFORE'):
        sides += [Side(name, Path(before).absolute()) for name in ('before', 'before-encrypted')]
    return sides + [Side(name, Path(ours).absolute().parent) for name in ('ours', 'encrypted')]
