import { isDeepStrictEqual } from "node:util";
import type { InstanceRecord } from "../../state/index.ts";
import { deregisterUpdate, registerUpdate } from "./health-updates.ts";
import { encodeBatch, encodeEvent } from "./messages.ts";

/**
 * A snapshot (the complete list of a service's instances) is sent in parts, and a new part begins once the current one
 * reaches this size. That is a few hundred instances, which take milliseconds to encode. Clients accept up to 4 MiB.
 */
const partBytesMax = 64 * 1024;
/**
 * If the event for a change would exceed this size, a new snapshot is sent instead, because only a snapshot can be
 * split into parts.
 */
const changeBytesMax = 128 * 1024;

type Instances = readonly InstanceRecord[];

/** Encodes a list of instances as events. Each part is encoded when it is first needed. */
class EncodedSnapshot {
	readonly index: number;
	readonly #list: Instances;
	readonly #parts: Uint8Array[] = [];
	#nextInstance = 0;

	constructor(list: Instances, index: number) {
		this.#list = list;
		this.index = index;
	}

	/** Returns the part with this number, or undefined after the last part. */
	part(partNumber: number): Uint8Array | undefined {
		while (this.#parts.length <= partNumber && this.#nextInstance < this.#list.length) {
			const batch = new Batch(this.index);
			while (this.#nextInstance < this.#list.length && batch.sizeBytes < partBytesMax) {
				const instance = this.#list[this.#nextInstance++];
				if (instance !== undefined) batch.add(registerUpdate(instance));
			}
			this.#parts.push(batch.finish());
		}
		return this.#parts[partNumber];
	}
}

/** Collects encoded events and combines them into one batch event. */
class Batch {
	readonly #index: number;
	readonly #events: Uint8Array[] = [];
	sizeBytes = 0;

	constructor(index: number) {
		this.#index = index;
	}

	add(ServiceHealth: Readonly<Record<string, unknown>>): void {
		const event = encodeEvent({ Index: this.#index, ServiceHealth });
		this.#events.push(event);
		this.sizeBytes += event.length;
	}

	finish(): Uint8Array {
		return encodeBatch(this.#index, this.#events);
	}
}

/** The cached change from one list to the next. `event` has the same meaning as the result of `HealthEvents.change`. */
interface Change {
	/**
	 * The newer list. The reference is weak, so that a slow subscriber that holds an old list does not keep every later
	 * list in memory.
	 */
	readonly to: WeakRef<object>;
	readonly index: number;
	readonly event: Uint8Array | "large" | undefined;
}

/** Encodes lists and their changes as events, which all subscribers of a service share. */
export class HealthEvents {
	readonly #snapshots = new WeakMap<object, EncodedSnapshot>();
	readonly #changes = new WeakMap<object, Change>();

	/** Returns one part of a snapshot, or undefined after the last one. */
	snapshotPart(list: Instances, index: number, partNumber: number): Uint8Array | undefined {
		const cached = this.#snapshots.get(list);
		const snapshot = cached?.index === index ? cached : new EncodedSnapshot(list, index);
		if (snapshot !== cached) this.#snapshots.set(list, snapshot);
		return snapshot.part(partNumber);
	}

	/**
	 * Returns the event that turns the first list into the second, or undefined if both have the same content. Returns
	 * `"large"` if the event would be too large; the caller must then send a new snapshot instead.
	 */
	change(from: Instances, to: Instances, index: number): Uint8Array | "large" | undefined {
		if (from === to) return undefined;

		const cached = this.#changes.get(from);
		if (cached?.to.deref() === to && cached.index === index) return cached.event;

		const event = encodeChange(from, to, index);
		this.#changes.set(from, { to: new WeakRef(to), index, event });
		return event;
	}
}

function encodeChange(from: Instances, to: Instances, index: number): Uint8Array | "large" | undefined {
	const unmatched = new Map(from.map((instance) => [instanceKey(instance), instance]));
	const batch = new Batch(index);

	for (const instance of to) {
		const key = instanceKey(instance);
		const old = unmatched.get(key);
		unmatched.delete(key);
		if (old !== undefined && isSameInstance(old, instance)) continue;
		if (batch.sizeBytes >= changeBytesMax) return "large";
		batch.add(registerUpdate(instance));
	}

	// The instances that are still unmatched are not in the new list.
	for (const removed of unmatched.values()) {
		if (batch.sizeBytes >= changeBytesMax) return "large";
		batch.add(deregisterUpdate(removed));
	}

	return batch.sizeBytes === 0 ? undefined : batch.finish();
}

/** Identifies an instance by its node and service ID. The length prefix keeps `ab` + `c` distinct from `a` + `bc`. */
function instanceKey({ node, service }: InstanceRecord): string {
	return `${node.node.length} ${node.node}${service.id}`;
}

/**
 * Compares two instances. Unchanged records from the local state are the same objects, but records from another
 * datacenter must be compared by value.
 */
function isSameInstance(a: InstanceRecord, b: InstanceRecord): boolean {
	return (
		isSameRecord(a.node, b.node) &&
		isSameRecord(a.service, b.service) &&
		a.checks.length === b.checks.length &&
		a.checks.every((check, i) => isSameRecord(check, b.checks[i]))
	);
}

function isSameRecord(a: object, b: object | undefined): boolean {
	return a === b || isDeepStrictEqual(a, b);
}
