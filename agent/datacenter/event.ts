import { type Clock, type Random, uuid } from "../../lib/env/index.ts";
import { DiscoError, errorMessage } from "../../lib/errors.ts";
import { compileRe2, groupsOfMatch } from "../../lib/text/re2.ts";
import {
	datacenterUnknown,
	type EndSignal,
	type EventEndpoints,
	type UserEvent,
	type WriteOptions,
} from "../endpoints/index.ts";

/** The maximum number of events to remember. A new event replaces the oldest. */
const eventsMax = 256;
/** The maximum size of an event as gossip sends it, including all headers. */
const encodedSizeBytesMax = 512;
/** The maximum number of list requests that may wait for events at the same time. Any more return immediately. */
const waitersMax = 10_000;
const formatVersion = 1;

/** The properties of this agent that an event's filters are matched against. */
export interface EventAudience {
	readonly node: string;
	/** The services that are registered with this agent. */
	readonly services: () => Iterable<{ readonly name: string; readonly tags: readonly string[] }>;
	/** Called with each event that is meant for this agent. */
	readonly onEvent?: (event: UserEvent) => void;
}

/**
 * Returns the endpoints for user events, which keep the latest events in memory. Events are not part of the replicated
 * state: gossip carries them from agent to agent (`send`), and each agent keeps those that are meant for it.
 */
export function eventEndpoints(deps: {
	readonly clock: Clock;
	readonly random: Random;
	readonly audience: EventAudience;
	/** Sends an event to the other agents; absent without gossip. */
	readonly send?: ((event: UserEvent) => void) | undefined;
	/** This agent's datacenter. */
	readonly datacenter?: string;
	/** Sends an event to the agents of another datacenter. Fails with `DATACENTER_UNKNOWN` or with an RPC error. */
	readonly sendElsewhere?: ((event: UserEvent, options: WriteOptions) => Promise<void>) | undefined;
}): EventEndpoints {
	const { clock, random, audience } = deps;
	const events: UserEvent[] = [];
	const waiting = new Set<() => void>();
	// The highest logical time that this agent has seen in an event. Gossip orders events by it.
	let lamportTime = 0;

	function receive(event: UserEvent): void {
		lamportTime = Math.max(lamportTime, event.lamportTime);
		if (!isMeantFor(event, audience)) return;

		events.push(Object.freeze(event));
		if (events.length > eventsMax) events.shift();
		for (const wake of [...waiting]) wake();
		audience.onEvent?.(event);
	}

	function list(name: string | undefined): { readonly value: readonly UserEvent[]; readonly index: bigint } {
		const value = name === undefined || name === "" ? [...events] : events.filter((event) => event.name === name);
		const newest = value.at(-1);
		return { value, index: newest === undefined ? 1n : eventIndex(newest.id) };
	}

	/** Resolves when the next event arrives, the time runs out, or the client disconnects. */
	function nextEvent(remainingMs: number, signal: EndSignal | undefined): Promise<void> {
		return new Promise((resolve) => {
			const done = () => {
				waiting.delete(done);
				timer.cancel();
				signal?.removeEventListener("abort", done);
				resolve();
			};

			const timer = clock.after(remainingMs, done);
			waiting.add(done);
			if (signal?.aborted === true) done();
			else signal?.addEventListener("abort", done, { once: true });
		});
	}

	return {
		async fire(request, options) {
			const { datacenter } = options;
			assertEvent(request);
			const event = { ...request, id: uuid(random), version: formatVersion, lamportTime: 0 };
			assertSize(event, lamportTime + 1);

			const isForOtherDatacenter = datacenter !== "" && datacenter !== (deps.datacenter ?? datacenter);
			if (isForOtherDatacenter) {
				if (deps.sendElsewhere === undefined) throw datacenterUnknown(datacenter);
				await deps.sendElsewhere(event, options);
				return event;
			}

			const sent = { ...event, lamportTime: lamportTime + 1 };
			receive(sent);
			deps.send?.(sent);
			return event;
		},
		async list({ name }, { index, maxWaitMs, signal }) {
			const untilMs = clock.monotonicMs() + maxWaitMs;
			for (;;) {
				const found = list(name);
				const remainingMs = untilMs - clock.monotonicMs();
				// Any different index counts as a change, because the index is derived from the newest event's random ID and so
				// may decrease.
				const hasChanged = index === 0n || found.index !== index;
				const mustReturn = remainingMs <= 0 || signal?.aborted === true || waiting.size >= waitersMax;
				if (hasChanged || mustReturn) return found;
				await nextEvent(remainingMs, signal);
			}
		},
		receive,
	};
}

/**
 * Returns the blocking-query index for an event ID. As in Consul, it is the XOR of the ID's two 64-bit halves, so it
 * does not grow over time.
 */
export function eventIndex(id: string): bigint {
	const digits = id.replaceAll("-", "");
	return BigInt(`0x${digits.slice(0, 16)}`) ^ BigInt(`0x${digits.slice(16)}`);
}

/** Returns whether the agent's node, services and tags match the event's filters. */
function isMeantFor(event: UserEvent, { node, services }: EventAudience): boolean {
	const { nodeFilter, serviceFilter, tagFilter } = event;
	if (nodeFilter !== "" && !matches(nodeFilter, node)) return false;
	if (serviceFilter === "") return true;
	for (const { name, tags } of services())
		if (matches(serviceFilter, name) && (tagFilter === "" || tags.some((tag) => matches(tagFilter, tag)))) return true;
	return false;
}

/**
 * Returns whether `text` matches the filter, a regular expression. An invalid filter, which another agent may have
 * sent, matches nothing.
 */
function matches(filter: string, text: string): boolean {
	try {
		return groupsOfMatch(compileRe2(filter), text) !== undefined;
	} catch {
		return false;
	}
}

/** Rejects an invalid event with the same messages as Consul. */
function assertEvent(event: Parameters<EventEndpoints["fire"]>[0]): void {
	if (event.name === "") throw invalid("Missing name");
	if (event.tagFilter !== "" && event.serviceFilter === "")
		throw invalid("Cannot provide tag filter without service filter");

	for (const kind of ["node", "service", "tag"] as const) {
		try {
			compileRe2(event[`${kind}Filter`]);
		} catch (error) {
			const reason = errorMessage(error).replace(/^error parsing regexp: /, "");
			throw invalid(`Invalid ${kind} filter: error parsing regexp: ${reason}`);
		}
	}
}

/**
 * Rejects an event that is too large for gossip. The event is encoded in MessagePack, and Serf wraps it in a second
 * MessagePack frame. This function computes the total size as Serf does, so that every agent accepts an event that is
 * accepted here.
 */
function assertSize(event: UserEvent, atLamportTime: number): void {
	const optional = [
		{ field: "n", length: utf8Length(event.name) },
		{ field: "p", length: event.payload.length },
		{ field: "nf", length: utf8Length(event.nodeFilter) },
		{ field: "sf", length: utf8Length(event.serviceFilter) },
		{ field: "tf", length: utf8Length(event.tagFilter) },
	].filter(({ length }) => length > 0);
	// The map's header (1 byte), the ID, and the version with its 1-byte value.
	const requiredBytes = 1 + fieldSize("ID", event.id.length) + fieldSize("v", 0) + 1;
	const payloadBytes = optional.reduce((sum, { field, length }) => sum + fieldSize(field, length), requiredBytes);

	// MessagePack needs 1, 2, 3 or 5 bytes for an integer, depending on its value.
	const timeBytes = atLamportTime < 128 ? 1 : atLamportTime < 256 ? 2 : atLamportTime < 65_536 ? 3 : 5;
	const nameBytes = utf8Length(`consul:event:${event.name}`);
	// Serf's message type (1 byte), the frame's map header (1 byte), and the frame's four fields.
	const encodedBytes =
		2 +
		(fieldSize("LTime", 0) + timeBytes) +
		fieldSize("Name", nameBytes) +
		fieldSize("Payload", payloadBytes) +
		(fieldSize("CC", 0) + 1);

	if (encodedBytes <= encodedSizeBytesMax) return;
	throw new DiscoError(
		"EVENT_TOO_LARGE",
		`error broadcasting event: user event exceeds configured limit of ${encodedSizeBytesMax} bytes after encoding; it has ${encodedBytes}`,
	);
}

/** Returns the size of a string or binary field in MessagePack. If `length` is 0, returns the size of the key alone. */
function fieldSize(field: string, length: number): number {
	const keyBytes = 1 + field.length;
	if (length === 0) return keyBytes;
	const lengthPrefixBytes = length < 32 ? 1 : length < 256 ? 2 : 3;
	return keyBytes + length + lengthPrefixBytes;
}

function utf8Length(text: string): number {
	return new TextEncoder().encode(text).length;
}

function invalid(message: string): DiscoError {
	return new DiscoError("EVENT_INVALID", message);
}
