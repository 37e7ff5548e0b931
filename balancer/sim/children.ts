import { EventEmitter } from "node:events";
import type { Child } from "../../edge/child.ts";
import type { Clock } from "../../lib/env/index.ts";
import type { FromBalancer, ToBalancer } from "../../protocol/edge-start.ts";
import { Balancer, type Stored } from "./balancer.ts";
import type { World } from "./world.ts";

/** A child of process 1. `parentClock` delivers its events. */
abstract class SimulatedChild extends EventEmitter implements Child {
	protected readonly world: World;
	protected readonly parentClock: Clock;
	/** False once the process has exited. */
	connected = true;

	constructor(world: World, parentClock: Clock) {
		super();
		this.world = world;
		this.parentClock = parentClock;
	}

	abstract send(message: object): void;
	abstract kill(signal: NodeJS.Signals): void;

	protected exit(signal: NodeJS.Signals | null): void {
		if (!this.connected) return;
		this.world.trace?.(`EVENT ${this.constructor.name} exits with ${signal ?? "code 0"}`);
		this.connected = false;
		this.parentClock.after(0, () => this.emit("exit", signal === null ? 0 : null, signal));
	}
}

/** An agent that only takes time to start and to stop. */
export class AgentProcess extends SimulatedChild {
	readonly #listensFromMs = this.world.nowMs + this.world.between(50, 300);

	get isListening(): boolean {
		return this.connected && this.world.nowMs >= this.#listensFromMs;
	}

	send(): void {
		throw new Error("the agent has no IPC channel");
	}

	kill(signal: NodeJS.Signals): void {
		if (signal === "SIGKILL") this.exit(signal);
		else this.world.clock.after(this.world.between(1, 200), () => this.exit(null));
	}
}

/** A `Balancer` with its end of the IPC channel (protocol/edge-start.ts). */
export class BalancerProcess extends SimulatedChild {
	readonly balancer: Balancer;
	/** Whether process 1 has reported that this balancer controls HAProxy. */
	isAttached = false;
	#onStarted: (() => void) | undefined;

	constructor(world: World, parentClock: Clock, stored: Stored) {
		super(world, parentClock);
		this.balancer = new Balancer(world, stored);

		const rendered = () =>
			new Promise<undefined>((resolve) => {
				this.#onStarted = () => resolve(undefined);
				this.#sendToParent({ kind: "start-haproxy", command: { argv: ["haproxy"], env: {} }, ports: "HTTP" });
			});
		this.balancer.run({ started: () => this.isAttached, rendered });
		this.#sendToParent({ kind: "next-containers" });
	}

	send(message: ToBalancer): void {
		const { world } = this;
		const listening = world.host.workers.filter(({ isListening }) => isListening);
		if (message.kind === "haproxy-started" && listening.length > 1)
			world.fail("converges: the balancer takes control while a previous HAProxy is listening");

		this.balancer.clock.after(world.between(0, world.latencyMs), () => this.#receive(message));
	}

	kill(signal: NodeJS.Signals): void {
		this.exit(signal);
	}

	protected override exit(signal: NodeJS.Signals | null): void {
		this.balancer.hang(Infinity);
		super.exit(signal);
	}

	#receive(message: ToBalancer): void {
		if (message.kind === "containers") {
			this.balancer.inputChanged(message.containers.services);
			this.#sendToParent({ kind: "next-containers" });
		} else if (message.kind === "haproxy-started") {
			this.isAttached = true;
			this.#onStarted?.();
		} else this.balancer.clock.after(this.world.between(1, 100), () => this.exit(null));
	}

	#sendToParent(message: FromBalancer): void {
		this.parentClock.after(0, () => this.emit("message", message));
	}
}
