import { DiscoError } from "../lib/errors.ts";
import type { RouteReport } from "../protocol/api/index.ts";
import { type EdgeStart, sendToParent, waitForParentMessage } from "../protocol/edge-start.ts";
import type { ProxyProcess } from "../template/program/balancer-plugin.ts";
import type { ComponentDependencies } from "./dependencies.ts";
import { haproxyCommand } from "./proxy/built-in.ts";
import { routePaths } from "./proxy/files.ts";
import type { PartialFailure } from "./proxy/partial-check.ts";
import { describePorts, routeLines } from "./report/start-lines.ts";
import type { RoutesConfig } from "./settings/index.ts";

const routePollMs = 1_000;

interface ProxyState {
	readonly partialErrors: () => readonly PartialFailure[];
	/** Returns whether HAProxy's file has the ports for HTTP and HTTPS. */
	readonly hasWebPorts: () => boolean;
}

/**
 * In the disco-edge image, the container's PID 1 runs HAProxy, so that HAProxy can outlive the balancer. This class is
 * the balancer's end of the message channel to that process (docs/internals/handover.md).
 */
export class EdgeParent implements ProxyProcess {
	/**
	 * Resolves when the balancer must exit: with `release` if another balancer takes over, with `stop` if none does, and
	 * with undefined if the balancer closes first.
	 */
	readonly exitRequest: Promise<"release" | "stop" | undefined>;
	readonly #start: EdgeStart;
	readonly #config: RoutesConfig;
	readonly #dependencies: ComponentDependencies;
	readonly #proxy: ProxyState;
	#isStarted = false;

	constructor(start: EdgeStart, config: RoutesConfig, dependencies: ComponentDependencies, proxy: ProxyState) {
		this.#start = start;
		this.#config = config;
		this.#dependencies = dependencies;
		this.#proxy = proxy;
		this.exitRequest = waitForParentMessage("exit", dependencies.signal).then((message) => message?.reason);
	}

	started(): boolean {
		return this.#isStarted;
	}

	/**
	 * Called after a render. Asks PID 1 to start HAProxy, and resolves once the new HAProxy is the only one that accepts
	 * connections. Until then, a reply on the Runtime API could come from the previous HAProxy. Error: `PARTIAL_INVALID`.
	 */
	async rendered(): Promise<undefined> {
		const { program, file, dataDir } = this.#config;
		const { environment: env, signal } = this.#dependencies;

		// An invalid partial disables its routes. During an upgrade, fail instead, so that the previous container keeps
		// serving them.
		const [partialError] = this.#proxy.partialErrors();
		if (this.#start === "upgrade" && partialError !== undefined)
			throw new DiscoError("PARTIAL_INVALID", `the partial ${partialError.name} is invalid: ${partialError.reason}`);

		const argv = haproxyCommand({ program, file, master: routePaths(dataDir).master });
		sendToParent({ kind: "start-haproxy", command: { argv, env }, ports: this.#describePorts() });
		await Promise.race([waitForParentMessage("haproxy-started", signal), this.exitRequest]);
		this.#isStarted = true;
		return undefined;
	}

	/** Sends the ports to the container's log, after a reload has changed them. */
	reportPorts(): void {
		sendToParent({ kind: "ports", ports: this.#describePorts() });
	}

	#describePorts(): string {
		return describePorts(this.#config, this.#proxy.hasWebPorts());
	}

	/** Sends new routes to the container's log until the signal is aborted. */
	async reportRoutes(reports: () => readonly RouteReport[], signal: AbortSignal): Promise<void> {
		let reported: ReadonlySet<string> | undefined;

		while (!signal.aborted) {
			// Send no report until HAProxy has been running for at least one interval.
			const wasStarted = this.#isStarted;
			await this.#dependencies.activity.pause(routePollMs, signal);
			if (!wasStarted || signal.aborted) continue;

			const all = routeLines(reports());
			const lines = all.filter((line) => !reported?.has(line));
			// The first report is sent even if it is empty.
			if (reported === undefined || lines.length > 0) sendToParent({ kind: "routes", lines });
			reported = new Set(all);
		}
	}
}
