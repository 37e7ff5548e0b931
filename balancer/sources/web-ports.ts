import { type Clock, pause } from "../../lib/env/index.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { ToolProblem } from "../../protocol/api/index.ts";
import type { Route } from "../routes/types.ts";

const pollMs = 500;
/** A shorter conflict can come from a previous HAProxy that is still exiting. */
const conflictsOfOtherServer = 10;

/**
 * - `none`: the ports stay closed.
 * - `optional`: they are opened unless they belong to another server.
 * - `required`: they are opened as soon as they are free.
 */
type Need = "none" | "optional" | "required";

interface Start {
	/** Whether the previous configuration file had the ports. */
	readonly hadPorts: boolean;
	/** Whether the HAProxy with that file is still serving. */
	readonly isTakeover: boolean;
}

interface Dependencies {
	readonly clock: Clock;
	readonly log: Logger;
	readonly findConflict: () => Promise<ToolProblem | undefined>;
	readonly onChange: () => void;
}

/**
 * Decides when disco-edge opens its ports for HTTP and HTTPS. They may belong to the machine's own web server, which
 * could not start again if disco took them during its restart. So they stay closed until a public route has an
 * instance. Once open, they stay open until HAProxy stops.
 */
export class WebPorts {
	readonly #hadPorts: boolean;
	readonly #deps: Dependencies;
	#isOpen: boolean;
	#need: Need = "none";
	/** The need for which the ports were last tested. */
	#testedNeed: Need | undefined;
	#conflict: ToolProblem | undefined;
	#conflictCount = 0;
	#wake = () => {};

	constructor({ hadPorts, isTakeover }: Start, deps: Dependencies) {
		this.#hadPorts = hadPorts;
		this.#deps = deps;
		this.#isOpen = hadPorts && isTakeover;
	}

	/** Whether the configuration file should have the ports. */
	get isOpen(): boolean {
		return this.#isOpen;
	}

	/** Whether the ports are wanted, and have not been tested yet. */
	get isPending(): boolean {
		return !this.#isOpen && this.#need !== "none" && this.#need !== this.#testedNeed;
	}

	/** Set while a public route waits for a port. */
	get problem(): ToolProblem | undefined {
		return this.#need === "required" ? this.#conflict : undefined;
	}

	/** Whether the routes leave the ports to another server. */
	get isYielding(): boolean {
		return this.#need === "optional" && this.#conflict !== undefined;
	}

	/** Reports the current routes. `hasPartials` also requires the ports, because a partial can serve requests itself. */
	request(routes: Iterable<Pick<Route, "address" | "vacantSinceMs">>, hasPartials: boolean): void {
		if (this.#isOpen) return;

		const webRoutes = [...routes].filter(({ address }) => address.scheme !== "tcp");
		const served = webRoutes.filter(({ vacantSinceMs }) => vacantSinceMs === undefined);
		const isRequired = hasPartials || served.some(({ address }) => !address.host.endsWith(".internal"));
		// Containers call `http://NAME.internal` at the same ports. A route without an instance only gets back the ports
		// that it had before a restart, so that its requests are held.
		const isUseful = (this.#hadPorts ? webRoutes : served).length > 0;

		const optionalNeed = isUseful ? "optional" : "none";
		const need = isRequired ? "required" : optionalNeed;
		if (need === this.#need) return;
		this.#need = need;
		this.#wake();
	}

	/** Resolves once the ports are open, or after the signal has been aborted. */
	async run(signal: AbortSignal): Promise<void> {
		signal.addEventListener("abort", () => this.#wake());

		while (!this.#isOpen && !signal.aborted) {
			const woken = new Promise<void>((resolve) => {
				this.#wake = resolve;
			});
			await this.#test();
			if (this.#isOpen) return;

			// Test no more often than necessary, because each test occupies a free port for a moment.
			const isWaiting = this.#conflict !== undefined && (this.#need === "required" || !this.#hasOtherServer);
			await (isWaiting ? pause(pollMs, this.#deps.clock, signal) : woken);
		}
	}

	get #hasOtherServer(): boolean {
		return this.#conflictCount >= conflictsOfOtherServer;
	}

	async #test(): Promise<void> {
		const { findConflict, log, onChange } = this.#deps;
		const need = this.#need;

		// Another server keeps its ports while it is stopped.
		const keepsConflict = this.#hasOtherServer && need !== "required";
		const conflict = keepsConflict ? this.#conflict : await findConflict();
		const hasChanged = need !== this.#testedNeed || conflict?.Text !== this.#conflict?.Text;

		if (conflict !== undefined) this.#conflictCount++;
		this.#conflict = conflict;
		this.#testedNeed = need;
		this.#isOpen = conflict === undefined && need !== "none" && need === this.#need;
		if (!hasChanged) return;

		if (this.problem !== undefined) log.error(`${this.problem.Text}; ${this.problem.Advice}`);
		onChange();
	}
}
