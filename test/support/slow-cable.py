"""Joins two new TAP devices like a long cable, for kernels without netem: slow-cable.py ONE OTHER DELAY_MS LOSS_PERCENT.

It prints a line when the devices exist, and ends when its standard input is closed.
"""
import collections
import fcntl
import os
import random
import select
import struct
import sys
import time

TUNSETIFF, IFF_TAP, IFF_NO_PI = 0x400454CA, 0x0002, 0x1000


def tap(name):
    device = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH", name.encode(), IFF_TAP | IFF_NO_PI))
    os.spawnlp(os.P_WAIT, "ip", "ip", "link", "set", name, "up")
    return device


one, other = tap(sys.argv[1]), tap(sys.argv[2])
delay, loss = float(sys.argv[3]) / 1000, float(sys.argv[4]) / 100
random.seed(1)
frames = collections.deque()
print("ready", flush=True)
while True:
    timeout = max(0, frames[0][0] - time.monotonic()) if frames else None
    for source in select.select([one, other, 0], [], [], timeout)[0]:
        if source == 0:
            sys.exit()
        frame = os.read(source, 65536)
        if random.random() >= loss:
            frames.append((time.monotonic() + delay, other if source == one else one, frame))
    while frames and frames[0][0] <= time.monotonic():
        os.write(*frames.popleft()[1:])
