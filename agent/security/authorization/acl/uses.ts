import type { AclEndpoints } from "../../../endpoints/index.ts";
import { PermissionsCache, UseLog, usesWithoutRule } from "../../policy/index.ts";
import type { AclContext } from "./context.ts";

/** Maximum number of cached policies, and of cached policy sets. */
const cachedMax = 1_000;

/**
 * Returns the endpoints that track token uses: the accesses that no rule of the token covers, and that only the default
 * policy allows. `disco acl suggest` turns them into rules. The leader keeps them only in memory, so agents report them
 * again to the next leader. Uses that a token's policies now allow are left out of the list.
 */
export function tokenUseEndpoints({
	server,
	settings,
	datacenter,
	tables,
}: AclContext): Pick<AclEndpoints, "reportUses" | "uses"> {
	const log = settings.uses ?? new UseLog();
	const compiled = new PermissionsCache({ datacenter, defaultPolicy: "deny", countMax: cachedMax });

	return {
		async reportUses(uses) {
			log.merge(uses);
		},

		async uses(options) {
			await server.admit(options);

			const { tokens } = tables();
			const value = log.list().flatMap((entry) => {
				const token = tokens.get(entry.accessorId).value;
				if (token === undefined) return [entry];
				const uses = usesWithoutRule(entry.uses, compiled.getPermissions(tables().resolve(token)));
				return uses.length === 0 ? [] : [{ ...entry, uses }];
			});
			return { value, index: 1, knownLeader: true, lastContactMs: 0 };
		},
	};
}
