#!/usr/bin/env python3
"""Joins two new TUN devices, NAME-a and NAME-b, by an emulated link. It needs no netem, which many kernels lack.

    tests/slow-link.py NAME

The file NAME.profile names the link's current profile. NAME.bytes gets the size of all IP packets offered to it so far.
"""

import fcntl
import os
import random
import select
import struct
import sys
import time
from collections import deque
from pathlib import Path
from typing import NamedTuple


class Profile(NamedTuple):
    round_trip_s: float
    loss: float
    bits_per_s: float
    queue_s: float


PROFILES = {
    "fast": Profile(0, 0, 1e9, 0.2),
    "ocean": Profile(0.15, 0.001, 20e6, 0.2),
    "satellite": Profile(0.7, 0.01, 512e3, 2),
    "thin": Profile(0.15, 0.001, 300e3, 1),
    "narrow": Profile(1.2, 0.02, 22e3, 5),
    "cut": Profile(0, 1, 1e9, 0),
}
TUNSETIFF = 0x400454CA
IFF_TUN_NO_PI = 0x1001
FILES_PERIOD_S = 0.05


def open_tun(name: str) -> int:
    device = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", name.encode(), IFF_TUN_NO_PI))
    return device


class Direction:
    def __init__(self, to: int) -> None:
        self.to = to
        self.busy_until = 0.0
        self.in_flight: deque[tuple[float, bytes]] = deque()

    def offer(self, now: float, packet: bytes, profile: Profile) -> None:
        if self.busy_until - now > profile.queue_s:
            return
        self.busy_until = max(self.busy_until, now) + len(packet) * 8 / profile.bits_per_s
        if random.random() >= profile.loss:
            self.in_flight.append((self.busy_until + profile.round_trip_s / 2, packet))

    def deliver(self, now: float) -> None:
        while self.in_flight and self.in_flight[0][0] <= now:
            try:
                os.write(self.to, self.in_flight.popleft()[1])
            except OSError:
                pass  # The device is not up yet.


def main(name: str) -> None:
    random.seed(1)
    a, b = open_tun(f"{name}-a"), open_tun(f"{name}-b")
    directions = {a: Direction(b), b: Direction(a)}
    profile, offered, files_at = PROFILES["fast"], 0, 0.0
    while True:
        due = min([files_at] + [it.in_flight[0][0] for it in directions.values() if it.in_flight])
        readable, _, _ = select.select([a, b], [], [], max(0, due - time.monotonic()))
        now = time.monotonic()
        if now >= files_at:
            files_at = now + FILES_PERIOD_S
            profile = PROFILES.get(Path(f"{name}.profile").read_text().strip(), profile)
            Path(f"{name}.new").write_text(str(offered))
            os.replace(f"{name}.new", f"{name}.bytes")
        for device in readable:
            packet = os.read(device, 65536)
            # The kernel's own IPv6 announcements are not part of the test.
            if packet[0] >> 4 == 4:
                offered += len(packet)
                directions[device].offer(now, packet, profile)
        for direction in directions.values():
            direction.deliver(now)


if __name__ == "__main__":
    main(sys.argv[1])
