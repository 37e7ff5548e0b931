import type { Container } from "./container.ts";
import { claimsRouteOf } from "./labels.ts";
import type { Versions } from "./mounts.ts";

/**
 * Returns the orphans that a new service replaces: those whose route it claims, and with `-remove-orphans` also those whose
 * name or port it needs.
 */
export function findPredecessors(
	versions: Versions,
	orphans: readonly Container[],
	removesOrphans: boolean,
): readonly Container[] {
	const { container_name, ports = [] } = versions.service.definition;

	const isInTheWay = ({ Name, HostConfig }: Container) => {
		const bindings = Object.values(HostConfig.PortBindings ?? {}).flatMap((each) => each ?? []);
		const hasPort = bindings.some(({ HostPort }) => HostPort && ports.some(({ published }) => published === HostPort));
		return Name === container_name || hasPort;
	};
	return orphans.filter((orphan) => claimsRouteOf(versions, orphan) || (removesOrphans && isInTheWay(orphan)));
}
