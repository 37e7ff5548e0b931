/**
 * Interfaces for everything that the deterministic core must not use directly: time, randomness, network and disk.
 *
 * `lib/node` implements them with Node. `lib/env/testing/index.ts` (and `agent/sim`, which uses it) simulates them from
 * one seed, so that a whole cluster runs in one process, faster than real time, and a failure can be reproduced
 * exactly.
 */
export { Activity, idleTickMs } from "./activity.ts";
export { afterAbout, untilNextTickMs } from "./aligned-timers.ts";
export type { Clock, Timer } from "./clock.ts";
export type { AppendFile, Disk } from "./disk.ts";
export type { Address, Connection, DatagramSocket, Listener, Network, StreamOptions } from "./network.ts";
export { pause } from "./pause.ts";
export { createQuiescence, type Quiescence } from "./quiescence.ts";
export type { Random } from "./random.ts";
export { shuffle, uuid } from "./random.ts";
