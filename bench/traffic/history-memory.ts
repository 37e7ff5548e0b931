/**
 * Measures the memory of the history for 5,000 busy routes with three instances each.
 *
 *   node --expose-gc --import tsx bench/traffic/history-memory.ts
 */

import { History } from "../../balancer/traffic/history.ts";
import { noCounts } from "../../protocol/traffic/index.ts";

const routes = Array.from({ length: 5_000 }, (_, at) => `https://site${at}.example.com/`);
const counts = { ...noCounts, Requests: 100, Responses: 100, ResponseMs: 2_000 };
const instances = new Map(["web-1@m1", "web-2@m2", "web-3@m3"].map((name) => [name, counts]));
const minuteMs = 60_000;

function usedBytes(): number {
	if (globalThis.gc === undefined) throw new Error("run this with --expose-gc");
	globalThis.gc();
	const { heapUsed, arrayBuffers } = process.memoryUsage();
	return heapUsed + arrayBuffers;
}

const history = new History();
const before = usedBytes();
for (let endMs = minuteMs; endMs <= 70 * minuteMs; endMs += minuteMs) {
	history.advance(endMs);
	for (const route of routes) history.add(route, { startMs: endMs - minuteMs, endMs }, counts, instances);
}

const megabytes = (usedBytes() - before) / 1e6;
const kept = routes.filter((route) => history.read(route, "summary") !== undefined);
console.log(`${megabytes.toFixed(1)} MB for the history of ${kept.length} routes`);
