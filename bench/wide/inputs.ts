import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { mapConcurrently } from "../../lib/async/map-concurrently.ts";
import { exchange } from "../agents.ts";
import { managementToken } from "./cpu.ts";
import type { DataSet, Site } from "./row.ts";

/** Returns one value for each unit of the site's size. `word` is random, and differs for each. */
export function generate<Value>(site: Site, make: (word: string, at: number) => Value): Value[] {
	const random = site.newRandom();
	const letters = () => Array.from(random.bytes(6), (byte) => String.fromCharCode(97 + (byte % 26))).join("");
	return Array.from({ length: site.size }, (_, at) => make(`${letters()}${at}`, at));
}

/** Writes a file into the site's directory, as JSON unless it is text, and returns its name. */
export function writeInput(site: Site, name: string, content: unknown): string {
	writeFileSync(join(site.dir, name), typeof content === "string" ? content : JSON.stringify(content));
	return name;
}

/** Sends a request to the site's agent, and fails unless it succeeds. */
export async function send({ agent }: Site, method: string, path: string, body?: unknown) {
	const url = `/v1/${path}${path.includes("?") ? "&" : "?"}token=${managementToken}`;
	const text = body === undefined || typeof body === "string" ? body : JSON.stringify(body);
	const response = await exchange(agent.host, method, url, text, { timeoutMs: 60_000 });
	if (response.status !== 200) throw new Error(`${method} ${path}: ${response.status} ${response.text.slice(0, 300)}`);
	return response;
}

export async function sendAll(site: Site, path: string, bodies: readonly unknown[]): Promise<void> {
	await mapConcurrently(bodies, (body) => send(site, "PUT", path, body));
}

/** Consul accepts this many operations in a transaction. */
const operationsMax = 64;

async function transact(site: Site, operations: readonly object[]): Promise<void> {
	for (let at = 0; at < operations.length; at += operationsMax)
		await send(site, "PUT", "txn", operations.slice(at, at + operationsMax));
}

/** Returns keys in the format of `kv export`, spread over nine directories. */
export function exportedKeys(site: Site, prefix: string) {
	return generate(site, (word, at) => ({ key: `${prefix}/group${at % 9}/${word}`, value: btoa(`value of ${word}`) }));
}

export function putKeys(site: Site, prefix: string): Promise<void> {
	const operations = exportedKeys(site, prefix).map(({ key, value }) => ({
		KV: { Verb: "set", Key: key, Value: value },
	}));
	return transact(site, operations);
}

/** Registers nodes, each with an instance of `api` and a service of its own. */
function putNodes(site: Site): Promise<void> {
	const operations = generate(site, (Node, at) => {
		const instance = { Port: 2_000 + (at % 50), Tags: ["http", `v${at % 7}`], Meta: { zone: `z${at % 5}` } };
		return [
			{ Node: { Verb: "set", Node: { Node, Address: `127.1.${at >> 8}.${at & 255}` } } },
			...["api", Node].map((Service) => ({
				Service: { Verb: "set", Node, Service: { ID: Service, Service, ...instance } },
			})),
		];
	});
	return transact(site, operations.flat());
}

export const noData: DataSet = { size: 1_000 };
export const keys: DataSet = { size: 1_000, fill: (site) => putKeys(site, "app") };
export const catalog: DataSet = { size: 200, fill: putNodes };
