import { get } from "node:http";
import type { Client } from "../../../client/index.ts";
import { pause } from "../../../lib/env/index.ts";
import { nodeClock } from "../../../lib/node/index.ts";
import type { DevOptions } from "./options.ts";

/**
 * How long to wait for HAProxy at startup. The wait is limited because, with a custom `-template`, HAProxy may never
 * serve the sample service.
 */
const waitMsMax = 10_000;
const pauseMs = 50;

/**
 * Waits until HAProxy serves the sample service, so that its URL works by the time it is printed. Returns false on a
 * timeout, or if `stopped` is aborted.
 */
export function waitForProxy({ address, proxyPort }: DevOptions, stopped: AbortSignal): Promise<boolean> {
	return waitUntil(() => respondsWithOk(address, proxyPort), stopped);
}

/**
 * Waits until the balancer has reported a working route, so that `disco routes` and the web UI show it. Returns false
 * on a timeout, or if `stopped` is aborted.
 */
export function waitForRoute(client: Client, stopped: AbortSignal): Promise<boolean> {
	return waitUntil(async () => {
		const { Routes: routes = [], Problems: problems } = await client.status.verdict({ routes: true });
		return routes.some(({ State }) => State === "ok") && !problems.some(({ Code }) => Code === "balancer-down");
	}, stopped);
}

/** Repeats `isDone` until it returns true. Returns false on a timeout, or if `stopped` is aborted. */
export async function waitUntil(isDone: () => Promise<boolean>, stopped: AbortSignal): Promise<boolean> {
	const deadlineMs = nodeClock.monotonicMs() + waitMsMax;
	while (!stopped.aborted && nodeClock.monotonicMs() < deadlineMs) {
		if (await isDone()) return true;
		await pause(pauseMs, nodeClock, stopped);
	}
	return false;
}

function respondsWithOk(host: string, port: number): Promise<boolean> {
	return new Promise((resolve) => {
		get({ host, port, agent: false, signal: AbortSignal.timeout(1_000) }, (response) => {
			response.resume();
			resolve(response.statusCode === 200);
		}).on("error", () => resolve(false));
	});
}
