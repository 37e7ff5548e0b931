import { commandRefusedError } from "./map.ts";
import { parseInfo } from "./parse-replies.ts";

/** The counters of a backend or server since the HAProxy process started. */
export interface Counters {
	readonly backend: string;
	/** The name of the server, or undefined if the counters are for the backend as a whole. */
	readonly server: string | undefined;
	/** Whether HAProxy would choose the server for a new request. */
	readonly inRotation: boolean;
	/** Number of requests. A server counts each attempt. */
	readonly requests: number;
	/** The number of attempts that were routed here by the balancing algorithm rather than by a cookie. */
	readonly balanced: number;
	readonly retries: number;
	/**
	 * Responses with a status of 200 or higher. For a server, a response is counted when its headers arrive; for a
	 * backend, when the response is complete.
	 */
	readonly responses: number;
	readonly clientErrors: number;
	readonly serverErrors: number;
	/** Responses with a status of 600 or higher. */
	readonly otherStatuses: number;
	/**
	 * Responses with a 1xx status, such as WebSocket upgrades. For a server, this also includes interim responses such as
	 * 100 and 103.
	 */
	readonly informational: number;
	/** Failed connections that were not retried. */
	readonly connectErrors: number;
	/** Resets, timeouts and invalid data before the response headers. HAProxy counts some of them twice. */
	readonly headerErrors: number;
	readonly clientAborts: number;
	/** Requests in progress. */
	readonly open: number;
	/** Failed connections, including those that were retried. */
	readonly failedConnections: number;
	/** The moving average of the last 1,024 response times. */
	readonly averageMs: number;
	/** The longest response time so far. */
	readonly slowestMs: number;
}

/**
 * Returns the command that reads the counters of a backend and its servers. The arguments of `show stat` are the proxy,
 * a bit mask of row types (1 for frontends, 2 for backends, 4 for servers) and the server; -1 means all.
 */
export const backendCountersCommand = (backend: string) => `show stat ${backend} 6 -1`;

/** The command that reads the counters of all backends and servers, but not of frontends. */
export const countersCommand = backendCountersCommand("-1");

/** The command that reads the counters of all frontends. */
export const frontendCountersCommand = "show stat -1 1 -1";

/** Counters, with the HAProxy process that has reported them. */
export interface Reading {
	readonly pid: number;
	readonly counters: readonly Counters[];
}

/**
 * Sends one of the commands for counters, and asks on the same connection which process replies. Around a reload, that
 * can be the old or the new one. Errors: those of `ask`, `HAPROXY_ANSWER` and `HAPROXY_REFUSED`.
 */
export async function takeReading(ask: (command: string) => Promise<string>, command: string): Promise<Reading> {
	const reply = await ask(`show info; ${command}`);
	const infoEnd = reply.indexOf("\n\n");
	return { pid: parseInfo(reply.slice(0, infoEnd)).pid, counters: parseCounters(reply.slice(infoEnd)) };
}

const statusColumns = ["hrsp_2xx", "hrsp_3xx", "hrsp_4xx", "hrsp_5xx", "hrsp_other"];

/** Parses the reply to `countersCommand`. Error: `HAPROXY_REFUSED`. */
export function parseCounters(text: string): readonly Counters[] {
	const [header = "", ...lines] = text.trim().split("\n");
	if (!header.startsWith("# pxname,svname,")) throw commandRefusedError(countersCommand, header);

	const columns = new Map(header.split(",").map((name, at) => [name, at]));
	// `rtime_max` is the last column that we need, so the rest of each line is not split.
	const columnCount = (columns.get("rtime_max") ?? columns.size) + 1;
	// Remove quoted cells before splitting, because the output of a check is quoted if it contains a comma.
	return lines.map((line) => parseRow(line.replaceAll(/"[^"]*"/g, "").split(",", columnCount), columns));
}

function parseRow(cells: readonly string[], columns: ReadonlyMap<string, number>): Counters {
	const cell = (name: string) => cells[columns.get(name) ?? cells.length] ?? "";
	const number = (name: string) => Number(cell(name)) || 0;

	const [backend = "", server] = cells;
	const isHttp = cell("hrsp_5xx") !== "";
	const retries = number("wretr") + number("wredis");

	return {
		backend,
		server: server === "BACKEND" ? undefined : server,
		inRotation: /^(?:UP|no check)/.test(cell("status")) && number("weight") > 0,
		requests: number("stot"),
		balanced: number("lbtot"),
		retries,
		responses: statusColumns.reduce((sum, name) => sum + number(name), 0),
		clientErrors: number("hrsp_4xx"),
		serverErrors: number("hrsp_5xx"),
		otherStatuses: number("hrsp_other"),
		informational: number("hrsp_1xx"),
		connectErrors: number("econ"),
		// `eresp` includes `srv_abrt`, which also counts servers that send a complete response without reading the request
		// body. That is not a failure, so it is subtracted.
		headerErrors: isHttp ? number("eresp") - number("srv_abrt") : 0,
		clientAborts: number("cli_abrt"),
		open: number("scur"),
		failedConnections: number("econ") + retries,
		averageMs: number("rtime"),
		slowestMs: number("rtime_max"),
	};
}
