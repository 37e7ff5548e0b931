import { DiscoError } from "../../../../lib/errors.ts";
import { type LogLevel, parseLogLevel } from "../../../../lib/log/index.ts";
import { badRequest } from "../../handler/failures.ts";
import { type Reply, stream } from "../../handler/reply.ts";
import type { ApiRequest, Context, Route } from "../../handler/route.ts";
import { createQueue } from "./queue.ts";

/** Maximum number of lines buffered for a slow client. Above this limit, the oldest lines are dropped. */
const linesMax = 512;

/** `/v1/agent/monitor` streams the agent's log as it is written. */
export const agentMonitorRoutes: readonly Route[] = [
	{
		path: "/v1/agent/monitor",
		about: { GET: { summary: "Follow the agent's log", query: ["loglevel", "logjson"], responseType: "text/plain" } },
		methods: {
			GET: {
				permission: { resource: "agent", access: "read", of: (_request, { config }) => config.nodeName },
				handle: monitor,
			},
		},
	},
];

/** Minimum interval between checks that the client's token is still allowed to read the log. */
const reauthorizeEveryMs = 1_000;

function monitor(request: ApiRequest, { logger, clock }: Context): Reply {
	const level = parseLevel(request);
	const json = request.query.has("logjson");
	const lines = createQueue<string>(linesMax, request.signal());
	const stopTapping = logger.tap?.({ level, json }, (line) => lines.push(line));

	return stream(
		(async function* () {
			try {
				let authorizedAtMs = clock.monotonicMs();
				for await (const line of lines.items()) {
					const nowMs = clock.monotonicMs();
					if (nowMs - authorizedAtMs >= reauthorizeEveryMs) {
						if (!(await isStillAllowed(request))) return;
						authorizedAtMs = nowMs;
					}

					yield line;
				}
			} finally {
				stopTapping?.();
			}
		})(),
		"text/plain; charset=utf-8",
	);
}

async function isStillAllowed(request: ApiRequest): Promise<boolean> {
	try {
		await request.reauthorize();
		return true;
	} catch (error) {
		if (error instanceof DiscoError) return false;
		throw error;
	}
}

function parseLevel({ query }: ApiRequest): LogLevel {
	const text = query.first("loglevel") ?? "";
	const level = parseLogLevel(text === "" ? "info" : text);
	if (level === undefined) throw badRequest(`Unknown log level: ${text}; expected trace, debug, info, warn or error`);
	return level;
}
