import type { ModelServer } from "../../template/haproxy/testing/runtime-model.ts";
import type { Excuse } from "../../test/support/excuses.ts";
import { apiUrl, type Container, type Site } from "./containers.ts";
import type { Scene } from "./events.ts";
import type { Stream, Worker } from "./model/worker.ts";
import { activeServers } from "./routing.ts";

/** The default for ROUTE_HOLD. */
const holdMs = 15_000;
/** How long the balancer may take, in the absence of failures, to add a container to HAProxy and its file. */
const settleMs = 5_000;
/** A reload may overtake a request that arrives after the balancer has read the counters. */
const overtakeMs = 600;

interface HeldRequest {
	readonly startedMs: number;
	readonly worker: Worker;
	readonly backend: string;
	/** The containers that have stopped just before the request, or while it was waiting. */
	readonly stopped: readonly Container[];
	readonly successor: Container;
	readonly isShutDown: boolean;
}

/** Sends requests the way HAProxy does, and checks invariant 3 for each. */
export class Visitors {
	readonly #scene: Scene;
	/** The containers that the balancer has had time to add. */
	readonly #established = new Set<Container>();
	/** The servers whose check has seen a refused connection. */
	readonly #down = new WeakSet<ModelServer>();
	open = 0;

	constructor(scene: Scene) {
		this.#scene = scene;
	}

	async visit(site: Site): Promise<void> {
		const { world, containers } = this.#scene;
		const startedMs = world.nowMs;
		this.#noteEstablished();
		const available = containers.of(site).filter((each) => this.#established.has(each));

		this.open++;
		const worker = world.pick(world.host.workers.filter(({ isListening }) => isListening));
		const backend = worker?.lookUp(site.url) ?? "";
		const stream: Stream = { backend };
		const isServed = worker !== undefined && (await this.#forward(worker, stream, site.url));
		this.open--;
		if (isServed) return;

		const request = `the request for ${site.url} at ${startedMs} ms`;
		const running = available.find(({ stoppedMs }) => stoppedMs === Infinity);
		if (running !== undefined) world.fail(`available: ${request} has failed although ${running.name} runs`);

		// A request must be held if its site had a container a moment ago, and soon has one again.
		const stopped = containers.history.filter(
			(each) => each.site === site && each.stoppedMs > startedMs - 3_000 && each.stoppedMs !== Infinity,
		);
		const successor = containers.of(site).find(({ listensFromMs }) => listensFromMs < startedMs + 8_000);
		if (worker === undefined) return world.excuse("entrance down", request);
		if (successor === undefined || !stopped.some((each) => this.#established.has(each)))
			return world.excuse("no instance", request);

		const violation = `available: ${request} was not held for ${successor.name}`;
		const excuse = this.#findExcuse({
			startedMs,
			worker,
			backend,
			stopped,
			successor,
			isShutDown: stream.isShutDown === true,
		});
		if (excuse === undefined) world.fail(violation);
		else world.excuse(excuse, violation);
	}

	/** Requests a path that an update may move to another route. The request may fail, but must obey that change. */
	async visitApi(site: Site): Promise<void> {
		const { world } = this.#scene;
		const worker = world.pick(world.host.workers.filter(({ isListening }) => isListening));
		const url = apiUrl(site);

		this.open++;
		if (worker !== undefined) await this.#forward(worker, { backend: worker.lookUp(url) ?? "" }, url);
		this.open--;
	}

	#noteEstablished(): void {
		const { world, containers } = this.#scene;
		for (const container of containers.byAddress.values()) {
			if (Math.max(container.listensFromMs, world.disturbedUntilMs) + settleMs < world.nowMs)
				this.#established.add(container);
		}
	}

	#findExcuse({ startedMs, worker, backend, stopped, successor, isShutDown }: HeldRequest): Excuse | undefined {
		const { world, containers } = this.#scene;
		// The backend with the previous rules must not serve a container that asks for more protection.
		if (successor.isProtected && !worker.protectedBackends.has(backend)) return "held under other rules";

		// A request that is being retried is refused if its backend loses any address.
		const hasLostPath = containers
			.of(successor.site)
			.some(({ hasApi, startedMs: ms }) => hasApi && ms > startedMs - settleMs);
		if (isShutDown && hasLostPath) return "held under other rules";

		// A worker gets no new servers once it has been replaced.
		const replacedMs = worker.replacedSinceMs ?? Infinity;
		if (replacedMs < startedMs + overtakeMs) return "held during a reload";

		// A reload does not wait for a container that is starting. If that one stops, too, the request has no server.
		const wasStarting = (each: Container) => each.startedMs < replacedMs && !this.#established.has(each);
		if (replacedMs < world.nowMs && stopped.some(wasStarting)) return "held through two updates";

		// After a crash, a new master retires the worker without a reload.
		const lastChanceMs = worker.isListening ? world.nowMs : (worker.replacedSinceMs ?? startedMs);
		return world.disturbedUntilMs + settleMs > lastChanceMs ? "held during a crash" : undefined;
	}

	/** Returns whether a container accepted the request, which stays with its worker and backend while it waits. */
	async #forward(worker: Worker, stream: Stream, url: string): Promise<boolean> {
		const { world } = this.#scene;
		if (!worker.backends.has(stream.backend)) return false;

		worker.streams.add(stream);
		const remainingMs = await this.#hold(worker, stream, url);
		const isServed = remainingMs !== undefined && (await this.#connect(worker, stream, url, remainingMs));

		worker.streams.delete(stream);
		if (!worker.isListening) world.host.reap();
		return isServed;
	}

	/** Waits like hold.lua, and returns the rest of the hold time. Returns undefined if the request is refused. */
	async #hold(worker: Worker, { backend }: Stream, url: string): Promise<number | undefined> {
		const { world } = this.#scene;
		const endMs = world.nowMs + holdMs;
		if (this.#upServers(worker, backend).length > 0) return holdMs;

		for (; world.nowMs < endMs; await world.sleep(250)) {
			const current = worker.lookUp(url);
			if (current !== backend && current !== "unavailable") return undefined;

			const isOpen = current === backend && !worker.map.has(`hold://${backend}/`);
			if (isOpen && this.#upServers(worker, backend).length > 0) return endMs - world.nowMs;
			if (!worker.isListening) return undefined;
		}
		return undefined;
	}

	/** Retries like HAProxy, which applies no rule between two attempts. */
	async #connect(worker: Worker, stream: Stream, url: string, remainingMs: number): Promise<boolean> {
		const { world, containers } = this.#scene;
		const [{ backend }, sinceMs] = [stream, world.nowMs];
		const addressesBefore = this.#upServers(worker, backend).map(({ name, address }) => `${name} ${address}`);

		let tried: ModelServer | undefined;
		for (let attempt = 0; attempt <= Math.ceil(remainingMs / 1_000) && !stream.isShutDown; attempt++) {
			const up = this.#upServers(worker, backend);
			tried = tried === undefined ? world.pick(up) : up[(up.indexOf(tried) + 1) % up.length];

			if (tried !== undefined && this.#listens(tried)) {
				const isNewServer = !addressesBefore.includes(`${tried.name} ${tried.address}`);
				const hasWaitedForIt = (containers.reachedAt(tried.address)?.startedMs ?? 0) > sinceMs;
				if (isNewServer && hasWaitedForIt && worker.lookUp(url) !== backend)
					world.fail(`right container: ${url} reaches ${backend}/${tried.name}, although it has left that backend`);
				return true;
			}

			// HAProxy pauses between retries only while at most one server is up.
			stream.retries = attempt + 1;
			if (tried?.checks === "on") this.#down.add(tried);
			if (up.length <= 1) await world.sleep(1_000);
		}
		return false;
	}

	/** A replaced process runs no checks, so its servers stay down. */
	#upServers(worker: Worker, backend: string): readonly ModelServer[] {
		const servers = activeServers(worker, backend);
		if (worker.isListening) for (const server of servers) if (this.#listens(server)) this.#down.delete(server);
		return servers.filter((server) => !this.#down.has(server));
	}

	#listens({ address }: ModelServer): boolean {
		const { world, containers } = this.#scene;
		return (containers.reachedAt(address)?.listensFromMs ?? Infinity) <= world.nowMs;
	}
}
