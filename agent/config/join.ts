import type { Fragment } from "./keys.ts";
import type { RuntimeConfig } from "./runtime-config.ts";

/** The default time between two join attempts. */
const retryIntervalMsDefault = 30_000;
/** The minimum time between two join attempts. With a shorter interval, the agent would do nothing but retry. */
const retryIntervalMsMin = 100;

/** Returns the settings for joining agents in this datacenter and in others. */
export function joinConfig(fragment: Fragment): Pick<RuntimeConfig, "join" | "joinWan"> {
	const clampRetryInterval = (configured = retryIntervalMsDefault) => Math.max(retryIntervalMsMin, configured);

	return {
		join: {
			start: fragment.start_join ?? [],
			retry: fragment.retry_join ?? [],
			retryMax: fragment.retry_max ?? 0,
			retryIntervalMs: clampRetryInterval(fragment.retry_interval),
		},
		joinWan: {
			start: fragment.start_join_wan ?? [],
			retry: fragment.retry_join_wan ?? [],
			retryMax: fragment.retry_max_wan ?? 0,
			retryIntervalMs: clampRetryInterval(fragment.retry_interval_wan),
		},
	};
}
