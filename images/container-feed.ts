import type { ChildProcess } from "node:child_process";
import { EventEmitter } from "node:events";
import { isDeepStrictEqual } from "node:util";
import type { ContainerService, LocalContainers } from "../lib/catalog/container-instances.ts";
import type { FromBalancer, ToBalancer } from "../lib/process/edge-start.ts";
import type { WantedEntry } from "../registrator/reconcile/types.ts";

/**
 * Sends this machine's containers to the balancer over IPC, so that they arrive even when the disk is full. The
 * balancer requests the next list only after it has handled the previous one. That request confirms the list, and
 * ensures that no queue builds up if the balancer hangs.
 */
export class ContainerFeed extends EventEmitter<{ change: [LocalContainers]; confirmed: [] }> {
	#containers: LocalContainers;
	#isScheduled = false;

	/** No container is trusted until the first update. */
	constructor(node: string) {
		super();
		this.#containers = { node, services: [] };
	}

	/** Schedules an update, so that changes that arrive together are batched. */
	updateSoon(read: () => LocalContainers): void {
		if (this.#isScheduled) return;
		this.#isScheduled = true;
		setImmediate(() => {
			this.#isScheduled = false;
			this.update(read());
		});
	}

	update(containers: LocalContainers): void {
		if (isDeepStrictEqual(containers, this.#containers)) return;
		this.#containers = containers;
		this.emit("change", containers);
	}

	/** Feeds a balancer until it exits. */
	connect(balancer: ChildProcess, send: (message: ToBalancer) => void): void {
		let sent: LocalContainers | undefined;
		let isWaiting = false;
		const offer = () => {
			if (!isWaiting) return;
			isWaiting = false;
			sent = this.#containers;
			send({ kind: "containers", containers: sent });
		};

		this.prependListener("change", offer);
		balancer.once("exit", () => this.off("change", offer));
		balancer.on("message", ({ kind }: FromBalancer) => {
			if (kind !== "next-containers") return;
			isWaiting = true;
			if (sent === this.#containers) this.emit("confirmed");
			else offer();
		});
	}
}

/** Converts one of the registrator's entries to the form that the balancer expects. */
export function toContainerService({ service, drainingUntilMs }: WantedEntry): ContainerService {
	const { id, name, meta, tags, tagOverride, health, check } = service;
	const { address, port } = service.local ?? service;
	const status = health?.status === "critical" ? "critical" : drainingUntilMs === undefined ? "passing" : "maintenance";
	const isStarting = health?.output.startsWith("starting") === true && drainingUntilMs === undefined;

	return {
		...{ id, name, address, port, meta, status },
		...(tagOverride ? {} : { tags }),
		...(check && { hasCheck: true }),
		...(isStarting && { isStarting }),
	};
}
