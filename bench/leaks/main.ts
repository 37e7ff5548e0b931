/**
 * Counts the requests that reach the wrong container while one of two replicas loses its address. disco-edge, the
 * shipped HAProxy and nginx templates, and Traefik get the same requests, in the network of a private Docker engine.
 *
 *   npm run bench -- leaks                all events
 *   npm run bench -- leaks crash stop     only these
 *
 * BENCH_ROUNDS is the number of rounds for each event (3). With DISCO_LEASES=false, disco uses the real addresses.
 */
import { request } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { eventually, succeed } from "../../test/support/programs.ts";
import { insidePrivateEngine, isInsideEngine, provideEdgeImage } from "../private-engine.ts";
import { report } from "../report/table.ts";
import { events, type LeakEvent } from "./events.ts";
import { type MeasuredProxy, proxies, startMachine } from "./machine.ts";

const rounds = Number(process.env["BENCH_ROUNDS"] ?? 3);
const requestPauseMs = 40;
/** Traefik takes a change at once only if it has had none for two seconds. */
const quietMs = 2_200;
const afterEventMs = 2_000;

const words = process.argv.slice(2);
if (!isInsideEngine()) {
	insidePrivateEngine(["bench/leaks/main.ts", ...words]);
	process.exit(0);
}

await provideEdgeImage();
const machine = await startMachine();
const shell = (line: string) => succeed("bash", ["-c", line], { cwd: machine.dir, timeoutMs: 60_000 });
try {
	const rows: (readonly string[])[] = [];
	for (const event of events.filter(({ name }) => words.length === 0 || words.includes(name)))
		rows.push([event.label, ...(await count(event))]);
	report({ name: "Leaks", head: ["leaked / failed / sent", ...proxies.map(({ name }) => name)], rows });
} finally {
	await machine.stop();
}

/** Returns a cell for each proxy. */
async function count({ step, undo = ":" }: LeakEvent): Promise<readonly string[]> {
	const responses = proxies.map((): Promise<string>[] => []);

	for (let round = 0; round < rounds; round++) {
		await Promise.all(proxies.map(untilBothServe));
		await sleep(quietMs);

		const timer = setInterval(() => {
			for (const [at, proxy] of proxies.entries()) responses[at]?.push(order(proxy));
		}, requestPauseMs);
		await shell(`sleep 0.3; ${step}`)
			.then(() => sleep(afterEventMs))
			.finally(() => clearInterval(timer));

		await Promise.all(responses.flat());
		await shell(`(${undo}); docker stop other shop-2 && docker start shop-2`);
	}

	const bodies = await Promise.all(responses.map((all) => Promise.all(all)));
	return bodies.map((all) => {
		const leaked = all.filter((body) => body === "other").length;
		const served = all.filter((body) => body.startsWith("shop")).length;
		return `${leaked} / ${all.length - leaked - served} / ${all.length}`;
	});
}

async function untilBothServe(proxy: MeasuredProxy): Promise<void> {
	await eventually(
		`${proxy.name} serves both replicas`,
		async () => {
			const bodies = new Set(await Promise.all(Array.from({ length: 8 }, () => order(proxy))));
			return [...bodies].sort().join() === "shop-1,shop-2";
		},
		60_000,
	);
}

/** Sends a POST on a new connection. Resolves with the response's body, or with the error. */
function order({ port, host }: MeasuredProxy): Promise<string> {
	const options = { host: "127.0.0.1", port, method: "POST", agent: false, headers: { host } };

	return new Promise<string>((resolve, reject) => {
		request({ ...options, signal: AbortSignal.timeout(8_000) }, (response) => {
			response.toArray().then((chunks) => resolve(chunks.join("")), reject);
		})
			.on("error", reject)
			.end("order");
	}).catch(String);
}
