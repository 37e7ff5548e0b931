import { once } from "node:events";
import { request } from "node:http";
import type { Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { type Behaviour, faults, type Replica, respondsAfter, startReplica } from "../../test/routes/faulty-replica.ts";
import { Browser } from "../../test/support/crowd/browser.ts";
import { type CrowdOptions, startCrowd } from "../../test/support/crowd/index.ts";

export const host = "127.32.0.1";
const durationMs = 40_000;
const badMs = 400;
const patienceMs = 10_000;

interface Scenario {
	readonly title: string;
	/** Replaces the behaviour of the first replica, or of all replicas. */
	readonly fault?: Behaviour;
	readonly affectsAll?: true;
	/** A fifth of the requests go to this path and are not counted. */
	readonly sidePath?: string;
	readonly weights?: readonly number[];
	readonly perSecond?: number;
	readonly webSockets?: number;
}

const healthy: Behaviour = (given, response) => respondsAfter(given.url === "/poll" ? 5_000 : 20)(given, response);
const flaky: Behaviour = (given, response) => (Math.random() < 0.3 ? faults["returns 500"] : healthy)(given, response);

export const scenarios: readonly Scenario[] = [
	{ title: "returns 500", fault: faults["returns 500"] },
	{ title: "fails 30 % of its requests", fault: flaky },
	{ title: "resets connections", fault: faults["resets connections"] },
	{ title: "needs a second", fault: respondsAfter(1_000) },
	{ title: "hangs", fault: faults.hangs },
	{ title: "none; a page is broken on all", sidePath: "/broken" },
	{ title: "none; long polls", sidePath: "/poll" },
	{ title: "none; 1,000 open WebSockets", webSockets: 1_000 },
	{ title: "none; weights of 9:1", weights: [9, 1] },
	{
		title: "one of two returns 500, at 2 requests a second",
		fault: faults["returns 500"],
		weights: [1, 1],
		perSecond: 2,
	},
	{ title: "all return 500, at 2 requests a second", fault: faults["returns 500"], affectsAll: true, perSecond: 2 },
	{ title: "all hang, at 2 requests a second", fault: faults.hangs, affectsAll: true, perSecond: 2 },
	{ title: "none; no visitors", perSecond: 0 },
];

/** A scenario with its own host name and replicas. */
export interface Site extends Scenario {
	readonly name: string;
	readonly replicas: readonly (Replica & { readonly weight: number })[];
}

export async function startSite(scenario: Scenario, number: number): Promise<Site> {
	const { weights = [1, 1, 1] } = scenario;
	const start = async (weight: number, at: number) =>
		Object.assign(await startReplica(host, String(at), healthy), { weight });
	return { ...scenario, name: `site${number}`, replicas: await Promise.all(weights.map(start)) };
}

const pageOf = ({ name }: Site, port: number, path = "/") => ({
	url: `http://${name}.test${path}`,
	address: `${host}:${port}`,
});

/** Sends one POST, and returns whether it succeeded. */
export async function visit(site: Site, port: number): Promise<boolean> {
	const { failure } = await new Browser(pageOf(site, port), "fresh").visit(patienceMs, "order");
	return failure === undefined;
}

export async function openWebSockets({ name, webSockets = 0 }: Site, port: number): Promise<readonly Socket[]> {
	const key = Buffer.alloc(16).toString("base64");
	const headers = { host: `${name}.test`, connection: "upgrade", upgrade: "websocket", "sec-websocket-key": key };

	const sockets: Socket[] = [];
	while (sockets.length < webSockets) sockets.push((await once(request({ host, port, headers }).end(), "upgrade"))[1]);
	return sockets;
}

export interface Visit {
	readonly atMs: number;
	readonly isGood: boolean;
}

/** Sends requests at random times, without waiting for earlier ones to complete. */
export async function sendLoad(site: Site, port: number, lengthMs = durationMs): Promise<readonly Visit[]> {
	const { perSecond = 60, sidePath } = site;
	const visits: Visit[] = [];
	const onVisit: CrowdOptions["onVisit"] = ({ atMs, failure, durationMs }) =>
		visits.push({ atMs, isGood: failure === undefined && durationMs <= badMs });

	// Some balancers retry a GET, which would hide failures.
	const common = { kinds: ["post"], isIrregular: true, patienceMs } as const;
	const sidePerSecond = sidePath === undefined ? 0 : perSecond / 5;
	const shares = [
		{ sites: [pageOf(site, port)], perSecond: perSecond - sidePerSecond, onVisit },
		{ sites: [pageOf(site, port, sidePath)], perSecond: sidePerSecond },
	].filter((share) => share.perSecond > 0);

	const crowds = shares.map((share) => startCrowd({ ...common, ...share }));
	await sleep(lengthMs);
	await Promise.all(crowds.map(async (crowd) => (await crowd).stop()));
	return visits;
}
