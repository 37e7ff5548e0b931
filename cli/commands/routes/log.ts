import { type Client, isClientError, isHttpStatus, readJson } from "../../../client/index.ts";
import { pause } from "../../../lib/env/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { nodeClock } from "../../../lib/node/index.ts";
import { oneLine } from "../../../lib/terminal/columns.ts";
import { type LoggedRequest, loggedRequestsMax, type RequestLog } from "../../../protocol/api/index.ts";
import { parseRouteAddress } from "../../../protocol/routes/index.ts";
import { logNotices } from "../../../protocol/routes/log-notices.ts";
import { type CommandIo, requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, serverFlags, withClient } from "../../input/client-flags.ts";
import { allServices } from "../../input/hidden-entries.ts";
import { catchStopSignals } from "../../signals.ts";

const pollMs = 300;
/** How many past failures `-follow` prints from each balancer when it starts. */
const backlogMax = 10;
/** Maximum column width. Longer cells overflow instead of widening their column. */
const widthMax = 48;

type RequestPrinter = (requests: readonly LoggedRequest[]) => void;

export const routesLog = simpleCommand({
	usage: "[options] [HOST[/PATH]]",
	about: `Print the failed and rejected requests of all balancers with their causes. Each balancer keeps the last ${loggedRequestsMax} of them, without query strings.`,
	examples: ["disco routes log", "disco routes log shop.example.com/pay", "disco routes log -follow shop.example.com"],
	flags: {
		follow: { kind: "bool", aliases: ["f"], usage: "Keep running, and print all requests, including successful ones" },
		json: { kind: "bool", usage: "Print each request as one line of JSON" },
		datacenter: serverFlags.datacenter,
		...clientFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 1, "at most one HOST");

		// Strip the port and the query string, which a URL that was copied from a browser may have.
		const address = (rest[0] ?? "").replace(/[?#].*/s, "").replace(/^((?:https?:\/\/)?[^/:]+):\d+/, "$1");
		// The host is redundant in the table if the user selected a single host.
		const showsHost = address === "" || parseRouteAddress(address).host.startsWith("*");
		const print: RequestPrinter = values.json
			? (requests) => io.stdout(requests.map((each) => `${JSON.stringify(each)}\n`).join(""))
			: createTablePrinter(io, showsHost);

		return withClient(values, io, async (client, _read, hidden) => {
			const query = { address, ...(values.follow && { follow: true, limit: backlogMax }) };
			const listed = await readJson<RequestLog>(client, "/v1/disco/requests", {}, query).catch(rethrowRequestLogError);
			const first = listed.value;
			if (first.Requests.length === 0 && !values.follow) await hidden.refuse(listed, allServices);

			for (const notice of logNotices(first)) io.stderr(`${oneLine(notice)}\n`);
			print(first.Requests);
			if (values.follow) await followLog(client, { address, first, print }, io);
			else if (first.Requests.length === 0 && !values.json && logNotices(first).length === 0)
				io.stdout("No failed or rejected requests.\n");
			return 0;
		});
	},
});

function rethrowRequestLogError(error: unknown): never {
	if (!isHttpStatus(error, 404)) throw error;
	throw new DiscoError("REQUEST_LOG_UNKNOWN", "the agent is Consul or an older disco, which has no request log", {
		cause: error,
	});
}

/**
 * Prints new requests until the command is interrupted. Keeps retrying while the agent or the leader is unavailable.
 */
async function followLog(
	client: Client,
	start: { address: string; first: RequestLog; print: RequestPrinter },
	io: CommandIo,
): Promise<void> {
	const { address, first, print } = start;

	const { signal, release } = catchStopSignals();
	let [after, printedNotices] = [first.Cursor, logNotices(first)];
	// Prints only the notices that are new since the previous poll.
	const printNewNotices = (notices: readonly string[]) => {
		for (const notice of notices) if (!printedNotices.includes(notice)) io.stderr(`${oneLine(notice)}\n`);
		printedNotices = notices;
	};

	io.stderr("Following all requests. Press Ctrl-C to stop.\n");
	try {
		while (!signal.aborted) {
			const log = await client.consumers.requests({ address, after, follow: true, signal }).catch((error: unknown) => {
				// Retry if the request failed, unless the token lacks permission.
				if (!isClientError(error) || isHttpStatus(error, 403)) throw error;
				if (!signal.aborted) printNewNotices([`Failed to read the log: ${error.message}; retrying.`]);
			});

			if (log !== undefined) {
				printNewNotices(logNotices(log));
				print(log.Requests);
				after = log.Cursor;
			}
			await pause(pollMs, nodeClock, signal);
		}
	} finally {
		release();
	}
}

/**
 * Returns a function that appends rows to a single table. Columns never shrink, so that later rows line up with earlier
 * ones.
 */
function createTablePrinter(io: CommandIo, showsHost: boolean): RequestPrinter {
	// Holds the header row until it has been printed. `splice` removes it, so that it is printed only once.
	const pendingHeader = [["TIME", "CLIENT", "REQUEST", "STATUS", "DURATION", "INSTANCE", "CAUSE"]];
	const widths: number[] = [];

	return (requests) => {
		if (requests.length === 0) return;
		const rows = [...pendingHeader.splice(0), ...requests.map((request) => formatRow(request, showsHost).map(oneLine))];
		for (const row of rows)
			for (const [at, cell] of row.entries()) widths[at] = Math.max(widths[at] ?? 0, Math.min(cell.length, widthMax));

		const lines = rows.map((row) => row.map((cell, at) => cell.padEnd(widths[at] ?? 0)).join("  "));
		io.stdout(lines.map((line) => `${line.trimEnd()}\n`).join(""));
	};
}

function formatRow(request: LoggedRequest, showsHost: boolean): string[] {
	const { Time, Client: client, Method, Host, Path, Status, DurationMs, Instance, Cause } = request;
	const time = new Date(Time);
	// Prefix the time with a date such as "Mar 05 ", unless the request is from today.
	const day = time.toDateString() === new Date().toDateString() ? "" : time.toDateString().slice(4, 11);
	const requestLine = Method === "" ? Host : `${Method} ${showsHost ? Host : ""}${Path}`;

	return [
		day + time.toTimeString().slice(0, 8),
		client,
		requestLine || "-",
		String(Status || "-"),
		`${DurationMs} ms`,
		Instance,
		Cause,
	];
}
