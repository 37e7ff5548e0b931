// A crowd of impolite visitors, for all tests and benchmarks that count failed requests. visitors.ts lists their kinds,
// ../application.mjs is the application for them, and program.ts runs them in another network.
import { setMaxListeners } from "node:events";
import { readFileSync } from "node:fs";
import type { Outcome, Site } from "./site.ts";
import { type CrowdReport, Tally, type Visit } from "./tally.ts";
import { kinds as allKinds, createVisitors, type Kind, type Visitor } from "./visitors.ts";

export type { Site } from "./site.ts";
export type { CrowdReport, Visit } from "./tally.ts";
export { type Kind, withoutHeldStreams, withoutStreams } from "./visitors.ts";

export interface CrowdOptions {
	/** Each kind of visitor goes to each of these sites. */
	readonly sites: readonly Site[];
	/** The default is all kinds. A kind that is listed twice gets twice the share of the rate. */
	readonly kinds?: readonly Kind[];
	/** The requests per second for all sites together, however slowly they respond (default: 50). */
	readonly perSecond?: number;
	/** Whether the requests come at random times, instead of at even intervals. */
	readonly isIrregular?: boolean;
	/** The most open requests. More are not sent, so that a high rate cannot overload a busy machine (default: none). */
	readonly openMax?: number;
	/** The time after which a visitor gives up waiting for a response or a message (default: 20 s). */
	readonly patienceMs?: number;
	/**
	 * The file in which the instances list their POSTs, or a function that collects those lines at the stop. Without it,
	 * the crowd cannot notice doubled POSTs.
	 */
	readonly deliveries?: string | (() => Promise<string>);
	/** The time after which a crowd stops by itself, which counts as a failure (default: 30 minutes). */
	readonly limitMs?: number;
	readonly onVisit?: (visit: Visit) => void;
}

export interface Crowd {
	/** Returns the results so far. */
	report(): CrowdReport;
	/** Uses each idle connection now. Call it after a change that must not hurt those connections. */
	revisit(): Promise<void>;
	/**
	 * Waits for the open requests, and uses each idle connection and stream once more. `killed` names the instances that
	 * the test has killed, whose streams may have been cut.
	 */
	stop(killed?: readonly string[]): Promise<CrowdReport>;
}

/**
 * Starts a crowd, and resolves when each visitor has made its first visit. The idle connections and streams are then
 * open, and a report without failures proves that each kind has succeeded.
 */
export async function startCrowd(options: CrowdOptions): Promise<Crowd> {
	const { deliveries, limitMs = 1_800_000 } = options;
	const tally = new Tally();
	const stopping = new AbortController();
	setMaxListeners(0, stopping.signal);

	const visitors = gatherVisitors(options, tally, stopping.signal);
	if (visitors.length === 0) throw new Error("the crowd is empty; give it a site, and a kind that can visit it");
	const requests = sendSteadily(visitors, options, tally);
	await Promise.all([requests.first, ...visitors.map(async (visitor) => visitor.arrive?.())]);

	async function disperse(): Promise<void> {
		clearTimeout(limit);
		stopping.abort();
		await requests.stop();
		await Promise.all(visitors.map(async (visitor) => visitor.leave()));
		if (deliveries === undefined) return;

		const lines = typeof deliveries === "string" ? readFileSync(deliveries, "utf8") : await deliveries();
		tally.checkDeliveries(lines.split("\n"));
	}

	let dispersed: Promise<void> | undefined;
	const limit = setTimeout(() => {
		tally.addProblem("crowd: reached its time limit");
		dispersed = disperse();
	}, limitMs);

	return {
		report: () => tally.report(),
		async revisit() {
			await Promise.all(visitors.map(async (visitor) => visitor.revisit?.()));
		},
		async stop(killed = []) {
			dispersed ??= disperse();
			await dispersed;
			tally.excuse(killed);
			return tally.report();
		},
	};
}

function gatherVisitors(options: CrowdOptions, tally: Tally, signal: AbortSignal): readonly Visitor[] {
	const { sites, kinds = allKinds, patienceMs = 20_000, onVisit } = options;

	const create = (kind: Kind, site: Site) => {
		const record = async (run: () => Promise<Outcome>, order?: string) => {
			const [atMs, beganMs] = [Date.now(), performance.now()];
			const outcome = await run();

			const visit = { ...outcome, kind, site, order, atMs, durationMs: performance.now() - beganMs };
			tally.add(visit);
			onVisit?.(visit);
		};
		return createVisitors(kind, { site, patienceMs, signal, record });
	};
	return kinds.flatMap((kind) => sites.flatMap((site) => create(kind, site)));
}

/** Lets each visitor send a first request immediately, and more in turn. `stop` waits for the open requests. */
function sendSteadily(visitors: readonly Visitor[], options: CrowdOptions, tally: Tally) {
	const { perSecond = 50, isIrregular = false, openMax = Number.POSITIVE_INFINITY } = options;
	const senders = visitors.filter((visitor) => visitor.send !== undefined);
	const nextGapMs = () => (1_000 / perSecond) * (isIrregular ? -Math.log(1 - Math.random()) : 1);
	const open = new Set<Promise<void>>();
	let turn = 0;

	const sendOne = () => {
		const request = senders[turn++ % senders.length]?.send?.();
		if (request === undefined) return;
		open.add(request);
		void request.then(() => open.delete(request));
	};

	while (turn < senders.length) sendOne();
	const first = Promise.all(open);

	let dueMs = performance.now() + nextGapMs();
	const timer = setInterval(() => {
		for (const nowMs = performance.now(); dueMs <= nowMs; dueMs += nextGapMs()) {
			if (open.size < openMax) sendOne();
			else tally.heldBack++;
		}
	}, 5);

	const stop = () => {
		clearInterval(timer);
		return Promise.all(open);
	};
	return { first, stop };
}
