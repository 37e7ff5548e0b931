import { once } from "node:events";
import type { Processes } from "../../edge/child.ts";
import { EdgeContainer } from "../../edge/container.ts";
import type { HaproxySystem } from "../../edge/haproxy/system.ts";
import type { EdgeSettings } from "../../edge/settings.ts";
import type { AgentQueries, EdgeSystem } from "../../edge/system.ts";
import { type Clock, pause } from "../../lib/env/index.ts";
import { errorCode, errorMessage } from "../../lib/errors.ts";
import { AgentProcess, BalancerProcess } from "./children.ts";
import type { Edge } from "./edge.ts";
import { faultyClient } from "./faulty-client.ts";
import type { World } from "./world.ts";

const settings: EdgeSettings = {
	...{ containerEnv: {}, env: {}, labels: "", level: "warn", isNew: false, mode: "single" },
	...{ agentCommand: ["disco"], agentEnv: {}, monitoring: { agentEnv: {}, agentArgs: [], tools: () => [] } },
};

/** One run of a container of disco-edge: the real `EdgeContainer` on a simulated system. */
export class EdgeRun {
	readonly id: string;
	readonly #world: World;
	readonly #edge: Edge;
	readonly #clock = this.#ownClock();
	readonly #stop = new AbortController();
	readonly #container: EdgeContainer;
	readonly #sockets;
	readonly #masterPids: number[] = [];
	#onExit = () => {};

	readonly exited = new Promise<void>((resolve) => {
		this.#onExit = resolve;
	});
	/** Undefined while the container is running. */
	exitCode: number | undefined;
	/** The latest processes of these programs, which may have exited. */
	agent: AgentProcess | undefined;
	balancer: BalancerProcess | undefined;
	/** The hooks of the registrator, while it is running and has listed the containers. */
	registrator: Parameters<EdgeSystem["registrator"]>[0] | undefined;
	/** Whether Docker has replaced the socket that this container has mounted. */
	hasDeadSocket = false;

	constructor(world: World, edge: Edge, id: string) {
		this.id = id;
		this.#world = world;
		this.#edge = edge;
		this.#sockets = edge.sockets.open(this.#clock, () => world.between(0, world.latencyMs));

		const log = (line: string) => world.trace?.(`${id} logs: ${line}`);
		this.#container = new EdgeContainer(this.#system(), log, this.#stop.signal);

		const onError = (error: unknown) => {
			log(errorMessage(error));
			if (errorCode(error) !== "HANDOVER_FAILED") world.fail(`unexpected ${String(error)}`);
			this.#exit(1);
		};
		this.#container.run().then(() => this.#exit(0), onError);
	}

	/** Whether one of this container's HAProxy processes accepts connections. */
	get isListening(): boolean {
		return this.#masterPids.some((pid) => this.#world.host.isListening(pid));
	}

	/** Returns the output of Docker's health check, which is empty if the container is healthy. */
	async healthProblems(): Promise<string> {
		const results = await Promise.all(this.#container.probes.map((probe) => probe()));
		return results.filter((problem) => problem !== undefined).join("; ");
	}

	/** Like `docker stop`, without a time limit. */
	stop(): void {
		this.#world.trace?.(`EVENT docker stop ${this.id}`);
		this.#stop.abort();
	}

	kill(): void {
		this.#exit(137);
	}

	/** Ends process 1. The kernel then kills the other processes, closes the sockets and releases the locks. */
	#exit(code: number): void {
		if (this.exitCode !== undefined) return;
		this.#world.trace?.(`EVENT ${this.id} exits with ${code}`);
		this.exitCode = code;
		this.registrator = undefined;

		for (const child of [this.agent, this.balancer]) child?.kill("SIGKILL");
		for (const pid of this.#masterPids) this.#world.host.signal(pid, "SIGKILL");
		this.#sockets.closeAll();
		this.#edge.volume.releaseLocks(this);
		this.#onExit();
	}

	/** Returns a clock whose timers never fire after the exit. All that process 1 waits for goes through it. */
	#ownClock(): Clock {
		return {
			nowMs: () => this.#world.clock.nowMs(),
			monotonicMs: () => this.#world.nowMs,
			after: (delayMs, callback) => this.#world.clock.after(delayMs, () => this.exitCode === undefined && callback()),
		};
	}

	#system(): EdgeSystem {
		const world = this.#world;
		const clock = this.#clock;

		return {
			containerId: this.id,
			network: "host",
			clock,
			files: this.#edge.volume.mount(this, clock, () => world.between(1, 20)),
			sockets: this.#sockets,
			processes: this.#processes(),
			haproxy: this.#haproxySystem(),
			expectsLeases: () => world.hasLeases,
			haproxyClient: faultyClient(world, "process 1", clock),
			agent: this.#agentQueries(),
			registrator: (hooks) => ({ name: "registrator", run: (stop) => this.#runRegistrator(hooks, stop) }),
			readSettings: () => settings,
			checkSettings: () => pause(world.between(100, 2_000), clock),
			gatewayAddress: () => undefined,
			exit: (code) => this.#exit(code),
		};
	}

	#processes(): Processes {
		const world = this.#world;
		const edge = this.#edge;

		const start: Processes["start"] = ([program]) => {
			const name = program === "disco" ? "agent" : "balancer";
			if (edge.running.some((run) => run[name]?.connected)) world.fail(`a second ${name} uses the volume`);

			if (name === "agent") this.agent = new AgentProcess(world, this.#clock);
			else this.balancer = new BalancerProcess(world, this.#clock, edge.stored);
			return this[name] as AgentProcess | BalancerProcess;
		};
		// The simulated programs start no processes of their own.
		return { clock: this.#clock, start, killGroup() {}, lookUpUser: () => ({ uid: 1000, gid: 1000 }) };
	}

	#haproxySystem(): HaproxySystem {
		const { host } = this.#world;

		return {
			spawn: async (command, isQuiet, onExit) => {
				const pid = await host.spawn(command, isQuiet, (reason) => this.#clock.after(0, () => onExit(reason)));
				this.#masterPids.push(pid);
				return pid;
			},
			signal: (pid, signal) => host.signal(pid, signal),
			accepts: (path) => host.accepts(path),
			move: (path, to) => host.move(path, to),
			remove: (path) => host.remove(path),
		};
	}

	#agentQueries(): AgentQueries {
		const isListening = async () => this.#edge.running.some(({ agent }) => agent?.isListening);

		return {
			hasIdentity: () => true,
			readNodeName: () => "node",
			isListening,
			hasLeader: isListening,
			fetchAddress: async () => ((await isListening()) ? "127.0.0.1" : undefined),
			probe: async () => ((await isListening()) ? undefined : "the agent is not responding"),
		};
	}

	async #runRegistrator(hooks: NonNullable<EdgeRun["registrator"]>, stop: AbortSignal): Promise<string> {
		await pause(this.#world.between(1, 500), this.#clock, stop);
		if (stop.aborted) return "stopped";

		if (!this.hasDeadSocket) {
			this.registrator = hooks;
			hooks.containers.update({ node: "node", services: this.#edge.services });
			hooks.onListed();
		}

		await once(stop, "abort");
		this.registrator = undefined;
		return "stopped";
	}
}
