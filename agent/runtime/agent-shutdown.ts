import type { AgentContext } from "./agent-context.ts";
import { closeAll, waitAtMost } from "./closers.ts";
import type { OwnDatacenter } from "./own-datacenter.ts";

/** The operations that shut down a running agent. */
export interface AgentShutdown {
	/** Leaves the gossip pool and stops the agent. */
	leave(): Promise<void>;
	/**
	 * Works like `leave`, but resolves as soon as the other members know that this agent has left, and stops the agent
	 * shortly afterwards. That gives the HTTP API time to respond to `/v1/agent/leave`.
	 */
	leaveOverHttp(): Promise<void>;
	/** Resolves when the agent has left and everything is closed. */
	readonly left: Promise<void>;
	/** Stops the agent without leaving the pool. May be called several times, and takes at most `closeMsMax`. */
	close(): Promise<void>;
}

/**
 * Limits how long the agent waits for its components to close. Anything that is still open after that is closed when
 * the process exits.
 */
const closeMsMax = 10_000;
/** The time allowed for sending the response to `/v1/agent/leave` before the agent closes its connections. */
const leaveResponseMs = 50;

export function createAgentShutdown(
	{ clock, logger, opened }: AgentContext,
	{ server, pool }: Pick<OwnDatacenter, "server" | "pool">,
): AgentShutdown {
	let markLeft: () => void = () => {};
	const left = new Promise<void>((resolve) => {
		markLeft = resolve;
	});
	let leavingPool: Promise<void> | undefined;
	let closing: Promise<void> | undefined;

	async function leavePool(): Promise<void> {
		logger.info("leaving the pool");
		await server?.cluster.stepDown();
		await pool?.leave();
		await server?.drain();
	}

	async function stop(): Promise<void> {
		await server?.cluster.stepDown();
		await closeAll(opened, logger);
	}

	function close(): Promise<void> {
		closing ??= waitAtMost(stop(), closeMsMax);
		return closing;
	}

	async function leave(): Promise<void> {
		leavingPool ??= leavePool();
		await leavingPool;
		await close();
		markLeft();
	}

	return {
		leave,
		async leaveOverHttp() {
			leavingPool ??= leavePool();
			await leavingPool;
			clock.after(leaveResponseMs, () => void leave());
		},
		left,
		close,
	};
}
