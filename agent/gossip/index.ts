/**
 * Gossip tracks the pool's members, detects failures, and delivers messages to every member. It speaks the memberlist
 * and Serf protocols, so real Serf and Consul agents can be members. The `Serf` class is the entry point; it takes a
 * `Keyring` and the settings as arguments.
 *
 * `wire/` encodes and decodes messages (checked against test/vectors). `swim/` maintains the membership (rules in
 * `members.ts`, probes in `prober.ts`, streams in `stream-exchange.ts`). `serf/` adds tags, events and queries on top,
 * and `coordinate/` estimates round-trip times. `agent/gossip/pool` makes the agent a member.
 *
 * The clock, random source and network are always injected, so agent/sim can run whole pools from one seed
 * (`npm run sim -- gossip`). test/gossip runs pools together with real Serf agents, and docs/internals/gossip.md has
 * the measurements.
 */
export type { Coordinate } from "./coordinate/vivaldi.ts";
export type { KeyOperation, KeyReport } from "./serf/key-queries.ts";
export type { Member, MemberStatus, QueryReceived, SerfEvent, UserEventReceived } from "./serf/member.ts";
export type { QueryOptions, QueryReply, QueryResult } from "./serf/query.ts";
export type { MemberAck, Reachability } from "./serf/reachability.ts";
export { Serf, type SerfOptions } from "./serf/serf.ts";
export { type SerfSettings, serfSettings } from "./serf/settings.ts";
export { openSnapshot, type PoolSnapshot, type RememberedMember, readRecordedMembers } from "./serf/snapshot.ts";
export type { RemoteNode } from "./swim/delegate.ts";
export { type SwimSettings, swimPresets } from "./swim/settings.ts";
export { encryptionFailures } from "./wire/encryption.ts";
export type { Framing } from "./wire/framing.ts";
export { Keyring } from "./wire/keyring.ts";
export { decodeTags } from "./wire/serf-messages.ts";
