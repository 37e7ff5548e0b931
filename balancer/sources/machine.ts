import { fstatSync } from "node:fs";
import { networkInterfaces } from "node:os";
import { type Activity, type Clock, pause, untilNextTickMs } from "../../lib/env/index.ts";
import { errorCode, errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { FileWatch } from "../../lib/node/file-watch.ts";
import type { ToolProblem } from "../../protocol/api/index.ts";
import { privateNetworks } from "../routes/private-names.ts";
import type { RoutesConfig } from "../settings/index.ts";
import { findPortConflict, type PortKind, quicProblem } from "./listeners.ts";
import { listNginxProxyFiles, type NginxProxyFiles, nginxProxyDirs } from "./nginx-proxy-files.ts";
import { type PartialDirectory, readPartialDir } from "./partials.ts";

const pollMs = 2_000;
/** A new address of the machine causes no event, so even an idle balancer lists the addresses this often. */
const addressCheckMs = 6_000;
const portPollMs = 500;

/** The facts on which the rendered file depends, besides routes and settings. */
export interface MachineState {
	readonly partials: PartialDirectory;
	/** The networks that may use private names. */
	readonly privateNetworks: readonly string[];
	/** Whether this process's standard output is a socket. */
	readonly outputIsSocket: boolean;
	readonly nginxProxyFiles: NginxProxyFiles;
	/** Set while disco-edge leaves the ports for HTTP and HTTPS alone. */
	readonly hasClosedWebPorts?: true;
	/** Set if this machine gives leases to its containers. */
	readonly hasLeases?: true;
}

interface Dependencies {
	readonly clock: Clock;
	readonly activity: Activity;
	readonly log: Logger;
	readonly onChange: () => void;
	/** The ports to wait for. The default is all of them. */
	readonly awaitedPorts?: PortKind;
}

/**
 * Follows the partials directory, nginx-proxy's files and the machine's addresses, and waits for the balancer's ports
 * to become free.
 */
export class Machine {
	readonly #config: RoutesConfig;
	readonly #deps: Dependencies;
	#state: MachineState;
	#hasPorts: boolean;
	quicProblem: ToolProblem | undefined;
	#problem: ToolProblem | undefined;

	/** Reads the initial state. Throws `CONFIG_UNREADABLE` if the partials directory cannot be read. */
	constructor(config: RoutesConfig, waitsForPorts: boolean, deps: Dependencies) {
		this.#config = config;
		this.#deps = deps;
		this.#state = this.#read();
		this.#hasPorts = !waitsForPorts;
	}

	get state(): MachineState {
		return this.#state;
	}

	/** Whether the ports have been found to be free, so that HAProxy or nginx may be started. */
	get hasPorts(): boolean {
		return this.#hasPorts;
	}

	get problem(): ToolProblem | undefined {
		return this.#problem;
	}

	/** Resolves after the signal has been aborted. */
	async run(signal: AbortSignal): Promise<void> {
		const { clock, onChange } = this.#deps;
		this.quicProblem = await quicProblem(this.#config);
		if (this.quicProblem !== undefined) this.#deps.log.error(`${this.quicProblem.Text}; ${this.quicProblem.Advice}`);

		while (!this.#hasPorts && !signal.aborted) {
			this.#setProblem(await findPortConflict(this.#config, this.#deps.awaitedPorts ?? "all"));
			this.#hasPorts = this.#problem === undefined;
			if (this.#hasPorts) onChange();
			else await pause(portPollMs, clock, signal);
		}

		await this.#follow(signal);
	}

	async #follow(signal: AbortSignal): Promise<void> {
		const { clock, activity } = this.#deps;
		const { partialsDir, certificatesDir } = this.#config;
		const dirs = [partialsDir ?? [], nginxProxyDirs(certificatesDir).map(([, dir]) => dir)].flat();
		const files = new FileWatch(dirs, () => activity.notify());
		signal.addEventListener("abort", () => files.close());

		for (let listingDueMs = 0; !signal.aborted; ) {
			const isWatched = files.arm();

			// Listing the addresses is slow with many containers.
			const nowMs = clock.monotonicMs();
			const listsAddresses = !activity.isIdle || listingDueMs - nowMs < pollMs / 2;
			if (listsAddresses) listingDueMs = nowMs + untilNextTickMs(addressCheckMs, clock);
			this.#refresh(listsAddresses ? undefined : this.#state.privateNetworks);

			await activity.waitForTick(pollMs, signal, { hasWork: !isWatched, dueInMs: listingDueMs - clock.monotonicMs() });
		}
	}

	#read(networks: readonly string[] = privateNetworks(networkInterfaces())): MachineState {
		return {
			partials: readPartialDir(this.#config.partialsDir),
			privateNetworks: networks,
			outputIsSocket: fstatSync(1).isSocket(),
			nginxProxyFiles: listNginxProxyFiles(this.#config.certificatesDir),
		};
	}

	#refresh(networks: readonly string[] | undefined): void {
		try {
			const state = this.#read(networks);
			this.#setProblem(undefined);
			if (JSON.stringify(state) === JSON.stringify(this.#state)) return;
			this.#state = state;
			this.#deps.onChange();
		} catch (error) {
			if (errorCode(error) !== "CONFIG_UNREADABLE") throw error;
			this.#setProblem({ Code: "partial-invalid", Text: errorMessage(error) });
		}
	}

	/** Sets or clears the current problem, and logs it if it is new. */
	#setProblem(problem: ToolProblem | undefined): void {
		const hasChanged = problem?.Text !== this.#problem?.Text;
		if (hasChanged && problem !== undefined)
			this.#deps.log.error([problem.Text, problem.Advice ?? []].flat().join("; "));
		if (hasChanged) this.#deps.activity.notify();
		this.#problem = problem;
	}
}
