import { chmod, chown, stat, unlink } from "node:fs/promises";
import { createServer, type RequestListener, type Server } from "node:http";
import type { Clock } from "../../../lib/env/index.ts";
import { assert, DiscoError, errorCode, errorMessage } from "../../../lib/errors.ts";
import { FairQueue } from "../../../lib/fair-queue/index.ts";
import type { SocketRights } from "../../../lib/node/index.ts";
import { type FrontThreads, startFrontThreads } from "../front/front-threads.ts";
import type { Streams } from "../front/streams.ts";
import { takeInTurn } from "../front/take-in-turn.ts";
import { ServerVersions } from "../front/versions.ts";
import type { HttpListenAddress, HttpServer, HttpServerOptions, HttpTls } from "../handler/options.ts";
import { withoutOrigin } from "../handler/paths.ts";
import { replaceTls } from "../handler/tls-settings.ts";
import type { QuickParts } from "../quick/quick-connection.ts";
import type { QuickConnections } from "../quick/quick-connections.ts";
import type { QuickRequest } from "../quick/quick-request.ts";
import { createQuickRoutes, isQuickStream } from "../quick/quick-routes.ts";
import { acceptFaster } from "./accept-faster.ts";
import { limitConnections } from "./connection-limit.ts";
import { ownDescriptorWarning } from "./descriptor-limit.ts";
import type { Dispatcher } from "./dispatch.ts";
import { explainForAgents } from "./explain-for-agents.ts";
import { createDispatcher, createListener, createQuickTake, quickRoutes } from "./listener.ts";
import { createOpenRequests } from "./open-requests.ts";
import { OwnAnswers } from "./own-answers.ts";
import { OwnPolls } from "./own-polls.ts";
import { createOwnStreams } from "./own-streams.ts";
import { putQuickBefore } from "./quick-server.ts";
import { refuseBroken } from "./refuse-broken.ts";
import { createSecureServer, logUnsafe } from "./secure-server.ts";
import { timeLimitsOf } from "./time-limits.ts";
import { WaitForTurn } from "./wait-for-turn.ts";

/** Maximum size of the request line and headers together, in bytes. The request line contains the KV key. */
const headerBytesMaxDefault = 128 * 1024;
/** Maximum number of connections per listening address. Further ones are closed immediately. */
const connectionsMax = 20_000;
/** Maximum number of connections that wait to be accepted, because thousands of watchers reconnect together after a restart. */
const backlog = 4096;
/** How long `close` waits for answers in progress. */
const closeGraceMs = 1_000;
/** How often `close` looks for connections whose answer was sent in the meantime. */
const closePollMs = 10;

interface Listening {
	readonly server: Server;
	readonly isSecure: boolean;
	/** The quick connections in front of the server. */
	readonly quick: QuickConnections;
	/** Closes what `acceptFaster` has opened. */
	readonly closeFurther: () => void;
}

/** Creates the server of the HTTP API. It does not listen before `start`. */
export function createHttpServer(given: HttpServerOptions): HttpServer {
	const open = createOpenRequests();
	let fronts: FrontThreads | undefined;
	const versions = given.front && new ServerVersions(given.front.store);
	const options = noticingTokens(given, () => versions?.rulesChanged());
	let { tls } = options;
	const dispatcher = createDispatcher(options, open, () => ({
		rpc: options.rpcCertificate?.(),
		https: tls?.files.cert,
	}));
	const app = createListener(options, dispatcher);
	const takeQuick = createQuickTake(options, dispatcher);
	const answering = answerQuick(options, { dispatcher, versions }, takeQuick);
	const { queue = new FairQueue(options.clock) } = options;
	const turns = new WaitForTurn(queue);
	const servers: Listening[] = [];
	const limits = timeLimitsOf(options.config);
	let closing: Promise<void> | undefined;
	return {
		async start() {
			const bound: HttpListenAddress[] = [];
			try {
				await app.ready();
				const warning = await ownDescriptorWarning(connectionsMax);
				if (warning !== undefined) options.logger.warn(warning);
				fronts = openFronts(options, dispatcher, {
					versions,
					take: takeInTurn(queue, takeQuick),
					// The options always contain TLS settings, which threads need only for HTTPS.
					tls: () => (options.config.listen.some(({ secure }) => secure === true) ? tls : undefined),
					connections: () => servers.filter(({ isSecure }) => !isSecure).map(({ quick }) => quick),
				});
				await fronts?.ready;
				for (const address of options.config.listen) {
					const isSecure = address.secure === true;
					assert(!isSecure || tls !== undefined, "an HTTPS address comes with its TLS");
					const server = createNodeServer(options, isSecure ? tls : undefined, (request, response) => {
						request.url = withoutOrigin(request.url ?? "/");
						turns.enter(request, response, () => app.routing(request, response));
					});
					const quick = putQuickBefore(
						server,
						{ ...answering, queue, onGeneral: (socket) => turns.admit(socket) },
						{
							...{ clock: options.clock, limits },
							...(fronts === undefined ? {} : { giveAway: fronts.giveAway }),
						},
					);
					const { connectionsPerClientMax = 0 } = options.config;
					if (connectionsPerClientMax > 0) limitConnections(server, connectionsPerClientMax, { isTls: isSecure });
					let closeFurther = () => {};
					servers.push({ server, isSecure, quick, closeFurther: () => closeFurther() });
					bound.push(await listen(server, address));
					if (!("path" in address)) closeFurther = acceptFaster(server, backlog);
				}
			} catch (error) {
				await this.close();
				throw error;
			}
			return bound;
		},
		explain: explainForAgents(options, dispatcher),
		replaceTls(next) {
			tls = next;
			versions?.rulesChanged();
			fronts?.replaceTls(next);
			for (const { server, isSecure } of servers) if (isSecure) replaceTls(server, next);
		},
		close() {
			closing ??= closeAll(servers, { clock: options.clock, fronts }, () => open.abortAll())
				.then(() => fronts?.close())
				.then(() => {
					answering.close?.();
					versions?.close();
				})
				.then(() => app.close());
			return closing;
		},
	};
}

/** Returns the options with tokens that call `changed` as soon as one of them has another value. */
function noticingTokens(options: HttpServerOptions, changed: () => void): HttpServerOptions {
	const { tokens } = options;
	if (tokens === undefined) return options;
	const replace: typeof tokens.replace = (name, secret) => {
		const stored = tokens.replace(name, secret);
		changed();
		return stored;
	};
	return {
		...options,
		tokens: { ...tokens, replace },
		// The rights change when a cluster becomes secure, so the present ones must not be copied.
		get rights() {
			return options.rights;
		},
	};
}

/** Returns how quick connections are answered: from known answers, together with others, or each alone. */
function answerQuick(
	options: HttpServerOptions,
	{ dispatcher, versions }: { readonly dispatcher: Dispatcher; readonly versions: ServerVersions | undefined },
	take: ReturnType<typeof createQuickTake>,
): Pick<QuickParts, "take" | "repeat"> & { readonly close?: () => void } {
	const { front, clock, logger, config } = options;
	if (front === undefined || versions === undefined) {
		return { take: (request, exchange, destroy) => !isQuickStream(request) && take(request, exchange, destroy) };
	}
	front.onLeadership(() => versions.rulesChanged());
	const routeOf = createQuickRoutes(quickRoutes(options), config.headerBytesMax);
	const parts = {
		...{ front, versions, clock, logger },
		timerOf(request: QuickRequest) {
			const route = routeOf(request);
			return route && dispatcher.timers(route, request.method);
		},
	};
	const answers = new OwnAnswers(parts);
	const polls = new OwnPolls({ ...parts, take, waits: dispatcher.readLimits });
	let streams: Streams | undefined;
	return {
		repeat: answers.repeat,
		take(request, exchange, destroy) {
			if (isQuickStream(request) && routeOf(request) !== undefined) {
				streams ??= createOwnStreams({ ...parts, take });
				streams.add(request, exchange);
				return true;
			}
			if (request.method === "GET") {
				if (polls.join(request, exchange)) return true;
				answers.watch(request, exchange);
			}
			return take(request, exchange, destroy);
		},
		close: () => answers.close(),
	};
}

/** Starts the front threads, if some are configured. */
function openFronts(
	options: HttpServerOptions,
	dispatcher: Dispatcher,
	own: {
		readonly versions: ServerVersions | undefined;
		readonly take: ReturnType<typeof takeInTurn>;
		readonly tls: () => HttpTls | undefined;
		readonly connections: () => readonly QuickConnections[];
	},
): FrontThreads | undefined {
	const { front, clock, logger, config } = options;
	const { versions } = own;
	if (front === undefined || versions === undefined || front.threadCount === 0) return undefined;
	const routes = quickRoutes(options);
	const routeOf = createQuickRoutes(routes);
	return startFrontThreads({
		options: front,
		routes,
		routeOf: (request) => routeOf(request)?.path ?? "",
		...own,
		versions,
		onAnswered(path, count, sumMs) {
			const route = routes.find((each) => each.path === path);
			if (route === undefined) return;
			const record = dispatcher.timers(route, "GET");
			for (let at = 0; at < count; at++) record(sumMs / count);
		},
		limits: timeLimitsOf(config),
		headerBytesMax: config.headerBytesMax ?? headerBytesMaxDefault,
		waits: { waitDefaultMs: dispatcher.readLimits.waitDefaultMs, waitMaxMs: dispatcher.readLimits.waitMaxMs },
		onUnsafe: (from, error) => logUnsafe(logger, from, error),
		clock,
		logger,
	});
}

function createNodeServer(
	{ config, logger }: HttpServerOptions,
	tls: HttpTls | undefined,
	listener: RequestListener,
): Server {
	const limits = timeLimitsOf(config);
	const nodeOptions = {
		maxHeaderSize: config.headerBytesMax ?? headerBytesMaxDefault,
		headersTimeout: limits.headersTimeoutMs,
		requestTimeout: limits.requestTimeoutMs,
		keepAliveTimeout: limits.keepAliveTimeoutMs,
		connectionsCheckingInterval: limits.checkEveryMs,
		noDelay: true,
	};
	const server =
		tls === undefined ? createServer(nodeOptions, listener) : createSecureServer(nodeOptions, tls, listener, logger);
	server.maxConnections = connectionsMax;
	// The size of all headers is limited already. Node would also drop headers above a certain number, including those that say who sent the
	// request.
	server.maxHeadersCount = 0;
	server.on("drop", () => logger.warn("refused a connection, because too many are open", { max: connectionsMax }));
	server.setTimeout(limits.idleTimeoutMs);
	server.on("clientError", (error, socket) => refuseBroken(error, socket, nodeOptions.maxHeaderSize));
	return server;
}

async function listen(server: Server, address: HttpListenAddress): Promise<HttpListenAddress> {
	if ("path" in address) await removeStaleSocket(address.path);
	await new Promise<void>((resolve, reject) => {
		server.once("error", (error) => reject(listenError(error, address)));
		server.listen(
			{ ...("path" in address ? { path: address.path } : { host: address.host, port: address.port }), backlog },
			() => {
				server.removeAllListeners("error");
				resolve();
			},
		);
	});
	if ("path" in address) {
		await setRights(address.path, address);
		return address;
	}
	const taken = server.address();
	return { ...address, port: typeof taken === "object" && taken !== null ? taken.port : address.port };
}

/** Sets the owner and mode of a Unix socket. Fails with `SOCKET_RIGHTS_REFUSED`. */
async function setRights(path: string, { mode, userId, groupId }: SocketRights): Promise<void> {
	try {
		// The owner is set first, because changing it may clear bits of the mode.
		if (userId !== undefined || groupId !== undefined) await chown(path, userId ?? -1, groupId ?? -1);
		if (mode !== undefined) await chmod(path, mode);
	} catch (error) {
		throw new DiscoError(
			"SOCKET_RIGHTS_REFUSED",
			`unix_sockets: failed to set the owner or mode of ${path}: ${errorMessage(error)}`,
			{ cause: error },
		);
	}
}

/** Deletes the socket that a killed agent left behind. Other kinds of files stay, and listening then fails. */
async function removeStaleSocket(path: string): Promise<void> {
	const found = await stat(path).catch(() => undefined);
	if (found?.isSocket() === true) await unlink(path);
}

function listenError(error: unknown, address: HttpListenAddress): DiscoError {
	const shown = "path" in address ? address.path : `${address.host}:${address.port}`;
	const code = errorCode(error);
	if (code === "EADDRINUSE") {
		return new DiscoError(
			"ADDRESS_IN_USE",
			`HTTP address ${shown} is in use by another process; stop it, or choose another port with -http-port (ports.http)`,
			{ cause: error },
		);
	}
	const why =
		code === "EADDRNOTAVAIL" || code === "ENOTFOUND"
			? "is not an address of this machine; set one with -client (addresses.http)"
			: code === "EACCES"
				? "needs root, because its port is below 1024"
				: `cannot be used: ${errorMessage(error)}`;
	return new DiscoError("ADDRESS_NOT_AVAILABLE", `HTTP address ${shown} ${why}`, { cause: error });
}

async function closeAll(
	servers: readonly Listening[],
	{ clock, fronts }: { readonly clock: Clock; readonly fronts: FrontThreads | undefined },
	abortWaits: () => void,
): Promise<void> {
	const closed = servers.map(({ server }) => new Promise<void>((resolve) => server.close(() => resolve())));
	for (const { closeFurther } of servers) closeFurther();
	abortWaits();
	const deadlineMs = clock.monotonicMs() + closeGraceMs;
	// A connection becomes idle as soon as its answer was sent.
	let timer = clock.after(0, closeIdle);
	function closeIdle(): void {
		const late = clock.monotonicMs() >= deadlineMs;
		const parts = servers.flatMap(({ server, quick }) => [server, quick]);
		for (const part of fronts === undefined ? parts : [...parts, fronts]) {
			if (late) part.closeAllConnections();
			else part.closeIdleConnections();
		}
		// It repeats this even when it is late, because a connection can be on its way between two threads.
		timer = clock.after(closePollMs, closeIdle);
	}
	await Promise.all(closed);
	timer.cancel();
	for (const { quick } of servers) quick.stop();
}
