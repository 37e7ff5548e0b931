import { type Client, watch } from "../../client/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import { nodeClock, nodeRandom } from "../../lib/node/index.ts";
import { createDenialTracker } from "../../protocol/tools/denial-tracker.ts";
import { createHiddenEntriesWarner } from "../../protocol/tools/hidden-entries.ts";
import { type CommandIo, simpleCommand } from "../command.ts";
import { clientFlags, serverFlags, withClient } from "../input/client-flags.ts";
import { catchStopSignals } from "../signals.ts";
import { type Balancer, createBalancer, selectTargets } from "./connect/balancer.ts";
import { type PortProxy, startProxy } from "./connect/proxy.ts";

const connectionsMaxDefault = 1_024;
const connectTimeoutMsDefault = 5_000;
const graceMsDefault = 5_000;
/** Minimum interval between two messages about refused connections. */
const reportIntervalMs = 10_000;

export const connect = simpleCommand({
	usage: "-listen ADDRESS:PORT -service [TAG.]NAME[@DATACENTER] ...",
	about: `Listen on local TCP ports and forward connections to the healthy instances of services, so that a program needs to know only
127.0.0.1. Changes to the services apply only to new connections; open connections are never cut. Ctrl-C stops the command.`,
	examples: [
		"disco connect -listen 127.0.0.1:6379 -service redis",
		"disco connect -listen :5432 -service primary.postgres -listen :8080 -service web@dc2",
	],
	flags: {
		listen: {
			kind: "list",
			usage: "Address to listen on for the next -service (default host: 127.0.0.1); can be repeated",
			placeholder: "address:port",
		},
		service: { kind: "list", usage: "Service for the preceding -listen", placeholder: "name" },
		"max-connections": {
			kind: "int",
			usage: "Maximum connections per port; additional ones are closed immediately (default: 1024)",
		},
		"connect-timeout": {
			kind: "duration",
			usage: "Time to wait for an instance before trying the next one (default: 5s)",
		},
		grace: { kind: "duration", usage: "Time that open connections get to finish at shutdown (default: 5s)" },
		...serverFlags,
		...clientFlags,
	},
	async run({ values, inOrder, rest }, io) {
		if (rest.length > 0) {
			throw new DiscoError("ARGUMENT_INVALID", `unexpected argument "${rest[0]}"; this command takes only options`);
		}

		const routes = parseRoutes(inOrder);
		const connectionsMax = values["max-connections"] ?? connectionsMaxDefault;
		if (connectionsMax < 1) {
			throw new DiscoError("FLAG_VALUE_INVALID", `option -max-connections must be at least 1 (got ${connectionsMax})`);
		}

		const clientOptions = { onAllHidden: createHiddenEntriesWarner({ warn: (line) => io.stderr(`${line}\n`) }) };
		const forward = async (client: Client, read: { readonly consistency?: "stale" }) => {
			const signals = catchStopSignals();
			const shutdown = new AbortController();
			signals.signal.addEventListener("abort", () => shutdown.abort(), { once: true });
			const proxies: PortProxy[] = [];

			try {
				const started = routes.map(async (route) => {
					const balancer = createBalancer(() => nodeClock.monotonicMs(), Math.random);
					const printThrottled = createThrottledPrinter(io);
					const startListening = async () => {
						const proxy = await startProxy({
							listen: route.listen,
							balancer,
							connectionsMax,
							connectTimeoutMs: values["connect-timeout"] ?? connectTimeoutMsDefault,
							onRefused: (reason) => printThrottled(`${route.service.text}: a connection was refused: ${reason}`),
						});
						proxies.push(proxy);
						io.stdout(`${route.listen.host}:${proxy.port} -> ${route.service.text}\n`);
					};

					// The port is opened only once the service's instances are known.
					await followService({ client, route, balancer, read, io, signal: shutdown.signal, onFirst: startListening });
				});
				// These promises run until shutdown. If one of them fails, the `finally` block closes all ports.
				await Promise.all(started);
			} finally {
				shutdown.abort();
				const graceMs = values.grace ?? graceMsDefault;
				// After a signal, open connections get a grace period, which a second signal cuts short. After an error, they
				// get none.
				const secondSignal = catchStopSignals();
				signals.release();
				await Promise.all(
					proxies.map((proxy) => proxy.close(signals.signal.aborted ? graceMs : 0, secondSignal.signal)),
				);
				secondSignal.release();
			}
			return 0;
		};

		return withClient(values, io, forward, clientOptions);
	},
});

/** A local port and the service to which its connections are forwarded. */
interface Route {
	readonly listen: { readonly host: string; readonly port: number };
	readonly service: {
		/** The service as the user wrote it, for messages. */
		readonly text: string;
		readonly name: string;
		readonly tag?: string | undefined;
		readonly datacenter?: string | undefined;
	};
}

/** Returns the pairs of addresses and services. Each `-service` belongs to the `-listen` before it. */
function parseRoutes(inOrder: readonly { readonly name: string; readonly text: string }[]): readonly Route[] {
	const routes: Route[] = [];
	let listen: string | undefined;
	for (const { name, text } of inOrder) {
		if (name !== "listen" && name !== "service") continue;

		const expectedName = listen === undefined ? "listen" : "service";
		if (name !== expectedName) {
			throw new DiscoError(
				"FLAG_VALUE_INVALID",
				`option -${name} ${text}: each -listen must be followed by exactly one -service`,
			);
		}

		if (name === "listen") listen = text;
		else {
			routes.push({ listen: parseListen(listen ?? ""), service: parseService(text) });
			listen = undefined;
		}
	}

	if (listen !== undefined || routes.length === 0) {
		throw new DiscoError("FLAG_VALUE_MISSING", "specify -listen ADDRESS:PORT followed by -service NAME");
	}
	return routes;
}

/** Parses `PORT`, `:PORT`, `HOST:PORT` or `[IPV6]:PORT`. The default host is 127.0.0.1. */
function parseListen(text: string): Route["listen"] {
	const match = /^(?:(?:\[([0-9A-Fa-f:.%\w]+)\]|([^:[\]]*)):)?(\d{1,5})$/.exec(text);
	const port = Number(match?.[3]);
	if (match === null || port > 65_535) {
		throw new DiscoError(
			"FLAG_VALUE_INVALID",
			`option -listen: invalid value "${text}"; expected ADDRESS:PORT, such as 127.0.0.1:6379`,
		);
	}
	return { host: match[1] ?? (match[2] || "127.0.0.1"), port };
}

function parseService(text: string): Route["service"] {
	const match = /^(?:([\w=:.-]+)\.)?([\w-]+)(?:@([\w.-]+))?$/.exec(text);
	if (match === null) {
		throw new DiscoError(
			"FLAG_VALUE_INVALID",
			`option -service: invalid value "${text}"; expected [TAG.]NAME[@DATACENTER]`,
		);
	}
	const [, tag, name = "", datacenter] = match;
	return {
		text,
		name,
		tag,
		datacenter,
	};
}

/**
 * Watches a service and passes its instances to the balancer until the signal is aborted. `onFirst` is called after the
 * first response. While the agent is unavailable, the last known instances stay in use.
 */
async function followService(options: {
	readonly client: Client;
	readonly route: Route;
	readonly balancer: Balancer;
	readonly read: { readonly consistency?: "stale" };
	readonly io: CommandIo;
	readonly signal: AbortSignal;
	readonly onFirst: () => Promise<void>;
}): Promise<void> {
	const { client, route, balancer, io, signal } = options;
	const { name, tag, datacenter, text } = route.service;
	const denials = createDenialTracker();

	const responses = watch(
		(query) =>
			client.health.service(name, {
				...query,
				...options.read,
				...(tag === undefined ? {} : { tags: [tag] }),
				...(datacenter === undefined ? {} : { datacenter }),
			}),
		{
			clock: nodeClock,
			random: nodeRandom,
			signal,
			backoff: { maxMs: 10_000 },
			onError({ error, retryInMs }) {
				// Before the first response, an error that a retry cannot fix (such as a wrong token) is probably the user's
				// mistake, so stop.
				if (!error.retryable && !listening) return "stop";
				if (denials.shouldLog(text, error))
					io.stderr(`${text}: ${error.message}; retrying in ${Math.ceil(retryInMs / 1000)} s\n`);
				return "retry";
			},
		},
	);

	let listening = false;
	for await (const { value } of responses) {
		denials.recordSuccess(text);
		balancer.update(selectTargets(value));
		if (!listening) await options.onFirst();
		listening = true;
	}
}

/**
 * Returns a function that prints at most one line on stderr per `reportIntervalMs`. Other lines are skipped, and their
 * count is appended to the next printed line.
 */
function createThrottledPrinter(io: CommandIo): (line: string) => void {
	let printedAtMs = Number.NEGATIVE_INFINITY;
	let skippedCount = 0;
	return (line) => {
		const nowMs = nodeClock.monotonicMs();
		if (nowMs - printedAtMs < reportIntervalMs) {
			skippedCount++;
			return;
		}

		io.stderr(`${line}${skippedCount === 0 ? "" : ` (and ${skippedCount} more)`}\n`);
		printedAtMs = nowMs;
		skippedCount = 0;
	};
}
