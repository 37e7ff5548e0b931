import type { Logger } from "../../../lib/log/index.ts";
import { AskedQuestions } from "../front/asked-questions.ts";
import { Streams } from "../front/streams.ts";
import type { ServerVersions } from "../front/versions.ts";
import type { FrontOptions } from "../handler/options.ts";
import type { createQuickTake } from "./listener.ts";

interface OwnStreamsParts {
	readonly front: FrontOptions;
	readonly versions: ServerVersions;
	readonly take: ReturnType<typeof createQuickTake>;
	readonly logger: Logger;
}

/** Returns the event streams of the main thread's quick connections. They share their events as those of front threads do. */
export function createOwnStreams({ front, versions, take, logger }: OwnStreamsParts): Streams {
	const { writer } = versions.open();
	let lastNumber = 0;
	const questions = new AskedQuestions({
		...{ versions: writer, take, logger },
		// Only repeated answers need their route.
		routeOf: () => "",
		send: (message) => queueMicrotask(() => streams.receive(message)),
	});
	const streams: Streams = new Streams({
		versions: {
			rulesNow: () => writer.rulesNow(),
			// The request log would report the end of a stream that joins another one.
			isConfirmed: () => front.mayAnswer() && logger.isRead?.("debug") !== true,
		},
		ask({ method, url, search }, lines, connection) {
			questions.take({ request: ++lastNumber, method, url, search, lines, body: undefined }, connection);
			return lastNumber;
		},
		send: ({ kind, request }) => questions[kind](request),
	});
	return streams;
}
