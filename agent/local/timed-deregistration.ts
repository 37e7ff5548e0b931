import type { Clock, Timer } from "../../lib/env/index.ts";
import type { LocalCheck } from "./local-agent.ts";

/** Deregisters services with a check that stays critical for too long (`deregister_critical_service_after`). */
export interface TimedDeregistration {
	/** Called whenever a check is registered or has a new result. */
	watch(check: LocalCheck): void;
	forget(checkId: string): void;
	close(): void;
}

/** A lower limit would remove services during short outages. Consul has the same limit. */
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
			if (status !== "critical" || serviceId === "" || afterMs <= 0) forget(checkId);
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
