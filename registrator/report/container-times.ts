import { BoundedMap } from "../../lib/collections/bounded-map.ts";
import type { Clock } from "../../lib/env/index.ts";
import { ChangeLog } from "../../protocol/tools/change-log.ts";

/** Maximum number of services and of containers that are tracked. */
const servicesMax = 10_000;

/**
 * A write that begins more than this long after an event is not attributed to that event. It has some other cause, such
 * as a registry that lost its data.
 */
const causeAgeMsMax = 30_000;

/** An event that requires a service to be written. */
interface Cause {
	readonly eventMs: number;
	/** Whether a write has been attempted for this event. If so, the event remains the cause until a write succeeds. */
	isTried: boolean;
}

/**
 * Measures the time from a container's event until its services are in the registry. The agent shows it in
 * `disco trace`.
 */
export class ContainerTimes {
	readonly #clock: Clock;
	readonly log: ChangeLog;
	/**
	 * The time of each container's last event, until the container is inspected or removed. If the event of a removal is
	 * missed, the entry stays until newer ones evict it.
	 */
	readonly #eventTimes = new BoundedMap<string, number>({ entriesMax: servicesMax });
	/** The container ID, by service ID. */
	readonly #containerIdByService = new BoundedMap<string, string>({ entriesMax: servicesMax });
	/** The event that is waiting to be written, by service ID. */
	readonly #causes = new BoundedMap<string, Cause>({ entriesMax: servicesMax });

	constructor(clock: Clock) {
		this.#clock = clock;
		this.log = new ChangeLog(clock);
	}

	/** Records an event that may change a container's services. */
	recordEvent(containerId: string): void {
		const nowMs = this.#clock.monotonicMs();
		this.#eventTimes.set(containerId, nowMs);
		for (const [service, container] of this.#containerIdByService)
			if (container === containerId) this.#recordCause(service, nowMs);
	}

	/** Forgets the last event of a removed container. The event remains the cause of its services' pending writes. */
	forget(containerId: string): void {
		this.#eventTimes.delete(containerId);
	}

	/** Records the services of a container once it has been inspected. */
	recordInspection(containerId: string, serviceIds: readonly string[]): void {
		const eventMs = this.#eventTimes.get(containerId);
		this.#eventTimes.delete(containerId);

		for (const id of serviceIds) {
			// A new container can reuse an old one's name, and thus its service IDs. It must not inherit the old container's
			// events.
			if (this.#containerIdByService.get(id) !== containerId) this.#causes.delete(id);
			this.#containerIdByService.set(id, containerId);
			if (eventMs !== undefined) this.#recordCause(id, eventMs);
		}
	}

	/** Records that a write is starting. Call the returned function when the write has succeeded. */
	beginWrite({ id, name }: { readonly id: string; readonly name: string }, isRemoval: boolean): () => void {
		const startMs = this.#clock.monotonicMs();
		const cause = this.#causes.get(id);
		const isCausedByEvent = cause !== undefined && (cause.isTried || startMs - cause.eventMs <= causeAgeMsMax);
		if (isCausedByEvent) cause.isTried = true;

		return () => {
			this.#causes.delete(id);
			if (isRemoval) this.#containerIdByService.delete(id);

			const endMs = this.#clock.monotonicMs();

			// The arguments are the names of the steps, and the times at which they begin and end.
			const change = { Service: name, Instance: id };
			if (isCausedByEvent) this.log.add(change, ["event", "register"], [cause.eventMs, startMs, endMs]);
			else this.log.add(change, ["register"], [startMs, endMs]);
		};
	}

	/**
	 * Records the event as the cause of the service's next write, unless a write for an earlier event has not succeeded
	 * yet.
	 */
	#recordCause(service: string, eventMs: number): void {
		if (this.#causes.get(service)?.isTried !== true) this.#causes.set(service, { eventMs, isTried: false });
	}
}
