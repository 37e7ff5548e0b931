/**
 * Measures how many requests suffer from one bad replica. Needs `npm run tools -- bench`. The scenarios run side
 * by side as sites of one balancer, and the balancers one after the other, for about a minute each.
 *
 *   npm run bench -- traffic [-- disco traefik traefik-tuned caddy caddy-tuned]
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { Client } from "../../client/index.ts";
import { newDir } from "../../test/routes/support.ts";
import { eventually } from "../../test/support/programs.ts";
import { figure } from "../report/cells.ts";
import { report } from "../report/table.ts";
import { contenders, port, type Running } from "./contenders.ts";
import { openWebSockets, type Site, scenarios, sendLoad, startSite, type Visit, visit } from "./scenarios.ts";

const warmUpMs = 5_000;
const statusWaitMs = 40_000;

/** A balancer's result in one scenario. `details` is empty for the peers. */
interface Result {
	readonly badShare: string;
	readonly details: string;
}

const names = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(contenders);
const results = new Map<string, readonly Result[]>();
for (const name of names) {
	const start = contenders[name];
	if (start === undefined) throw new Error(`unknown balancer ${name}; give ${Object.keys(contenders).join(", ")}`);

	const directory = newDir();
	const sites = await Promise.all(scenarios.map(startSite));
	const running = await start(sites, directory.path);
	try {
		results.set(name, await measureAll(sites, running));
	} finally {
		for (const replica of sites.flatMap(({ replicas }) => replicas)) await replica.close();
		for (const program of running.programs) await program.stop();
		directory.remove();
	}
}

report({
	name: "One bad replica",
	head: ["fault", ...names, "what disco did"],
	rows: scenarios.map(({ title }, at) => [
		title,
		...names.map((name) => results.get(name)?.[at]?.badShare ?? ""),
		results.get("disco")?.[at]?.details ?? "",
	]),
});

async function measureAll(sites: readonly Site[], { client }: Running): Promise<readonly Result[]> {
	for (const site of sites) await eventually(site.title, () => visit(site, port));
	const sockets = await Promise.all(sites.map((site) => openWebSockets(site, port)));

	const measured = await Promise.all(sites.map((site) => measure(site, client)));
	for (const socket of sockets.flat()) socket.destroy();
	return measured;
}

async function measure(site: Site, client: Client | undefined): Promise<Result> {
	const { fault, affectsAll, replicas } = site;
	// The random delay keeps the fault from starting in sync with a balancer's timers.
	await sendLoad(site, port, warmUpMs + 3_000 * Math.random());

	for (const replica of affectsAll ? replicas : replicas.slice(0, 1)) replica.behaviour = fault ?? replica.behaviour;
	const [visits, status] = await Promise.all([
		sendLoad(site, port),
		affectsAll && client && timeUntilDown(site, client),
	]);

	const bad = visits.filter(({ isGood }) => !isGood);
	const details = [
		client && visits.length > 0 && (await describeEjections(site, client, bad)),
		client && `probes: ${replicas.flatMap(({ probes }) => probes).length}`,
		status,
	];
	return {
		badShare: visits.length === 0 ? "" : figure("%", [Number(((100 * bad.length) / visits.length).toFixed(2))]),
		details: details.filter(Boolean).join("; "),
	};
}

async function describeEjections({ name }: Site, client: Client, bad: readonly Visit[]): Promise<string> {
	const { Balancers } = await client.consumers.traffic({ Services: [name], View: "history" });
	const ejections = Balancers[0]?.Routes[0]?.History?.Marks.filter(({ Kind }) => Kind === "ejection");
	if (ejections === undefined) throw new Error(`the balancer has no history of ${name}`);

	const [first] = ejections;
	if (first === undefined) return "no ejection";
	const before = bad.filter(({ atMs }) => atMs <= first.TimeMs).length;
	return `bad requests before the ejection: ${before}, after it: ${bad.length - before}`;
}

async function timeUntilDown({ name }: Site, client: Client): Promise<string> {
	for (const startMs = Date.now(); Date.now() - startMs < statusWaitMs; await sleep(1_000)) {
		const routes = (await client.consumers.tools()).flatMap(({ Routes = [] }) => Routes);
		if (routes.some(({ Service, State }) => Service === name && State === "down"))
			return `down in the status after ${Math.round((Date.now() - startMs) / 1_000)} s`;
	}
	return "never down in the status";
}
