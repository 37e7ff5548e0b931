import type { RouteReport } from "../../lib/api/index.ts";
import { type Clock, pause } from "../../lib/env/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { countersCommand, parseCounters } from "../haproxy/index.ts";
import type { RouteDriver } from "./driver.ts";
import { Reachability } from "./reachability.ts";
import { routeReports } from "./report.ts";
import type { Snapshot } from "./snapshot.ts";
import { Traffic } from "./traffic.ts";

const intervalMs = 3_000;

interface Options {
	readonly snapshot: () => Snapshot | undefined;
	readonly driver: RouteDriver | undefined;
	readonly clock: Clock;
	readonly log: Logger;
}

/** Reads HAProxy's counters, tries the instances, and reports the state of the routes. It logs problems that last. */
export class RouteObserver {
	readonly #options: Options;
	readonly #traffic = new Traffic();
	readonly #reachability = new Reachability();
	#cache: { readonly snapshot: Snapshot; readonly reports: readonly RouteReport[] } | undefined;
	/** In how many rounds in a row each problem was seen. */
	#rounds = new Map<string, number>();

	constructor(options: Options) {
		this.#options = options;
	}

	async run(signal: AbortSignal): Promise<void> {
		for (;;) {
			await pause(intervalMs, this.#options.clock, signal);
			if (signal.aborted) return;
			const snapshot = this.#options.snapshot();
			if (snapshot === undefined) continue;
			const failing = await this.#count(snapshot);
			const servers = [...snapshot.backends.values()].flatMap(({ backend }) => backend.servers);
			await this.#reachability.probe(servers, failing);
			this.#cache = undefined;
			this.#logProblems();
		}
	}

	reports(): readonly RouteReport[] {
		const snapshot = this.#options.snapshot();
		if (snapshot === undefined) return [];
		if (this.#cache?.snapshot === snapshot) return this.#cache.reports;
		const reports = routeReports(snapshot, {
			traffic: this.#traffic,
			reachability: this.#reachability,
			driver: this.#options.driver,
		});
		this.#cache = { snapshot, reports };
		return reports;
	}

	async #count(snapshot: Snapshot): Promise<ReadonlySet<string>> {
		const { driver, clock, log } = this.#options;
		const pid = driver?.status().process?.pid;
		if (driver === undefined || pid === undefined) return new Set();
		try {
			return this.#traffic.take(parseCounters(await driver.ask(countersCommand)), pid, snapshot, clock.monotonicMs());
		} catch (error) {
			if (!(error instanceof DiscoError)) throw error;
			// The driver warns if HAProxy does not answer.
			log.debug(`routes: ${error.message}`);
			return new Set();
		}
	}

	#logProblems(): void {
		const lines = this.reports().flatMap(({ Address, Service, Problems }) =>
			Problems.map((problem) => `route ${Address || "without an address"} of ${Service}: ${problem}`),
		);
		this.#rounds = new Map(lines.map((line) => [line, (this.#rounds.get(line) ?? 0) + 1]));
		for (const [line, rounds] of this.#rounds) if (rounds === 2) this.#options.log.warn(line);
	}
}
