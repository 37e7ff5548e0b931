/**
 * Gossip: the pool's members, failure detection, and messages that reach every member. It speaks the protocols of memberlist and
 * Serf, so that real Serf and Consul agents can be members. `Serf` is the whole implementation; `Keyring` and the settings are its
 * arguments.
 *
 * `wire/` encodes and decodes messages (compared with test/vectors). `swim/` keeps the members (rules in `members.ts`, probes in
 * `prober.ts`, streams in `stream-exchange.ts`). `serf/` adds tags, events and queries on top, and `coordinate/` estimates round
 * trips. Clock, random and network are arguments everywhere: agent/sim runs whole pools from one seed (`npm run sim`), test/gossip
 * runs pools together with real Serf agents, and docs/internals/gossip.md has the numbers. `agent/runtime/pool` makes the agent a
 * member.
 */
export type { Coordinate } from "./coordinate/vivaldi.ts";
export type { KeyOperation, KeyReport } from "./serf/key-queries.ts";
export type { Member, MemberStatus, QueryReceived, SerfEvent, UserEventReceived } from "./serf/member.ts";
export type { QueryOptions, QueryReply, QueryResult } from "./serf/query.ts";
export type { MemberReach, Reachability } from "./serf/reachability.ts";
export { Serf, type SerfOptions } from "./serf/serf.ts";
export { type SerfSettings, serfSettings } from "./serf/settings.ts";
export { openSnapshot, type PoolSnapshot, type RememberedMember } from "./serf/snapshot.ts";
export type { RemoteNode } from "./swim/delegate.ts";
export { type SwimSettings, swimPresets } from "./swim/settings.ts";
export type { Framing } from "./wire/framing.ts";
export { Keyring } from "./wire/keyring.ts";
export { decodeTags } from "./wire/serf-messages.ts";
