import { atNode } from "../../protocol/catalog/instance-name.ts";
import type { Host } from "../adapters/hosts.ts";
import { type Container, serviceName } from "../plan/container.ts";
import type { Update } from "../plan/plan.ts";
import type { Service } from "../plan/project.ts";

/** A host, and how to refer to it in messages. */
export interface NamedHost {
	readonly host: Host;
	/** The suffix for a name in a message: ` on NODE`, or empty if there is only one host. */
	readonly onHost: string;
}

/** The planned update of one service, together with the host that it applies to. */
export interface Target extends Update, NamedHost {
	/** The project's containers on the host before the deployment. */
	readonly projectContainers: readonly Container[];
	/** All active services of the project, including unselected ones. */
	readonly projectServices: readonly Service[];
	/** The services that depend on this one, directly or indirectly. */
	readonly dependents: readonly string[];
	/** Set in a dry run if a build or a pull would come first, and might change the plan. */
	readonly isImageUnknown: boolean;
	/** Set if an older image gets the data of a newer one: the time from which that one may have written. */
	readonly newerSinceMs?: number | undefined;
}

/** Returns the service's current containers, including those from before a rename. */
export async function readContainers({ host, service, containers }: Target): Promise<readonly Container[]> {
	const names = new Set([...containers.map(serviceName), service.name]);
	return (await Promise.all([...names].map((name) => host.containers(name)))).flat();
}

/** Returns the containers' names as the journal stores them: `NAME@NODE`. */
export function journalNames({ host }: NamedHost, containers: readonly Container[]): readonly string[] {
	return containers.map(({ Name }) => atNode(Name, host.node));
}
