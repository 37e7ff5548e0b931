import type { RouteReport } from "../../lib/api/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import { type EdgeStart, messageFromParent, sendToParent } from "../../lib/process/edge-start.ts";
import type { RoutesConfig } from "../config/index.ts";
import type { PartDependencies } from "./dependencies.ts";
import { haproxyCommand } from "./proxy/built-in.ts";
import { routePaths } from "./proxy/files.ts";
import type { ProxyProcess } from "./proxy/managed-proxy.ts";
import type { PartialFailure } from "./proxy/partial-check.ts";
import { describePorts, routeLines } from "./report/start-lines.ts";

const routesPoll = { activeMs: 1_000, idleMs: 60_000 };

/** The balancer's end of the channel to disco-edge's PID 1, which runs HAProxy (docs/internals/handover.md). */
export class EdgeParent implements ProxyProcess {
	/** Resolves when the balancer must exit. The reason `stop` means that no other balancer will take over. */
	readonly exitRequest: Promise<"release" | "stop" | undefined>;
	readonly #start: EdgeStart;
	readonly #config: RoutesConfig;
	readonly #dependencies: PartDependencies;
	readonly #partialErrors: () => readonly PartialFailure[];
	#isStarted = false;

	constructor(
		start: EdgeStart,
		config: RoutesConfig,
		dependencies: PartDependencies,
		partialErrors: () => readonly PartialFailure[],
	) {
		this.#start = start;
		this.#config = config;
		this.#dependencies = dependencies;
		this.#partialErrors = partialErrors;
		this.exitRequest = messageFromParent("exit", dependencies.signal).then((message) => message?.reason);
	}

	started(): boolean {
		return this.#isStarted;
	}

	/**
	 * Asks PID 1 to start HAProxy, and resolves once no other HAProxy accepts connections. Until then, the previous
	 * HAProxy may still reply on the Runtime API. Error: `PARTIAL_INVALID`.
	 */
	async rendered(): Promise<undefined> {
		const { program, file, dataDir } = this.#config;
		const { environment: env, signal } = this.#dependencies;

		// A new container must not replace working routes with disabled ones.
		const [partialError] = this.#partialErrors();
		if (this.#start === "upgrade" && partialError !== undefined)
			throw new DiscoError("PARTIAL_INVALID", `the partial ${partialError.name} is invalid: ${partialError.reason}`);

		const argv = haproxyCommand({ program, file, master: routePaths(dataDir).master });
		sendToParent({ kind: "start-haproxy", command: { argv, env }, ports: describePorts(this.#config) });
		await Promise.race([messageFromParent("haproxy-started", signal), this.exitRequest]);
		this.#isStarted = true;
		return undefined;
	}

	/** Sends new routes to the container's log until the signal is aborted. */
	async reportRoutes(reports: () => readonly RouteReport[], signal: AbortSignal): Promise<void> {
		let known: ReadonlySet<string> | undefined;

		while (!signal.aborted) {
			const wasStarted = this.#isStarted;
			await this.#dependencies.activity.pause(routesPoll, signal);
			if (!wasStarted || signal.aborted) continue;

			const all = routeLines(reports());
			const lines = all.filter((line) => !known?.has(line));
			if (known === undefined || lines.length > 0) sendToParent({ kind: "routes", lines });
			known = new Set(all);
		}
	}
}
