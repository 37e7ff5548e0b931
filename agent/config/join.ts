import type { Fragment } from "./keys.ts";
import type { RuntimeConfig } from "./runtime-config.ts";

/** The default time between two join attempts. */
const retryIntervalMsDefault = 30_000;
/** The minimum time between two join attempts. With a shorter interval, the agent would do nothing but retry. */
const retryIntervalMsMin = 100;

/** Returns the settings for joining agents in this datacenter and in others. */
export function joinConfig(given: Fragment): Pick<RuntimeConfig, "join" | "joinWan"> {
	const retryIntervalMs = (configured = retryIntervalMsDefault) => Math.max(retryIntervalMsMin, configured);

	return {
		join: {
			start: given.start_join ?? [],
			retry: given.retry_join ?? [],
			retryMax: given.retry_max ?? 0,
			retryIntervalMs: retryIntervalMs(given.retry_interval),
		},
		joinWan: {
			start: given.start_join_wan ?? [],
			retry: given.retry_join_wan ?? [],
			retryMax: given.retry_max_wan ?? 0,
			retryIntervalMs: retryIntervalMs(given.retry_interval_wan),
		},
	};
}
