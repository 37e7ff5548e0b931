import type { Clock } from "../../lib/env/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { Metrics } from "../../lib/metrics/index.ts";
import { createProtection, type Endpoints, type Protection } from "../endpoints/index.ts";
import type { StateEngine } from "../leader/index.ts";
import type { AgentMetricName } from "../metrics/index.ts";
import type { ActiveConfig } from "./active-config.ts";

/** The user event that the leader fires when the protection of a service starts or stops. */
const eventName = "disco-protect";

/**
 * Applies the `protect` setting: when most instances of a service fail within a minute, responses keep showing them as
 * passing, because the checks or the network are more likely to be broken than the instances. Each time protection
 * starts or stops, it is reported in the log, in a metric, and in a user event from the leader.
 */
export function protectServices(
	{ store, leadership }: Pick<StateEngine, "store" | "leadership">,
	deps: {
		readonly active: Pick<ActiveConfig, "current">;
		readonly event: () => Endpoints["event"];
		readonly metrics: Metrics<AgentMetricName>;
		readonly clock: Clock;
		readonly logger: Logger;
	},
): Protection {
	const { active, metrics, clock, logger } = deps;
	const protection = createProtection({
		store,
		clock,
		threshold: () => active.current().config.protect,
		onChange({ service, instances }) {
			// `instances` is the number of protected instances, so 0 means that protection has stopped.
			if (instances === 0)
				logger.info("enough instances are healthy again; responses now show their real state", { service });
			else
				logger.warn("most instances failed within a minute; responses still include them (protect)", {
					service,
					instances,
				});

			if (leadership?.isLeader() === false) return;
			const payload = new TextEncoder().encode(JSON.stringify({ Service: service, Instances: instances }));
			deps
				.event()
				?.fire(
					{ name: eventName, payload, nodeFilter: "", serviceFilter: "", tagFilter: "" },
					{ datacenter: "", token: "" },
				)
				.catch((error: unknown) => logger.warn(`failed to fire ${eventName}: ${errorMessage(error)}`));
		},
	});

	metrics.gauge("state.protected_services", () => protection.services().length);
	return protection;
}
