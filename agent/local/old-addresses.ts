import { DiscoError } from "../../lib/errors.ts";
import type { Endpoints, InstanceRecord } from "../endpoints/index.ts";
import type { CatalogSync } from "./catalog-sync.ts";
import type { RegistrationTable } from "./registration-table.ts";
import { type ContainerRule, needsConfirmation, unconfirmedCheckId } from "./unconfirmed.ts";

interface Dependencies extends ContainerRule {
	readonly nodeName: string;
	readonly table: RegistrationTable;
	readonly sync: Pick<CatalogSync, "isBehind" | "awaitCatchUp">;
}

/**
 * Wraps the endpoints for the clients of a restarted agent. Until the agent has updated the catalog, the catalog still
 * shows its containers as healthy at their previous addresses. A response that contains such an instance waits for the
 * update, and fails with `NO_LEADER` if that takes too long.
 */
export function withoutOldAddresses<Own extends Endpoints>(endpoints: Own, deps: Dependencies): Own {
	const { nodeName, table, sync } = deps;
	if (!sync.isBehind()) return endpoints;
	const { health } = endpoints;

	function isStale({ node, service, checks }: InstanceRecord): boolean {
		if (node.node !== nodeName || !needsConfirmation(service, deps)) return false;
		if (checks.some(({ checkId }) => checkId === unconfirmedCheckId(service.id))) return false;

		const local = table.services.get(service.id)?.content;
		return (
			table.checks.has(unconfirmedCheckId(service.id)) ||
			local?.address !== service.address ||
			local.port !== service.port
		);
	}

	const serviceAfterCatchUp: typeof health.service = async (name, read) => {
		const response = await health.service(name, read);
		if (!response.value.some(isStale)) return response;

		await sync.awaitCatchUp();
		if (!sync.isBehind()) return health.service(name, { ...read, minIndex: 0 });
		throw new DiscoError(
			"NO_LEADER",
			`No cluster leader: the catalog still has addresses for "${name}" from before this agent restarted, and cannot be updated`,
			{ retryable: true },
		);
	};

	const { serviceNow } = health;
	return {
		...endpoints,
		health: {
			...health,
			service: (name, read) => (sync.isBehind() ? serviceAfterCatchUp(name, read) : health.service(name, read)),
			...(serviceNow && {
				serviceNow: (...args: Parameters<typeof serviceNow>) => (sync.isBehind() ? undefined : serviceNow(...args)),
			}),
		},
	};
}
