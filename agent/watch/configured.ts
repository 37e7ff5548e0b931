import { type Client, type ClientTls, createClient } from "../../client/index.ts";
import { tryParseDurationMs } from "../../lib/duration.ts";
import type { Clock, Random } from "../../lib/env/index.ts";
import { DiscoError, errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { parseWatch, type WatchDefinition } from "./definition.ts";
import { followWatch, type WatchChange } from "./follow.ts";
import { type HandlerCommand, runHandlerCommand } from "./run-child.ts";
import { type HttpHandler, sendToHandler } from "./send-http.ts";

/** One entry of `watches`, with the field names of the configuration. */
export interface WatchConfig {
	readonly type?: string;
	readonly key?: string;
	readonly prefix?: string;
	readonly service?: string;
	readonly tag?: readonly string[];
	readonly passingonly?: boolean;
	readonly state?: string;
	readonly name?: string;
	readonly filter?: string;
	readonly datacenter?: string;
	readonly token?: string;
	readonly stale?: boolean;
	readonly handler_type?: string;
	readonly handler?: string;
	readonly args?: readonly string[];
	readonly http_handler_config?: {
		readonly path?: string;
		readonly method?: string;
		readonly timeout?: string;
		readonly header?: unknown;
		readonly tls_skip_verify?: boolean;
	};
}

/** A validated entry of `watches`. */
export interface ConfiguredWatch {
	readonly definition: WatchDefinition;
	readonly handler: HandlerCommand | HttpHandler;
	/** The options for the watch's queries. */
	readonly read: { readonly datacenter?: string; readonly consistency?: "stale" };
	/** The ACL token for the watch's queries. It is a secret, so it must never be logged or printed. */
	readonly token: string;
}

const httpTimeoutMsDefault = 10_000;
/** Limits how much of a handler's output is logged. The rest is dropped. */
const outputBytesMax = 4096;

/**
 * Validates an entry of `watches`. Fails with `WATCH_INVALID`; `configPath` identifies the entry in the error, such as
 * `watches[2]`.
 */
export function parseConfiguredWatch(config: WatchConfig, configPath: string): ConfiguredWatch {
	const { tag, passingonly, datacenter, stale } = config;
	try {
		return {
			definition: parseWatch({ ...config, tags: tag, passingOnly: passingonly }),
			handler: parseHandler(config),
			read: {
				...(datacenter === undefined ? {} : { datacenter }),
				...(stale === true ? { consistency: "stale" as const } : {}),
			},
			token: config.token ?? "",
		};
	} catch (error) {
		if (!(error instanceof DiscoError)) throw error;
		throw new DiscoError("WATCH_INVALID", `${configPath}: ${error.message}`, { cause: error });
	}
}

function parseHandler(config: WatchConfig): HandlerCommand | HttpHandler {
	const type = config.handler_type ?? (config.http_handler_config === undefined ? "script" : "http");
	if (type === "http") return parseHttpHandler(config.http_handler_config ?? {});
	if (type !== "script") throw invalidWatchError(`unknown handler_type "${type}"; use script or http`);

	const { handler, args } = config;
	if (handler !== undefined && args !== undefined)
		throw invalidWatchError("handler and args cannot be combined; remove one of them");
	if (handler !== undefined && handler !== "") return { words: [handler], shell: true };
	if (args !== undefined && args.length > 0) return { words: args, shell: false };
	throw invalidWatchError(
		"the watch has no handler; set args (a program and its arguments), handler (a shell command) or http_handler_config",
	);
}

function parseHttpHandler(config: NonNullable<WatchConfig["http_handler_config"]>): HttpHandler {
	const { path = "", method = "POST", timeout, header } = config;
	if (!/^https?:\/\//.test(path) || !URL.canParse(path)) {
		throw invalidWatchError(`http_handler_config.path: "${path}" is not a URL that begins with http:// or https://`);
	}

	const timeoutMs = timeout === undefined ? httpTimeoutMsDefault : tryParseDurationMs(timeout);
	if (timeoutMs === undefined || timeoutMs <= 0) {
		throw invalidWatchError(`http_handler_config.timeout: "${timeout}" is not a positive duration, such as 10s`);
	}

	return { url: path, method, timeoutMs, headers: parseHeaders(header), verify: config.tls_skip_verify !== true };
}

function parseHeaders(header: unknown): Readonly<Record<string, readonly string[]>> {
	if (header === undefined || header === null) return {};
	if (typeof header !== "object" || Array.isArray(header)) {
		throw invalidWatchError('http_handler_config.header is not a map such as { "x-key" = ["value"] }');
	}

	return Object.fromEntries(
		Object.entries(header).map(([name, value]) => [name, (Array.isArray(value) ? value : [value]).map(String)]),
	);
}

/** The watches that an agent runs from its configuration. */
export interface RunningWatches {
	/**
	 * Stops the watches that are no longer in the list and starts the new ones. Unchanged entries at the same position
	 * keep running.
	 */
	replace(watches: readonly ConfiguredWatch[]): void;
	/** Stops all watches and their running handlers. Idempotent. */
	close(): Promise<void>;
}

/**
 * Runs the configured watches against this agent. If a handler fails, the failure is logged and the watch continues
 * with the next change, as in Consul.
 */
export function createWatches(deps: {
	readonly address: string;
	/** TLS settings for an `https://` address. */
	readonly tls?: ClientTls;
	readonly env: Readonly<Record<string, string | undefined>>;
	readonly clock: Clock;
	readonly random: Pick<Random, "next">;
	readonly logger: Logger;
}): RunningWatches {
	const { logger } = deps;
	const connection = { address: deps.address, ...(deps.tls === undefined ? {} : { tls: deps.tls }) };
	const running = new Map<string, { readonly stop: AbortController; readonly ended: Promise<void> }>();

	const stop = (key: string): Promise<void> => {
		const entry = running.get(key);
		running.delete(key);
		entry?.stop.abort();
		return entry?.ended ?? Promise.resolve();
	};

	return {
		replace(watches) {
			// A watch is identified by its position and its complete settings, so any change to either restarts it.
			const desired = new Map(watches.map((watch, position) => [`${position} ${JSON.stringify(watch)}`, watch]));
			for (const key of running.keys()) if (!desired.has(key)) void stop(key);

			for (const [key, watch] of desired) {
				if (running.has(key)) continue;
				const controller = new AbortController();

				// Without a token, the agent uses its default token.
				const client = createClient({ ...connection, ...(watch.token === "" ? {} : { token: watch.token }) });
				const ended = runWatch(watch, client, controller.signal, deps)
					.catch((error: unknown) =>
						logger.error("a watch stopped unexpectedly", {
							watch: describeWatch(watch.definition),
							error: errorMessage(error),
						}),
					)
					.finally(() => client.close());

				running.set(key, { stop: controller, ended });
			}
		},
		async close() {
			await Promise.all([...running.keys()].map(stop));
		},
	};
}

function runWatch(
	watch: ConfiguredWatch,
	client: Client,
	signal: AbortSignal,
	deps: Omit<Parameters<typeof createWatches>[0], "address">,
): Promise<void> {
	const { logger } = deps;
	return followWatch({
		client,
		definition: watch.definition,
		read: watch.read,
		clock: deps.clock,
		random: deps.random,
		signal,
		handle: async (change) => {
			try {
				await invokeHandler(watch, change, signal, deps);
			} catch (error) {
				// A failed handler must not stop the watch; the next change runs the handler again.
				logger.error("watch handler failed", { watch: describeWatch(watch.definition), error: errorMessage(error) });
			}
		},
		onError: ({ error, retryInMs }) => {
			logger.warn("a watch failed to read from this agent; retrying", {
				watch: describeWatch(watch.definition),
				error: error.message,
				"retry-ms": Math.round(retryInMs),
			});
			return "retry";
		},
	});
}

/** Describes a watch for the log by its type and what it watches, such as `service web`. */
function describeWatch(definition: WatchDefinition): string {
	const { type } = definition;
	switch (type) {
		case "key":
			return `${type} ${definition.key}`;
		case "keyprefix":
			return `${type} ${definition.prefix}`;
		case "service":
			return `${type} ${definition.service}`;
		case "checks":
			return `${type} ${definition.service ?? definition.state}`;
		case "event":
			return `${type} ${definition.name}`.trim();
		case "nodes":
		case "services":
			return type;
	}
}

async function invokeHandler(
	{ definition, handler }: ConfiguredWatch,
	change: WatchChange,
	signal: AbortSignal,
	{ env, logger }: { readonly env: Readonly<Record<string, string | undefined>>; readonly logger: Logger },
): Promise<void> {
	if ("url" in handler) {
		await sendToHandler(handler, change, signal);
		return;
	}

	const name = describeWatch(definition);
	let output = Buffer.alloc(0);
	try {
		await runHandlerCommand({
			command: handler,
			env,
			json: change.json,
			index: change.index,
			signal,
			onOutput: (chunk) => {
				if (output.length < outputBytesMax) output = Buffer.concat([output, chunk]).subarray(0, outputBytesMax);
			},
		});
	} finally {
		if (output.length > 0) logger.debug("watch handler output", { watch: name, output: output.toString("utf8") });
	}
}

function invalidWatchError(text: string): DiscoError {
	return new DiscoError("WATCH_INVALID", text);
}
