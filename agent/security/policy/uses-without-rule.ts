import { permissionNames } from "./explain-needs.ts";
import type { Permissions } from "./permissions.ts";
import { explainNeed } from "./smallest-policy.ts";
import type { PermissionUse } from "./use-log.ts";

/**
 * Returns the recorded uses that still have no matching rule. `permissions` must be compiled with the default policy
 * `deny`, so that it allows only what its rules grant.
 */
export function usesWithoutRule(uses: readonly PermissionUse[], permissions: Permissions): readonly PermissionUse[] {
	return uses.flatMap((use) => {
		const permission = permissionNames.get(use.permission);
		// Keep unknown permissions, because a newer agent may have reported them.
		if (permission === undefined) return [use];

		const deniedPositions = [...use.names.keys()].filter(
			(at) => !explainNeed(permissions, { permission, name: use.names[at] ?? "" }).allowed,
		);
		if (deniedPositions.length === 0) return [];
		return [
			{
				...use,
				names: deniedPositions.map((at) => use.names[at] ?? ""),
				ages: deniedPositions.map((at) => use.ages[at] ?? 0),
			},
		];
	});
}
