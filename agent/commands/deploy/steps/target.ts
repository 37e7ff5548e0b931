import type { Host } from "../adapters/hosts.ts";
import type { Container } from "../plan/container.ts";
import type { Update } from "../plan/plan.ts";

/** An update with the host that it applies to. */
export interface Target extends Update {
	readonly host: Host;
	/** ` on NODE`, or empty if there is only one host. */
	readonly where: string;
	/** The project's containers on the host before the deployment. */
	readonly neighbours: readonly Container[];
}
