/** Judges a new container from what the monitor has observed. Does no I/O. */
import { type Container, isRunning } from "./container.ts";

/** What a container must do to become ready. The rules never change while it is monitored. */
export interface WaitRules {
	/** Allows a container to restart or be unhealthy during startup, because it does not replace a working version. */
	readonly isLenient: boolean;
	/** Whether a container without a route or a health check is ready only once it listens. */
	readonly mustListen: boolean;
	/** How long a container may take to become ready, unless its `start_period` is longer. */
	readonly readyMs: number;
}

interface ProcessFacts {
	readonly container: Container;
	readonly hasRestarted: boolean;
	/** A check that has failed after the container was ready. */
	readonly failingCheck: string | undefined;
	/** Whether it may still fail and start over. */
	readonly isInGracePeriod: boolean;
	/** Whether only its time limit decides if it is unhealthy. */
	readonly awaitsDeadline: boolean;
}

type ProcessVerdict =
	| { readonly kind: "runs" | "starts over" }
	| { readonly kind: "fails"; readonly text: string; readonly details: readonly string[] };

/** A container fails if it has exited, restarted or become unhealthy, unless it still has time to recover. */
export function judgeProcess(facts: ProcessFacts): ProcessVerdict {
	const { container, hasRestarted, failingCheck, isInGracePeriod, awaitsDeadline } = facts;
	const { Status, ExitCode, OOMKilled, Health } = container.State;
	const isUnhealthy = Health?.Status === "unhealthy";
	const fail = (text: string, details: readonly string[] = []) => ({ kind: "fails", text, details }) as const;

	if (isInGracePeriod && (isRunning(container) || Status === "restarting")) {
		const hasFailed = hasRestarted || !isRunning(container) || isUnhealthy || failingCheck !== undefined;
		return { kind: hasFailed ? "starts over" : "runs" };
	}

	if (Status === "paused") return fail("is paused");
	if (!isRunning(container)) return fail(OOMKilled ? "ran out of memory" : `exited with code ${ExitCode}`);
	if (hasRestarted) return fail("exited and was restarted by Docker");

	const lastOutputs = Health?.Log?.slice(-1).map(({ Output }) => Output);
	if (isUnhealthy && !awaitsDeadline) return fail("is unhealthy", lastOutputs);
	return failingCheck === undefined ? { kind: "runs" } : fail("fails a check", [failingCheck]);
}

/** A step's wait for a container's next phase. */
export interface Wait {
	readonly sinceMs: number;
	readonly limitMs: number;
	/** When an obstacle with a limit of its own began. */
	readonly obstacleSinceMs?: number | undefined;
}

/** Says which limit has passed, if any: that of the current obstacle, or that of the whole wait. */
export function judgeWait(
	wait: Wait,
	obstacleLimitMs: number | undefined,
	nowMs: number,
): { readonly wait: Wait; readonly exceeded: "obstacle" | "wait" | undefined } {
	const obstacleSinceMs = obstacleLimitMs === undefined ? undefined : (wait.obstacleSinceMs ?? nowMs);
	const next = { ...wait, obstacleSinceMs };

	if (nowMs - (obstacleSinceMs ?? nowMs) > (obstacleLimitMs ?? 0)) return { wait: next, exceeded: "obstacle" };
	return { wait: next, exceeded: nowMs - wait.sinceMs > wait.limitMs ? "wait" : undefined };
}

/** Returns how long a container may take to become ready. A longer `start_period` extends the limit of the rules. */
export function readyLimitMs({ Config }: Container, { readyMs }: WaitRules): number {
	// Docker reports the period in nanoseconds.
	return Math.max(readyMs, (Config.Healthcheck?.StartPeriod ?? 0) / 1e6);
}
