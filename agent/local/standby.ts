/**
 * Lets `disco deploy` keep new containers out of service from their first registration on. Maintenance that it enabled
 * afterwards would come too late, because a proxy gets a new instance within milliseconds.
 */
import type { Clock } from "../../lib/env/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import { containerKey } from "../../protocol/catalog/container-instances.ts";
import { replacementReason, type Standby, standbyMs } from "../../protocol/catalog/deployments.ts";
import type { ServiceContent } from "../endpoints/index.ts";
import { type CheckPlan, maintenanceId } from "../registration/index.ts";
import type { LocalAgent } from "./local-agent.ts";
import { createMaintenancePlan } from "./maintenance.ts";
import type { RegistrationTable } from "./registration-table.ts";

const standbysMax = 1_000;

type Calls = Pick<LocalAgent, "registerService" | "updateTtlCheck">;

/** Returns `setStandby`, and a `registerService` that obeys it. */
export function withStandby(
	{ registerService, updateTtlCheck }: Calls,
	table: RegistrationTable,
	clock: Clock,
): Pick<LocalAgent, "registerService" | "setStandby"> {
	const standbys = new Map<string, { readonly standby: Standby; readonly untilMs: number }>();
	const listActive = () => {
		for (const [key, { untilMs }] of standbys) if (untilMs < clock.monotonicMs()) standbys.delete(key);
		return [...standbys.values()].map(({ standby }) => standby);
	};

	return {
		registerService(content, plans, options) {
			const isNew = options.container !== undefined && table.services.get(content.id)?.container !== options.container;
			const waits = isNew && listActive().some((standby) => covers(standby, content));
			return registerService(content, waits ? [...plans, createStandbyPlan(content)] : plans, options);
		},

		async setStandby(standby, enable) {
			const key = JSON.stringify([standby.Service, standby.Name]);
			standbys.delete(key);
			if (!enable) return;

			if (listActive().length >= standbysMax)
				throw new DiscoError("STANDBY_TOO_MANY", `this agent already has ${standbysMax} services in standby`);
			standbys.set(key, { standby, untilMs: clock.monotonicMs() + standbyMs });

			const waiting = [...table.services.values()].filter(({ content }) => covers(standby, content));
			const checkIds = waiting
				.map(({ content }) => maintenanceId(content.id))
				.filter((id) => table.checks.get(id)?.current.notes === replacementReason)
				.filter((id) => table.checks.get(id)?.registered.kind === "ttl");
			await Promise.all(checkIds.map((id) => updateTtlCheck(id, "critical", "")));
		},
	};
}

function covers({ Service, Name, Except }: Standby, { service, meta }: ServiceContent): boolean {
	const container = meta?.[containerKey]?.split(":").at(-1);
	if (container === undefined || service !== Service || Except.includes(container)) return false;

	// Compose separates the parts of a name with underscores when it runs with `--compatibility`.
	const normalize = (name: string) => name.replaceAll("_", "-");
	return container === Name || normalize(container).replace(/-\d+$/, "") === normalize(Name);
}

/** The registrator ends this maintenance once it has expired, as it does after the drain of a lost deployment. */
function createStandbyPlan(service: ServiceContent): CheckPlan {
	const plan = createMaintenancePlan(service, replacementReason);
	return { ...plan, kind: "ttl", ttlMs: standbyMs, content: { ...plan.content, type: "ttl" } };
}
