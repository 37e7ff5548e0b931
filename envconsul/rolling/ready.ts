import { get } from "node:http";
import { connect } from "node:net";
import { Backoff } from "../../lib/async/backoff.ts";
import type { Clock } from "../../lib/env/index.ts";
import { DiscoError } from "../../lib/errors.ts";

/** The address at which a child reports that it is ready. */
export interface ReadyProbe {
	readonly kind: "http" | "tcp";
	readonly host: string;
	readonly port: number;
	/** The complete URL for `http` probes. */
	readonly url: string;
}

/** Delays between attempts. The first one is short, because most commands are ready immediately. */
const retryDelay = { firstMs: 25, maxMs: 400 };
/** Timeout of one attempt. */
const attemptTimeoutMs = 5_000;

const defaultPorts: ReadonlyMap<string, number> = new Map([
	["http:", 80],
	["https:", 443],
]);

/**
 * Parses `http://[HOST]:PORT/PATH`, `https://...` or `tcp://[HOST]:PORT`. The default host is 127.0.0.1. Error:
 * `CONFIG_READY_INVALID`.
 */
export function parseReadyProbe(text: string): ReadyProbe {
	const withHost = text.replace(/^(https?|tcp):\/\/:/, "$1://127.0.0.1:");
	const url = URL.canParse(withHost) ? new URL(withHost) : undefined;
	// TCP has no default port, so a missing one becomes 0 and is rejected.
	const port = Number(url?.port || (defaultPorts.get(url?.protocol ?? "") ?? 0));

	if (url === undefined || !/^(?:https?|tcp):$/.test(url.protocol) || url.hostname === "" || port === 0) {
		throw new DiscoError(
			"CONFIG_READY_INVALID",
			`invalid ready address "${text}"; expected an address such as http://:8080/health or tcp://:5432`,
		);
	}

	return {
		kind: url.protocol === "tcp:" ? "tcp" : "http",
		host: url.hostname.replace(/^\[|\]$/g, ""),
		port,
		url: withHost,
	};
}

/**
 * Retries the probe until it gets a 2xx response (or, for TCP, a connection), and then returns true. Returns false
 * after `timeoutMs`, or when `signal` is aborted.
 */
export async function waitUntilReady(
	probe: ReadyProbe,
	{ timeoutMs, clock, signal }: { readonly timeoutMs: number; readonly clock: Clock; readonly signal: AbortSignal },
): Promise<boolean> {
	const deadlineMs = clock.monotonicMs() + timeoutMs;
	const backoff = new Backoff(retryDelay);

	while (!signal.aborted) {
		const remainingMs = deadlineMs - clock.monotonicMs();
		if (remainingMs <= 0) return false;

		const runProbe = probe.kind === "tcp" ? probeTcp : probeHttp;
		if (await runProbe(probe, Math.min(remainingMs, attemptTimeoutMs))) return !signal.aborted;
		await backoff.wait(clock, signal);
	}
	return false;
}

function probeTcp(probe: ReadyProbe, timeoutMs: number): Promise<boolean> {
	return new Promise((resolve) => {
		const socket = connect({ host: probe.host, port: probe.port, timeout: timeoutMs });
		const finish = (ready: boolean) => {
			socket.destroy();
			resolve(ready);
		};
		socket.once("connect", () => finish(true)).once("timeout", () => finish(false));
		socket.on("error", () => finish(false));
	});
}

async function probeHttp(probe: ReadyProbe, timeoutMs: number): Promise<boolean> {
	// `node:https` is loaded lazily, because that takes about 15 ms. The certificate is not verified, because the probe
	// only tests whether the child responds.
	const request = probe.url.startsWith("https:")
		? (await import("node:https")).get(probe.url, { agent: false, rejectUnauthorized: false })
		: get(probe.url, { agent: false });

	return new Promise((resolve) => {
		const timer = setTimeout(() => request.destroy(new Error("timeout")), timeoutMs);
		const finish = (ready: boolean) => {
			clearTimeout(timer);
			request.destroy();
			resolve(ready);
		};
		request.once("response", ({ statusCode = 0 }) => finish(statusCode >= 200 && statusCode < 300));
		request.on("error", () => finish(false));
	});
}
