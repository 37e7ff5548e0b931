import { refused } from "./map.ts";

/** The counters of a backend or server since its process started. */
export interface Counters {
	readonly backend: string;
	/** Undefined for the whole backend. */
	readonly server: string | undefined;
	readonly requests: number;
	readonly errors: number;
	/** Requests that have no answer yet. */
	readonly open: number;
	/** Connections that failed, also those that were repeated. */
	readonly failedConnections: number;
}

/** Asks for backends and servers, but not for frontends. */
export const countersCommand = "show stat -1 6 -1";

/** Reads the answer to `countersCommand`. Error: `HAPROXY_REFUSED`. */
export function parseCounters(text: string): readonly Counters[] {
	const [header = "", ...lines] = text.trim().split("\n");
	if (!header.startsWith("# pxname,svname,")) throw refused(countersCommand, header);
	const names = header.split(",");
	const [open = 0, total = 0, failed = 0, repeated = 0, moved = 0, serverErrors = 0] = [
		"scur",
		"stot",
		"econ",
		"wretr",
		"wredis",
		"hrsp_5xx",
	].map((name) => names.indexOf(name));
	return lines.map((line) => {
		const cells = line.split(",", serverErrors + 1);
		const [backend = "", server] = cells;
		const number = (column: number) => Number(cells[column] ?? 0);
		return {
			backend,
			server: server === "BACKEND" ? undefined : server,
			requests: number(total),
			open: number(open),
			errors: number(cells[serverErrors] === "" ? failed : serverErrors),
			failedConnections: number(failed) + number(repeated) + number(moved),
		};
	});
}
