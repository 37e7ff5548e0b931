import { type Clock, pause } from "../../lib/env/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { ToolProblem } from "../../protocol/api/index.ts";
import type { Route } from "../routes/types.ts";
import type { LeftPortsMark } from "./left-ports.ts";

const pollMs = 500;
/** A shorter conflict can come from a previous HAProxy that is still exiting. */
const conflictsOfOtherServer = 10;

const leftProblem = {
	Code: "port-in-use",
	Text: "port 80 or 443 was in use by another program and is left to it, so no route is served",
	Advice:
		"to keep that program, move the balancer with DISCO_HTTP_PORT and DISCO_HTTPS_PORT; to replace it, stop it and set these variables to 80 and 443",
} satisfies ToolProblem;

/**
 * - `none`: the ports stay closed.
 * - `optional`: they are opened if possible.
 * - `required`: it is a problem if they cannot be opened.
 */
type Need = "none" | "optional" | "required";

interface Start {
	/** Whether the previous configuration file had the ports. */
	readonly hadPorts: boolean;
	/** Whether the HAProxy with that file is still serving. */
	readonly isTakeover: boolean;
	/** Set if the user has named both ports: as 80 and 443 (`usual`), or as others. */
	readonly named: "usual" | "others" | undefined;
}

interface Dependencies {
	readonly clock: Clock;
	readonly log: Logger;
	readonly findConflict: () => Promise<ToolProblem | undefined>;
	readonly mark: LeftPortsMark;
	readonly onChange: () => void;
}

/**
 * Decides when disco-edge opens its ports for HTTP and HTTPS. They may belong to the machine's own web server, which
 * could not start again if disco took them during its restart. So they stay closed until a public route has an
 * instance, and for good if another server has had them, unless the user names them. Once open, they stay open until
 * HAProxy stops.
 */
export class WebPorts {
	readonly #hadPorts: boolean;
	readonly #named: Start["named"];
	readonly #deps: Dependencies;
	#isOpen: boolean;
	/** Whether the ports belong to another server, even while that is stopped. */
	#isLeft: boolean;
	#need: Need = "none";
	/** The need for which the ports were last tested. */
	#testedNeed: Need | undefined;
	#conflict: ToolProblem | undefined;
	#conflictCount = 0;
	#wasRequired = false;
	#wake = () => {};

	constructor({ hadPorts, isTakeover, named }: Start, deps: Dependencies) {
		this.#hadPorts = hadPorts;
		this.#named = named;
		this.#deps = deps;
		this.#isLeft = named === undefined && deps.mark.isSet();
		this.#isOpen = hadPorts && isTakeover && !this.#isLeft;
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
		this.#wasRequired ||= isRequired;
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
			if (this.#isOpen) break;

			// Test no more often than necessary, because each test occupies a free port for a moment.
			const isWaiting = this.#conflict !== undefined && !this.#isLeft && (this.#need !== "none" || this.#mayLeave);
			await (isWaiting ? pause(pollMs, this.#deps.clock, signal) : woken);
		}

		if (this.#isOpen && this.#named === "usual") this.#changeMark("clear");
	}

	/** Sites that had the ports before a restart get them back from a program that was only faster. */
	get #mayLeave(): boolean {
		return this.#named === undefined && !(this.#hadPorts && this.#wasRequired);
	}

	#changeMark(change: "set" | "clear"): void {
		try {
			this.#deps.mark[change]();
		} catch (error) {
			this.#deps.log.error(`cannot record which program has ports 80 and 443: ${errorMessage(error)}`);
		}
	}

	async #findConflict(): Promise<ToolProblem | undefined> {
		if (this.#isLeft) return leftProblem;

		const conflict = await this.#deps.findConflict();
		this.#conflictCount = conflict === undefined ? 0 : this.#conflictCount + 1;
		if (conflict === undefined || !this.#mayLeave) return conflict;
		if (this.#conflictCount < conflictsOfOtherServer) return { ...conflict, Advice: leftProblem.Advice };

		this.#isLeft = true;
		this.#changeMark("set");
		return leftProblem;
	}

	async #test(): Promise<void> {
		const { log, onChange } = this.#deps;
		const need = this.#need;

		const conflict = await this.#findConflict();
		const hasChanged = need !== this.#testedNeed || conflict?.Text !== this.#conflict?.Text;

		this.#conflict = conflict;
		this.#testedNeed = need;
		this.#isOpen = conflict === undefined && need !== "none" && need === this.#need;
		if (!hasChanged) return;

		if (this.problem !== undefined) log.error(`${this.problem.Text}; ${this.problem.Advice}`);
		onChange();
	}
}
