import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { Browser } from "./browser.ts";
import { Http2Browser } from "./http2-browser.ts";
import { isSecure, type Outcome, type Site } from "./site.ts";
import { holdStream, type Protocol } from "./streams.ts";

/** The kinds of visitors. All of them need only a response that names an instance, except for the last three. */
export const kinds = [
	// These share the crowd's rate. They send a GET or a POST, over a new or a keep-alive connection.
	"fresh",
	"kept",
	"freshPost",
	"post",
	// This one shares the rate too. It sends POSTs over HTTP/2, and visits only HTTPS sites.
	"http2",
	// Browsers leave their connections idle for 1, 5 and 25 seconds, and use them again at `revisit` and `stop`.
	"idle",
	// These hold one stream, and open another when it ends.
	"webSocket",
	"eventStream",
	// This one opens a WebSocket, exchanges three messages, and begins again.
	"briefWebSocket",
] as const;

/** `put` is like `post` with the method PUT, which nginx retries by other rules. It comes only if a test lists it. */
export type Kind = (typeof kinds)[number] | "put";

/** The kinds that hold no stream for longer than a second. */
export const withoutHeldStreams = kinds.filter((kind) => kind !== "webSocket" && kind !== "eventStream");

/** The kinds that send only requests. They can also visit applications other than application.mjs. */
export const withoutStreams = withoutHeldStreams.filter((kind) => kind !== "briefWebSocket");

/** The part of the crowd that a visitor needs. */
export interface VisitorContext {
	readonly site: Site;
	readonly patienceMs: number;
	/** Aborts when the crowd stops. */
	readonly signal: AbortSignal;
	/** Runs a visit, and records its outcome. */
	record(visit: () => Promise<Outcome>, order?: string): Promise<void>;
}

export interface Visitor {
	/** Starts a visitor that keeps its own pace, and resolves after its first visit. */
	arrive?(): Promise<void>;
	/** Sends one request of a visitor that shares the crowd's rate. */
	send?(): Promise<void>;
	/** Uses an idle connection. */
	revisit?(): Promise<void>;
	/** Ends the visitor's own activity, and closes its connections. */
	leave(): Promise<void> | void;
}

const idlePausesMs = [1_000, 5_000, 25_000];
const reconnectMs = 100;

export function createVisitors(kind: Kind, context: VisitorContext): readonly Visitor[] {
	const { site } = context;
	switch (kind) {
		case "fresh":
		case "kept":
			return [reader(new Browser(site, kind), context)];
		case "freshPost":
			return [buyer(new Browser(site, "fresh"), context)];
		case "post":
			return [buyer(new Browser(site, "kept"), context)];
		case "put":
			return [buyer(new Browser(site, "kept", "PUT"), context)];
		case "http2":
			return isSecure(site) ? [buyer(new Http2Browser(site), context)] : [];
		case "idle":
			return idlePausesMs.map((pauseMs) => idler(pauseMs, context));
		case "webSocket":
		case "eventStream":
			return [listener(kind, Number.POSITIVE_INFINITY, context)];
		case "briefWebSocket":
			return [listener("webSocket", 3, context)];
	}
}

function reader(browser: Browser, { record, patienceMs }: VisitorContext): Visitor {
	const send = () => record(() => browser.visit(patienceMs));
	return { send, leave: () => browser.close() };
}

function buyer(browser: Browser | Http2Browser, { record, patienceMs }: VisitorContext): Visitor {
	const send = () => {
		const order = randomUUID();
		return record(() => browser.visit(patienceMs, order), order);
	};
	return { send, leave: () => browser.close() };
}

function idler(pauseMs: number, { site, record, patienceMs, signal }: VisitorContext): Visitor {
	const browser = new Browser(site, "idle");
	let last = Promise.resolve();
	let timer: NodeJS.Timeout | undefined;
	signal.addEventListener("abort", () => clearTimeout(timer));

	// Visits wait for each other, because a second one at the same time would open another connection.
	const revisit = () => {
		last = last.then(async () => {
			clearTimeout(timer);
			await record(() => browser.visit(patienceMs));
			if (!signal.aborted) timer = setTimeout(() => void revisit(), pauseMs);
		});
		return last;
	};

	return { arrive: revisit, revisit, leave: () => revisit().then(() => browser.close()) };
}

function listener(protocol: Protocol, messagesMax: number, context: VisitorContext): Visitor {
	const { site, record, patienceMs, signal } = context;
	let listening = Promise.resolve();

	async function listen(onArrival: () => void): Promise<void> {
		while (!signal.aborted) {
			let messages = 0;
			const wantsMore = () => {
				onArrival();
				return ++messages < messagesMax && !signal.aborted;
			};

			await record(() => holdStream(site, protocol, patienceMs, wantsMore));
			onArrival();
			if (!signal.aborted) await sleep(reconnectMs);
		}
	}

	return {
		arrive: () =>
			new Promise((resolve) => {
				listening = listen(resolve);
			}),
		leave: () => listening,
	};
}
