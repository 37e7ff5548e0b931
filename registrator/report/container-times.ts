import { BoundedMap } from "../../lib/collections/bounded-map.ts";
import type { Clock } from "../../lib/env/index.ts";
import { ChangeLog } from "../../lib/tools/change-log.ts";

/** Maximum number of services and of containers that are tracked. */
const servicesMax = 10_000;

/** A write that begins later than this after an event has another cause, such as a registry that lost its data. */
const causeMsMax = 30_000;

/** An event because of which a service has to be written. */
interface Cause {
	readonly eventMs: number;
	/** Whether a write was tried because of it. It remains the cause until a write succeeds. */
	isTried: boolean;
}

/** Measures the time from a container's event until its services are in the registry. The agent shows it in `disco trace`. */
export class ContainerTimes {
	readonly #clock: Clock;
	readonly log: ChangeLog;
	/** Events of containers whose services are not known yet. Containers that have ended stay until newer ones replace them. */
	readonly #events = new BoundedMap<string, number>({ entriesMax: servicesMax });
	readonly #containers = new BoundedMap<string, string>({ entriesMax: servicesMax });
	readonly #causes = new BoundedMap<string, Cause>({ entriesMax: servicesMax });

	constructor(clock: Clock) {
		this.#clock = clock;
		this.log = new ChangeLog(clock);
	}

	/** Called with each event of a container that may change its services. */
	event(containerId: string): void {
		const nowMs = this.#clock.monotonicMs();
		this.#events.set(containerId, nowMs);
		for (const [service, container] of this.#containers) if (container === containerId) this.#cause(service, nowMs);
	}

	/** Called when the services of a container are known. */
	inspected(containerId: string, serviceIds: readonly string[]): void {
		const eventMs = this.#events.get(containerId);
		this.#events.delete(containerId);
		for (const id of serviceIds) {
			// A new container with the name of an old one has its own events.
			if (this.#containers.get(id) !== containerId) this.#causes.delete(id);
			this.#containers.set(id, containerId);
			if (eventMs !== undefined) this.#cause(id, eventMs);
		}
	}

	/** Returns a function that must be called when a write that begins now has succeeded. */
	writing({ id, name }: { readonly id: string; readonly name: string }, isRemoval: boolean): () => void {
		const startMs = this.#clock.monotonicMs();
		const cause = this.#causes.get(id);
		const isCause = cause !== undefined && (cause.isTried || startMs - cause.eventMs <= causeMsMax);
		if (isCause) cause.isTried = true;
		return () => {
			this.#causes.delete(id);
			if (isRemoval) this.#containers.delete(id);
			const endMs = this.#clock.monotonicMs();
			const change = { Service: name, Instance: id };
			if (isCause) this.log.add(change, ["event", "register"], [cause.eventMs, startMs, endMs]);
			else this.log.add(change, ["register"], [startMs, endMs]);
		};
	}

	#cause(service: string, eventMs: number): void {
		if (this.#causes.get(service)?.isTried !== true) this.#causes.set(service, { eventMs, isTried: false });
	}
}
