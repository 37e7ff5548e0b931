import type { Clock, Timer } from "../../lib/env/index.ts";
import type { LocalCheck } from "./local-agent.ts";

/** Deregisters a service when one of its checks stays critical for too long (`deregister_critical_service_after`). */
export interface TimedDeregistration {
	/**
	 * Starts the check's timer when it becomes critical, and cancels the timer when it recovers. Call it whenever a check
	 * is registered or has a new result.
	 */
	watch(check: LocalCheck): void;
	forget(checkId: string): void;
	close(): void;
}

/** The shortest allowed delay, as in Consul. A shorter one would remove services during brief outages. */
const afterMsMinDefault = 60_000;

export function createTimedDeregistration(
	clock: Clock,
	afterMsMin: number = afterMsMinDefault,
	deregister: (serviceId: string, checkId: string) => void,
): TimedDeregistration {
	/** The timers of critical checks, by check ID. */
	const timers = new Map<string, Timer>();

	function forget(checkId: string): void {
		timers.get(checkId)?.cancel();
		timers.delete(checkId);
	}

	return {
		watch({ registered, current: { checkId, serviceId, status } }) {
			const afterMs = registered.deregisterCriticalServiceAfterMs;
			const needsNoTimer = status !== "critical" || serviceId === "" || afterMs <= 0;
			if (needsNoTimer) forget(checkId);
			else if (!timers.has(checkId)) {
				const timer = clock.after(Math.max(afterMsMin, afterMs), () => deregister(serviceId, checkId));
				timers.set(checkId, timer);
			}
		},

		forget,
		close() {
			for (const timer of timers.values()) timer.cancel();
			timers.clear();
		},
	};
}
