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
 * shows its containers as healthy at their previous addresses, which may now be wrong. A health query whose result
 * contains such an instance therefore waits for the update and is then repeated. It fails with `NO_LEADER` if the
 * update takes too long.
 */
export function withoutOldAddresses<Wrapped extends Endpoints>(endpoints: Wrapped, deps: Dependencies): Wrapped {
	const { nodeName, table, sync } = deps;
	if (!sync.isBehind()) return endpoints;
	const { health } = endpoints;

	/** Returns whether the catalog shows one of this node's containers in a state from before the restart. */
	function isStale({ node, service, checks }: InstanceRecord): boolean {
		if (node.node !== nodeName || !needsConfirmation(service, deps)) return false;
		// The catalog already marks the instance as unconfirmed, so clients will avoid it.
		if (checks.some(({ checkId }) => checkId === unconfirmedCheckId(service.id))) return false;

		const isStillUnconfirmed = table.checks.has(unconfirmedCheckId(service.id));
		const local = table.services.get(service.id)?.content;
		const hasSameAddress = local?.address === service.address && local?.port === service.port;
		return isStillUnconfirmed || !hasSameAddress;
	}

	const serviceAfterCatchUp: typeof health.service = async (name, read) => {
		const response = await health.service(name, read);
		if (!response.value.some(isStale)) return response;

		await sync.awaitCatchUp();
		if (!sync.isBehind()) return health.service(name, { ...read, minIndex: 0 });
		throw new DiscoError(
			"NO_LEADER",
			`No cluster leader: the catalog still has addresses for "${name}" from before this agent restarted, and cannot be updated without a leader`,
			{ retryable: true },
		);
	};

	// `serviceNow` is an optional synchronous shortcut for `service`. While the catalog is behind, it returns undefined,
	// so that callers fall back to `service`.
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
