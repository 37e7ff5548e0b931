import { refused } from "./map.ts";

/** The counters of a backend or server since its process started. */
export interface Counters {
	readonly backend: string;
	/** Undefined for the whole backend. */
	readonly server: string | undefined;
	/** Whether HAProxy would choose the server for a new request. */
	readonly inRotation: boolean;
	/** A server counts each attempt. */
	readonly requests: number;
	/** The attempts that the balancing algorithm sent here, as opposed to a cookie. */
	readonly balanced: number;
	readonly retries: number;
	/** Responses with a status from 200. A server counts one when its headers arrive, and a backend when it ends. */
	readonly responses: number;
	readonly clientErrors: number;
	readonly serverErrors: number;
	/** Responses with a status from 600. */
	readonly otherStatuses: number;
	/** Upgrades such as WebSockets. A server also counts each interim response, such as 100 and 103. */
	readonly informational: number;
	/** Failed connections that were not retried. */
	readonly connectErrors: number;
	/** Resets, time-outs and invalid data before the response headers. HAProxy counts some of them twice. */
	readonly headerErrors: number;
	readonly clientAborts: number;
	/** Requests in progress. */
	readonly open: number;
	/** Connections that failed, also those that were retried. */
	readonly failedConnections: number;
	/** The moving average of the last 1,024 response times, and the longest of all. */
	readonly averageMs: number;
	readonly slowestMs: number;
}

/** Asks for a backend and its servers. */
export const backendCountersCommand = (backend: string) => `show stat ${backend} 6 -1`;

/** Asks for all backends and servers, but not for frontends. */
export const countersCommand = backendCountersCommand("-1");

export const frontendCountersCommand = "show stat -1 1 -1";

const statusColumns = ["hrsp_2xx", "hrsp_3xx", "hrsp_4xx", "hrsp_5xx", "hrsp_other"];

/** Reads the answer to `countersCommand`. Error: `HAPROXY_REFUSED`. */
export function parseCounters(text: string): readonly Counters[] {
	const [header = "", ...lines] = text.trim().split("\n");
	if (!header.startsWith("# pxname,svname,")) throw refused(countersCommand, header);

	const columns = new Map(header.split(",").map((name, at) => [name, at]));
	const width = (columns.get("rtime_max") ?? columns.size) + 1;
	// The output of a check is quoted if it has a comma.
	return lines.map((line) => parseRow(line.replaceAll(/"[^"]*"/g, "").split(",", width), columns));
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
		// `srv_abrt` also counts complete responses that leave the request's body unread, so it is not a failure.
		headerErrors: isHttp ? number("eresp") - number("srv_abrt") : 0,
		clientAborts: number("cli_abrt"),
		open: number("scur"),
		failedConnections: number("econ") + retries,
		averageMs: number("rtime"),
		slowestMs: number("rtime_max"),
	};
}
