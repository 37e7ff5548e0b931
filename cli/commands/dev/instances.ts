import type { Client } from "../../../client/index.ts";
import { DiscoError, errorMessage } from "../../../lib/errors.ts";
import { type Child, startChild } from "./child.ts";
import type { Guard } from "./guard.ts";
import type { Journal } from "./journal.ts";
import type { DevOptions } from "./options.ts";

/** An instance of the sample service, as shown in the web UI. */
export interface InstanceStatus {
	readonly ID: string;
	readonly Address: string;
	readonly Port: number;
	/** Process ID, or 0 while the instance is not running. */
	readonly PID: number;
}

export interface Instances {
	/** Resolves when all instances are running and registered. */
	start(): Promise<void>;
	status(): readonly InstanceStatus[];
	stop(): Promise<void>;
}

const restartAfterMs = 10_000;
const startMsMax = 10_000;

/** Runs the instances and registers each with an HTTP check. An instance that exits is restarted after a delay. */
export function createInstances(deps: {
	readonly ids: readonly string[];
	/** The address at which the balancer serves the instances, if it serves routes. */
	readonly route: string | undefined;
	readonly options: DevOptions;
	readonly client: Client;
	readonly guard: Guard;
	readonly journal: Journal;
}): Instances {
	const { options, client, guard, journal } = deps;
	const running = new Map<string, { readonly child: Child; readonly port: number }>();
	const restarts = new Set<NodeJS.Timeout>();
	let stopping = false;

	async function startAndRegister(id: string): Promise<void> {
		const { child, port } = await startService(id);
		if (stopping) return child.stop();

		running.set(id, { child, port });
		void child.ended.then((reason) => onExit(id, reason));

		await client.agent.registerService({
			ID: id,
			Name: "api",
			Tags: ["demo"],
			...(deps.route === undefined ? {} : { Meta: { route: deps.route } }),
			Address: options.address,
			Port: port,
			Check: {
				Name: `Health ${id}`,
				HTTP: `http://${hostInUrl(options.address)}:${port}/health`,
				Interval: "2s",
				Timeout: "1s",
			},
		});
	}

	/** Starts the sample service's process, and waits until it prints the port that it listens on. */
	async function startService(id: string): Promise<{ child: Child; port: number }> {
		let onPort: (port: number) => void = () => {};
		const listening = new Promise<number>((resolve) => {
			onPort = resolve;
		});

		let lastLine = "it printed nothing";
		const child = startChild({
			command: process.execPath,
			args: [options.serviceProgram],
			env: { INSTANCE: id, HOST: options.address, PORT: "0" },
			guard,
			onLine(line) {
				const port = /^listening (\d+)$/.exec(line)?.[1];
				if (port === undefined) lastLine = line;
				else onPort(Number(port));
			},
		});

		if (child === undefined)
			throw new DiscoError("CHILD_FAILED", `failed to start the sample service ${id}: ${lastLine}`);

		let timer: NodeJS.Timeout | undefined;
		const timedOut = new Promise<string>((resolve) => {
			timer = setTimeout(() => resolve(`not listening after ${startMsMax} ms`), startMsMax);
		});
		const outcome = await Promise.race([listening, child.ended, timedOut]);
		clearTimeout(timer);
		if (typeof outcome === "number") return { child, port: outcome };

		await child.stop();
		throw new DiscoError("CHILD_FAILED", `the sample service ${id} did not start (${outcome}): ${lastLine}`);
	}

	function onExit(id: string, reason: string): void {
		running.delete(id);
		if (stopping) return;

		journal.report("note", `${id} exited (${reason}); restarting in ${restartAfterMs / 1000} s`);
		const timer = setTimeout(() => {
			restarts.delete(timer);
			startAndRegister(id).catch((error: unknown) => {
				if (stopping) return;
				journal.report("note", errorMessage(error));
				onExit(id, "it did not start");
			});
		}, restartAfterMs);
		restarts.add(timer);
	}

	return {
		async start() {
			await Promise.all(deps.ids.map(startAndRegister));
		},

		status: () =>
			deps.ids.map((id) => {
				const instance = running.get(id);
				return { ID: id, Address: options.address, Port: instance?.port ?? 0, PID: instance?.child.pid ?? 0 };
			}),

		async stop() {
			stopping = true;
			for (const timer of restarts) clearTimeout(timer);
			await Promise.all([...running.values()].map(({ child }) => child.stop()));
		},
	};
}

/** Formats an address for use in a URL, with brackets around IPv6 addresses. */
export function hostInUrl(address: string): string {
	return address.includes(":") ? `[${address}]` : address;
}
