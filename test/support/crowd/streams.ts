import { randomBytes } from "node:crypto";
import type { ClientRequest, IncomingMessage } from "node:http";
import type { Duplex, Readable } from "node:stream";
import { beginRequest, judge, type Outcome, reasonOf, type Site } from "./site.ts";

export type Protocol = "webSocket" | "eventStream";

/** The reason for a stream that ended without its instance's goodbye. */
export const cut = "cut";

const pingIntervalMs = 200;
/** A text frame with the payload `tick`. Its mask is zero. */
const pingFrame = Buffer.from("\x81\x84\0\0\0\0tick", "latin1");

/**
 * Holds a stream of application.mjs, and calls `wantsMore` after each message. The stream succeeds if the visitor
 * leaves after a message, or if the instance says goodbye because it stops.
 */
export async function holdStream(
	site: Site,
	protocol: Protocol,
	patienceMs: number,
	wantsMore: () => boolean,
): Promise<Outcome> {
	const patience = new AbortController();
	const deadline = setTimeout(() => patience.abort(), patienceMs);
	const request = requestStream(site, protocol, patience.signal);
	let opened: Outcome | undefined;
	let pinger: NodeJS.Timeout | undefined;

	try {
		const { response, socket } = await responseTo(request);
		const stream = socket ?? response;
		patience.signal.addEventListener("abort", () => stream.destroy());

		opened = judge(site, response.statusCode ?? 0, response.headers, "", protocol === "webSocket" ? 101 : 200);
		if (opened.failure !== undefined) return opened;

		socket?.write(pingFrame);
		for await (const message of readMessages(stream)) {
			deadline.refresh();
			if (message === "goodbye" || !wantsMore()) return opened;
			pinger = setTimeout(() => socket?.write(pingFrame), pingIntervalMs);
		}
		throw new Error(cut);
	} catch (error) {
		if (patience.signal.aborted) return { ...opened, failure: "gave up" };
		return { ...opened, failure: opened === undefined ? reasonOf(error) : cut };
	} finally {
		clearTimeout(deadline);
		clearTimeout(pinger);
		patience.abort();
	}
}

function requestStream(site: Site, protocol: Protocol, signal: AbortSignal): ClientRequest {
	const key = randomBytes(16).toString("base64");
	const upgrade = {
		connection: "upgrade",
		upgrade: "websocket",
		"sec-websocket-version": "13",
		"sec-websocket-key": key,
	};
	const options =
		protocol === "webSocket"
			? { path: "/socket", headers: upgrade }
			: { path: "/events", headers: { accept: "text/event-stream" } };
	return beginRequest(site, { ...options, agent: false, signal }).end();
}

/** Waits for the response. It comes with the socket if the server has switched protocols. */
function responseTo(request: ClientRequest): Promise<{ response: IncomingMessage; socket?: Duplex }> {
	return new Promise((resolve, reject) => {
		request.on("error", reject).on("response", (response) => resolve({ response }));
		request.on("upgrade", (response, socket, head) => {
			socket.unshift(head);
			resolve({ response, socket });
		});
	});
}

/** Yields the application's two messages. Both protocols carry them as plain text, so their framing is skipped. */
async function* readMessages(stream: Readable): AsyncGenerator<string> {
	let unread = "";
	for await (const chunk of stream) {
		const parts = (unread + (chunk as Buffer).toString("latin1")).split(/(tick|goodbye)/);
		unread = parts.pop() ?? "";
		yield* parts.filter((_, at) => at % 2 === 1);
	}
}
