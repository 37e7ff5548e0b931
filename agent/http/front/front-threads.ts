import { randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import type { Clock, Timer } from "../../../lib/env/index.ts";
import { errorMessage } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
import { coreCount } from "../../../lib/node/index.ts";
import type { FrontOptions, HttpTls } from "../handler/options.ts";
import type { GiveAway, QuickConnections, QuickLimits } from "../quick/quick-connections.ts";
import type { QuickRequest } from "../quick/quick-request.ts";
import { Attempts } from "./attempts.ts";
import { Confirmations } from "./confirmations.ts";
import { FrontLink, type LinkParts } from "./front-link.ts";
import type { FrontSettings } from "./messages.ts";
import { isSupported } from "./socket-pipe.ts";
import { connectionsBeforeNext } from "./thread-choice.ts";
import type { ServerVersions, VersionWriter } from "./versions.ts";
import { WorkSharing } from "./work-sharing.ts";

/** How often each thread is asked for a sign of life. */
const checkMs = 1_000;
/** A thread is replaced after this many checks without an answer. Starting on a busy machine can take longer. */
const silentChecksMax = 5;
const startingChecksMax = 30;
/** With `auto`: how often the load is measured, and the parts of a core at which threads start, or at which all threads together are quiet. */
const loadMs = 1_000;
const busyLoad = 0.6;
const quietLoad = 0.3;
/** The threads end after this many quiet measurements. */
const quietTicksMax = 60;
/**
 * A thread that ends waits this many measurements for its last clients. Blocking queries take up to 11 minutes by default, but event streams never
 * end.
 */
const endingTicksMax = 15 * 60;
/** Limits the threads that `auto` starts. Each needs about 15 MB. */
const automaticMax = 8;
/** With fewer cores, `auto` starts no threads. */
const automaticCoresMin = 3;

/** The built program of a thread, next to the agent's. When the sources run, it is in dist/. */
const fileName = "disco.front-thread.mjs";

export interface FrontThreads {
	/** Resolves when every thread accepts connections or has failed. */
	readonly ready: Promise<void>;
	readonly giveAway: GiveAway;
	/** Uses other TLS settings for new connections. */
	replaceTls(tls: HttpTls): void;
	/** Closes connections without a request in progress. */
	closeIdleConnections(): void;
	closeAllConnections(): void;
	/** Ends the threads. */
	close(): Promise<void>;
}

interface FrontParts {
	readonly options: FrontOptions;
	readonly versions: ServerVersions;
	/** The quick routes. */
	readonly routes: readonly { readonly path: string; readonly methods: object }[];
	readonly routeOf: (request: QuickRequest) => string;
	readonly take: LinkParts["take"];
	/** Records requests to a route for the metrics. */
	readonly onAnswered: (path: string, count: number, sumMs: number) => void;
	/** Returns the main thread's own connections, which can move to the threads. */
	readonly connections: () => readonly QuickConnections[];
	readonly limits: QuickLimits;
	readonly headerBytesMax: number;
	readonly waits: FrontSettings["waits"];
	/** Returns the present TLS settings of the HTTPS addresses. */
	readonly tls: () => HttpTls | undefined;
	readonly onUnsafe: LinkParts["onUnsafe"];
	readonly clock: Clock;
	readonly logger: Logger;
}

/**
 * Returns how many threads `auto` starts on a busy agent. One core is left for the main thread. On two cores, a further thread would take from
 * the main thread and from other programs what it adds.
 */
function automaticCount(cores: number): number {
	return cores < automaticCoresMin ? 0 : Math.min(automaticMax, cores - 1);
}

/** Starts the front threads. Returns undefined if there will be none, and logs a warning if they were asked for. */
export function startFrontThreads(parts: FrontParts): FrontThreads | undefined {
	const { threadCount, cores = coreCount() } = parts.options;
	const isAutomatic = threadCount === "auto";
	const count = isAutomatic ? automaticCount(cores) : threadCount;
	if (count === 0) return undefined;
	const built = new URL(import.meta.url.endsWith(".ts") ? `../../../dist/${fileName}` : fileName, import.meta.url);
	const { program = built } = parts.options;
	const why = !isSupported()
		? `Node ${process.version} on ${process.platform} cannot pass connections between threads`
		: existsSync(program)
			? undefined
			: "the program was not built";
	if (why === undefined) return new Fronts(parts, { program, count, cores, isAutomatic });
	parts.logger[isAutomatic ? "debug" : "warn"](`front threads are off: ${why}`);
	return undefined;
}

interface Shared {
	readonly memory: SharedArrayBuffer;
	readonly versions: VersionWriter;
}

interface Plan {
	readonly program: URL;
	readonly count: number;
	readonly cores: number;
	/** Whether the threads start under load and end when it is quiet. */
	readonly isAutomatic: boolean;
}

class Fronts implements FrontThreads {
	readonly #parts: FrontParts;
	readonly #plan: Plan;
	readonly #attempts: Attempts;
	/** Present while there are threads. */
	#shared: Shared | undefined;
	readonly #links = new Set<FrontLink>();
	readonly #timers = new Map<"check" | "load", Timer>();
	readonly #confirmations: Confirmations;
	readonly #work: WorkSharing;
	readonly ready: Promise<void>;
	#markReady: () => void = () => {};
	#isClosing = false;
	#lastUtilization = performance.eventLoopUtilization();
	#quietTicks = 0;

	constructor(parts: FrontParts, plan: Plan) {
		this.#parts = parts;
		this.#plan = plan;
		const { clock, logger } = parts;
		this.#attempts = new Attempts({ clock, logger, start: () => this.#startAgain() });
		this.#confirmations = new Confirmations({
			clock,
			confirm: () => this.#confirm(),
			afterTimers: (act) => void setImmediate(act),
		});
		this.ready = new Promise((resolve) => {
			this.#markReady = resolve;
		});
		const { options } = parts;
		this.#work = new WorkSharing({
			threads: () => (this.#isClosing ? [] : [...this.#links].filter(({ isReady, answers }) => isReady && answers)),
			parts: options.parts ?? [],
			cores: plan.cores,
			sizeMax: options.connectionsBeforeNext ?? connectionsBeforeNext,
			clock,
		});
		options.onLeadership(() => {
			parts.versions.rulesChanged();
			this.#confirm();
			this.#work.chooseUdpReaders();
		});
		if (plan.isAutomatic) {
			this.#markReady();
			this.#watchLoad();
		} else this.#start();
	}

	readonly giveAway: GiveAway = (socket, connection) => {
		// A thread answers writes and new questions with the main thread's help, which costs more than without it. So with `auto`, a
		// connection has to prove itself first. With TLS it can only move before the handshake.
		if (this.#plan.isAutomatic && !connection.isUsed && !connection.isSecure) return false;
		return this.#work.give(socket, connection);
	};

	replaceTls(tls: HttpTls): void {
		for (const link of this.#links) link.send({ kind: "tls", tls });
	}

	closeIdleConnections(): void {
		for (const link of this.#links) link.send({ kind: "close", which: "idle" });
	}

	closeAllConnections(): void {
		for (const link of this.#links) link.send({ kind: "close", which: "all" });
	}

	async close(): Promise<void> {
		this.#isClosing = true;
		this.#confirmations.close();
		for (const timer of this.#timers.values()) timer.cancel();
		this.#attempts.close();
		this.#work.chooseUdpReaders();
		await Promise.all([...this.#links].map((link) => link.close()));
	}

	/** Starts as many threads as are missing. */
	#start(): void {
		const { clock, versions } = this.#parts;
		if (this.#shared === undefined) {
			const { memory, writer } = versions.open();
			this.#shared = { memory, versions: writer };
			this.#timers.set(
				"check",
				clock.after(checkMs, () => this.#check()),
			);
		}
		try {
			while (this.#active().length < this.#plan.count) this.#links.add(this.#open(this.#shared));
		} catch (error) {
			this.#attempts.failed(errorMessage(error));
			this.#countReady();
		}
	}

	/** Starts threads after a failure. With `auto`, they may no longer be needed. */
	#startAgain(): void {
		if (!this.#plan.isAutomatic || this.#active().length > 0) this.#start();
	}

	/** Starts threads when the main thread is busy, and ends them after a quiet time. */
	#watchLoad(): void {
		const { clock, logger } = this.#parts;
		const now = performance.eventLoopUtilization();
		const { utilization } = performance.eventLoopUtilization(now, this.#lastUtilization);
		this.#lastUtilization = now;
		let sum = utilization;
		for (const link of this.#links) {
			sum += link.load;
			if (link.isEnding && (link.size === 0 || ++link.endingTicks > endingTicksMax)) this.#close(link);
		}
		this.#quietTicks = sum > quietLoad ? 0 : this.#quietTicks + 1;
		const threads = this.#active();
		const canHelp = this.#canHelp();
		if (threads.length === 0 && utilization > busyLoad && !this.#attempts.isPausing && canHelp) {
			logger.info("starting front threads, because the main thread is busy");
			this.#start();
		} else if (this.#quietTicks >= quietTicksMax) for (const link of threads) link.end();
		this.#timers.set(
			"load",
			clock.after(loadMs, () => this.#watchLoad()),
		);
	}

	/** Returns whether there is work that threads can take over. They do not help with writes, for example. */
	#canHelp(): boolean {
		const { tls, options, connections } = this.#parts;
		const busyParts = (options.parts ?? []).filter(({ isBusy }) => isBusy?.() === true);
		return busyParts.length > 0 || tls() !== undefined || connections().some(({ hasReaders }) => hasReaders);
	}

	#active(): readonly FrontLink[] {
		return [...this.#links].filter(({ isEnding }) => !isEnding);
	}

	#close(link: FrontLink): void {
		link.close().catch((error: unknown) => {
			this.#parts.logger.error("failed to end a front thread", { error: errorMessage(error) });
		});
	}

	#open({ memory, versions }: Shared): FrontLink {
		const { routes, limits, headerBytesMax, waits, take, routeOf, logger, onAnswered, onUnsafe, tls, options } =
			this.#parts;
		const { parts = [] } = options;
		const link: FrontLink = new FrontLink({
			program: this.#plan.program,
			settings: {
				versions: memory,
				pipe: { name: `disco-front-${randomBytes(16).toString("hex")}`, secret: randomBytes(32).toString("hex") },
				limits,
				headerBytesMax,
				waits,
				tls: tls(),
				parts: parts.map(({ program, settings }) => ({ program: program.href, settings: settings() })),
				routes: routes.map(({ path, methods }) => ({
					path,
					methods: Object.fromEntries(Object.keys(methods).map((method) => [method, true])),
				})),
			},
			versions,
			take,
			routeOf,
			parts,
			onAnswered,
			onUnsafe,
			onReady: () => {
				this.#work.chooseUdpReaders();
				this.#countReady();
			},
			onUdpBusy: () => this.#work.helpWithUdp(link),
			passOn: (socket, connection) => this.#work.passOn(link, socket, connection),
			onActivity: () => this.#confirmations.isActive(),
			onEnd: (reason) => {
				this.#links.delete(link);
				this.#work.chooseUdpReaders();
				this.#countReady();
				if (this.#isClosing) return;
				if (link.isEnding) this.#stopSharing();
				else this.#attempts.failed(reason);
			},
			logger,
		});
		return link;
	}

	/** Stops looking after threads when the last one has ended. */
	#stopSharing(): void {
		if (this.#links.size > 0) return;
		this.#shared = undefined;
		this.#timers.get("check")?.cancel();
	}

	#countReady(): void {
		if ([...this.#links].every(({ isReady }) => isReady)) this.#markReady();
	}

	#confirm(): void {
		const { options, logger } = this.#parts;
		// The request log would miss repeated answers.
		this.#shared?.versions.confirm(options.mayAnswer() && logger.isRead?.("debug") !== true);
	}

	/** Replaces threads that hang. The checks are counted, not timed, because this thread can have been stopped meanwhile. */
	#check(): void {
		for (const link of this.#links) {
			const silent = link.check();
			const isStarting = !(link.isReady || link.isEnding);
			if (silent < (isStarting ? startingChecksMax : silentChecksMax)) continue;
			link.fail(isStarting ? "it does not start" : "it does not answer").catch((error: unknown) => {
				this.#parts.logger.error("failed to end a front thread", { error: errorMessage(error) });
			});
		}
		this.#work.chooseUdpReaders();
		this.#work.balance();
		const threads = this.#active();
		if (threads.every(({ isReady, answers }) => isReady && answers)) this.#attempts.succeeded();
		if (threads.some(({ isReady }) => isReady)) for (const each of this.#parts.connections()) each.releaseReaders();
		this.#timers.set(
			"check",
			this.#parts.clock.after(checkMs, () => this.#check()),
		);
	}
}
