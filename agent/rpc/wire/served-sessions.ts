import type { Clock, Connection } from "../../../lib/env/index.ts";
import type { FairQueue } from "../../util/fair-queue/index.ts";
import { OpenWrites } from "./open-writes.ts";
import type { ServedMethod } from "./rpc.ts";
import { serveRpcStream } from "./serve-rpc.ts";
import { YamuxSession } from "./yamux.ts";

/** Limits how long `finish` waits. */
const finishMsMax = 2_000;

/** The yamux sessions that other agents have opened to a server port. */
export class ServedSessions {
	readonly #clock: Clock;
	readonly #methods: ReadonlyMap<string, ServedMethod>;
	readonly #queue: FairQueue | undefined;
	readonly #open = new Set<YamuxSession>();
	readonly #writes = new OpenWrites();

	constructor({
		clock,
		methods,
		queue,
	}: {
		readonly clock: Clock;
		readonly methods: ReadonlyMap<string, ServedMethod>;
		readonly queue?: FairQueue | undefined;
	}) {
		this.#clock = clock;
		this.#queue = queue;
		this.#methods = methods;
	}

	/** Serves the calls on a connection, and resolves when it has closed. */
	serve(connection: Connection): Promise<void> {
		return new Promise((resolve) => {
			const session: YamuxSession = new YamuxSession({
				connection,
				clock: this.#clock,
				side: "server",
				onStream: (stream) => void serveRpcStream(stream, this.#methods, { writes: this.#writes, queue: this.#queue }),
				onEnd: () => {
					this.#open.delete(session);
					resolve();
				},
			});
			this.#open.add(session);
		});
	}

	/**
	 * Prepares for shutdown: tells callers to switch to other servers, and waits for the writes that have already
	 * arrived, because a caller that gets no reply cannot know whether its write was executed. It does not wait for
	 * reads, because their callers retry them on another server.
	 */
	async finish(): Promise<void> {
		let stopWaiting: () => void = () => {};
		const timedOut = new Promise<void>((resolve) => {
			stopWaiting = resolve;
		});
		const timer = this.#clock.after(finishMsMax, stopWaiting);

		const retired = Promise.all([...this.#open].map((session) => session.retire()));
		await Promise.race([retired.then(() => this.#writes.whenIdle()), timedOut]);
		timer.cancel();
	}
}
