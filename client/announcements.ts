import { hostname } from "node:os";
import { isDeepStrictEqual } from "node:util";
import type { Announcement } from "../lib/api/index.ts";
import { Backoff } from "../lib/async/backoff.ts";
import { untilNextTickMs } from "../lib/env/aligned-timers.ts";
import { nodeClock } from "../lib/node/clock.ts";
import { HttpStatusError, isHttpStatus } from "./errors.ts";
import type { Requester } from "./http/request.ts";
import type { AnnouncedTool } from "./options.ts";

// A tool is a long-running program, such as a balancer or a registrator. It regularly sends the agent an announcement:
// a description of its state, which appears in the web UI and in `disco status`. While the state is unchanged, it sends
// only a small renewal.

/** How often the tool checks whether its state has changed. */
const checkIntervalMs = 200;
/**
 * If a check is slow, the pause before the next one is this many times the check's duration. This keeps a large state
 * from using more than a small share of the tool's time.
 */
const pauseFactor = 50;
/**
 * After a change has been sent, the pause also grows with the size of the state, because the agent and the leader each
 * decode all of it. The first change is thus sent immediately, and the rest of a burst in batches.
 */
const bytesPerPauseMs = 40;
/** How often an unchanged state is renewed. */
const renewMs = 1_500;
/**
 * How often an idle tool renews its state. Renewals are aligned to multiples of this interval, so that they share a
 * wakeup with other periodic tasks.
 */
const idleIntervalMs = 2_000;
/** How often the full state is sent instead of a renewal, because the agent uses it to compare clocks. */
const fullStateMs = 60_000;
/** The agent considers the tool gone after this long without an announcement. */
const validMs = 5_000;
const timeoutMs = 5_000;
/**
 * The retry delay while the agent is unavailable. It is short, so that a restarted agent gets the state back quickly.
 */
const reconnectMs = 500;
/** The retry delay after the agent has rejected an announcement. */
const retryMs = 5_000;
/** After the token is denied, the retry delay doubles up to this limit, because the agent logs every denial. */
const deniedMsMax = 60_000;
/** Limits the size of an announcement, with a margin, because the agent rejects those larger than 256 KiB. */
const bytesMax = 250_000;

/**
 * Wraps a requester so that it adds the tool's name to each request and announces the tool's state. Announcements start
 * only after a response header has shown that the agent supports them, so Consul and older agents get no additional
 * requests.
 */
export function withAnnouncements(requester: Requester, tool: AnnouncedTool): Requester {
	const { name } = tool;
	const host = hostname();
	const identity = {
		Name: name,
		ID: String(process.pid),
		Host: host,
		StartedAt: new Date().toISOString(),
	};
	// Remove characters that are invalid in a header, and the separator.
	const clientHeader = `${name};${process.pid};${host.replaceAll(/[^!-~]|;/g, "")}`;

	let timer: NodeJS.Timeout | undefined;
	let unsubscribe: (() => void) | undefined;
	// The most recently encoded announcement. `rest` is the JSON of everything except the routes.
	let lastEncoded: { readonly rest: string; readonly routes: unknown; readonly body: string } | undefined;
	// The last full announcement that the agent accepted.
	let lastSent: { readonly body: string; readonly atMs: number; readonly isRenewable: boolean } | undefined;
	// When the last announcement or renewal was started.
	let lastSendAtMs = 0;
	const denialBackoff = new Backoff({ firstMs: 2 * reconnectMs, maxMs: deniedMsMax });
	let version: string | undefined;
	let isClosed = false;

	const withClientHeader = <Options extends Parameters<Requester["request"]>[0]>(options: Options): Options => ({
		...options,
		headers: { "x-disco-client": clientHeader, ...options.headers },
	});

	const startIfAdvertised = <Response extends { readonly headers: Readonly<Record<string, unknown>> }>(
		response: Response,
	): Response => {
		if (timer === undefined && response.headers["x-disco-announce"] !== undefined) scheduleAnnouncement(0);
		return response;
	};

	function scheduleAnnouncement(pauseMs: number): void {
		clearTimeout(timer);
		if (!isClosed) timer = setTimeout(() => void announce(), pauseMs).unref();
	}

	/** Encodes an announcement. There can be many routes, so the previous encoding is reused if nothing has changed. */
	function encode(announcement: Announcement): string {
		const { Routes: routes, ...others } = announcement;
		const rest = JSON.stringify(others);
		const cachedBody =
			lastEncoded?.rest === rest && isDeepStrictEqual(lastEncoded.routes, routes) ? lastEncoded.body : undefined;

		lastEncoded = { rest, routes: routes?.slice(), body: cachedBody ?? encodeWithinLimit(announcement) };
		return lastEncoded.body;
	}

	/** Sends a renewal if the state is unchanged, and otherwise the full announcement. */
	async function send(body: string, nowMs: number): Promise<void> {
		const request = { method: "PUT", path: "/v1/disco/announce", timeoutMs };
		lastSendAtMs = nowMs;

		if (lastSent?.body === body && lastSent.isRenewable && nowMs - lastSent.atMs < fullStateMs) {
			// A renewal is safe to retry, like a read. If the agent has lost the state, it rejects the renewal, and the full
			// announcement is sent below.
			const query = { renew: `${identity.ID}-${Date.parse(identity.StartedAt)}` };
			const { status } = await requester.request(withClientHeader({ ...request, query, body: "", isRead: true }));
			if (status === 200) return;
		}

		// Append the current time to the JSON object, so that the agent can compare this machine's clock with its own.
		const bodyWithClock = `${body.slice(0, -1)},"Clock":${Date.now()}}`;
		const { headers } = await requester.call(withClientHeader({ ...request, body: bodyWithClock }));
		lastSent = { body, atMs: nowMs, isRenewable: headers["x-disco-renewable"] !== undefined };
		denialBackoff.reset();
	}

	/** Checks the tool's state, sends it if necessary, and schedules the next check. */
	async function announce(): Promise<void> {
		unsubscribe?.();
		try {
			version ??= await tool.version();
			const startMs = performance.now();
			const state = forOlderAgents(tool.state());
			const body = encode({ ...identity, Version: version, ValidMs: validMs, ...state });
			const hasChanged = body !== lastSent?.body;
			const decodingPauseMs = hasChanged ? body.length / bytesPerPauseMs : 0;
			const checkingPauseMs = pauseFactor * (performance.now() - startMs);
			const pauseMs = Math.min(Math.max(checkIntervalMs, checkingPauseMs, decodingPauseMs), renewMs);

			// An idle tool checks its state less often, and relies on events to wake it. A problem can clear without an
			// event, so a tool with problems never counts as idle.
			const isIdle = () => tool.activity?.isIdle === true && state.Ready && !state.Problems?.length;
			let hadEvent = false;
			unsubscribe = tool.activity?.onNextEvent(() => {
				hadEvent = true;
			});

			const isRenewalDue = startMs - lastSendAtMs >= renewMs;
			if (hasChanged || isRenewalDue || isIdle()) await send(body, startMs);
			unsubscribe?.();

			if (hadEvent || !isIdle()) return scheduleAnnouncement(pauseMs);
			scheduleAnnouncement(untilNextTickMs(idleIntervalMs, nodeClock));
			unsubscribe = tool.activity?.onNextEvent(() => scheduleAnnouncement(checkIntervalMs));
		} catch (error) {
			// Do not report the error: the tool works without its announcements, and `disco status` shows that they are
			// missing.
			lastSent = undefined;
			// A 404 means that the agent may have been replaced with Consul. Stop until a response advertises announcements
			// again.
			if (isHttpStatus(error, 404)) timer = undefined;
			else if (isHttpStatus(error, 403)) {
				// Keep retrying, because an agent that is starting up may deny a token that it accepts a moment later.
				scheduleAnnouncement(denialBackoff.nextMs());
			} else scheduleAnnouncement(error instanceof HttpStatusError ? retryMs : reconnectMs);
		}
	}

	return {
		...requester,
		request: async (options) => startIfAdvertised(await requester.request(withClientHeader(options))),
		stream: async (options) => startIfAdvertised(await requester.stream(withClientHeader(options))),
		call: async (options) => startIfAdvertised(await requester.call(withClientHeader(options))),
		close() {
			isClosed = true;
			clearTimeout(timer);
			unsubscribe?.();
			requester.close();
		},
	};
}

/**
 * Copies the first problem into `Ready` and `Summary`. Agents up to 0.3.0 drop `Problems` but pass on those two fields,
 * so the problem stays visible.
 */
function forOlderAgents(state: ReturnType<AnnouncedTool["state"]>): typeof state {
	// Ignore crashing containers, because they do not stop the registrator from working.
	const problem = state.Problems?.find(({ Code }) => Code !== "crash-loop" && Code !== "container-crashed");
	return problem === undefined || !state.Ready ? state : { ...state, Ready: false, Summary: problem.Text };
}

/**
 * Encodes an announcement as JSON within the size limit. If it is too large, parts are dropped in this order: the diffs
 * of files; the data that the files use, and the times of changes; the instances of healthy routes; and finally the
 * last routes in the list.
 */
function encodeWithinLimit(original: Announcement): string {
	const reductions: readonly ((announcement: Announcement) => Announcement)[] = [
		(same) => same,
		(current) => ({ ...current, Files: current.Files.map((file) => ({ ...file, Diff: "" })) }),
		({ Changes: _, ...current }) => ({ ...current, Files: current.Files.map((file) => ({ ...file, Uses: [] })) }),
		({ Routes, ...current }) => ({
			...current,
			...(Routes && { Routes: Routes.map((route) => (route.State === "ok" ? { ...route, Instances: [] } : route)) }),
		}),
	];

	let announcement = original;
	for (const reduce of reductions) {
		announcement = reduce(announcement);
		// Avoid encoding thousands of routes only to find that they do not fit.
		if (countFitting(announcement.Routes ?? [], bytesMax) < (original.Routes?.length ?? 0)) continue;

		const text = JSON.stringify(announcement);
		// After the last reduction, only routes can be dropped. Without routes, the text is sent even if it is too large.
		const cannotShrink = reduce === reductions.at(-1) && original.Routes === undefined;
		if (Buffer.byteLength(text) <= bytesMax || cannotShrink) return text;
	}

	const { Routes: routes = [], ...rest } = announcement;
	const count = countFitting(routes, bytesMax - Buffer.byteLength(JSON.stringify(rest)));
	return JSON.stringify({ ...rest, Routes: routes.slice(0, count), RoutesLeftOut: routes.length - count });
}

/** Returns how many items, counted from the start, fit into a JSON array of `roomBytes`. */
function countFitting(items: readonly object[], roomBytes: number): number {
	let bytes = 0;
	for (const [at, item] of items.entries()) {
		bytes += Buffer.byteLength(JSON.stringify(item)) + 1;
		if (bytes > roomBytes) return at;
	}
	return items.length;
}
