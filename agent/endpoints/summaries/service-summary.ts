import {
	type BriefServiceSummary,
	type CheckStatus,
	countStates,
	type ServiceSummary,
	stateOfService,
} from "../../../lib/api/index.ts";
import { compareUtf8 } from "../../../lib/json/index.ts";
import type { InstanceRecord } from "../../state/index.ts";
import { changedAt, instanceState, reasonOf } from "./health.ts";

/** The metadata in which tools such as Nomad name themselves. */
const sourceKey = "external-source";
/** A balancer follows the services that have one of these keys in their metadata. */
const routeKeys = ["route", "ROUTE", "Route", "route_1", "route_2", "route_3", "route_problem"];

/** The fields of both formats: the one that Consul's UI reads, and the short one of disco's pages. */
export interface ServiceDigest extends ServiceSummary, BriefServiceSummary {}

/** Summarizes the instances of a service. There must be at least one. */
export function digestOfService(instances: readonly InstanceRecord[], changedMs: number | undefined): ServiceDigest {
	const [first] = instances;
	const counts = countStates(instances.map(instanceState));
	const nodes = instances.map(({ node }) => node.node).sort(compareUtf8);
	return Object.freeze({
		...kindOf(first),
		Name: first?.service.service ?? "",
		Status: stateOfService(counts),
		...changedAt(changedMs),
		Reason: reasonOf(instances.flatMap(({ checks }) => checks)),
		Datacenter: first?.node.datacenter ?? "",
		Tags: tagsOf(instances),
		Nodes: nodes,
		NodeCount: new Set(nodes).size,
		ExternalSources: sourcesOf(instances),
		InstanceCount: instances.length,
		InstancesPassing: counts.passing,
		InstancesWarning: counts.warning,
		InstancesCritical: counts.critical,
		InstancesMaintenance: counts.maintenance,
		InstancesUnchecked: counts.none,
		...(instances.some(hasRoute) && { HasRoutes: true as const }),
		...checkCounts(instances),
		GatewayConfig: {},
		TransparentProxy: false,
		ConnectNative: instances.some(({ service }) => service.connect?.["Native"] === true),
		ConnectedWithProxy: false,
		ConnectedWithGateway: false,
	});
}

function hasRoute({ service: { meta } }: InstanceRecord): boolean {
	return routeKeys.some((key) => Boolean(meta?.[key]));
}

function kindOf(instance: InstanceRecord | undefined): { readonly Kind?: string } {
	const kind = instance?.service.kind ?? "";
	return kind === "" ? {} : { Kind: kind };
}

function tagsOf(instances: readonly InstanceRecord[]): readonly string[] | null {
	const tags = new Set(instances.flatMap(({ service }) => service.tags ?? []));
	return tags.size === 0 ? null : [...tags].sort(compareUtf8);
}

function sourcesOf(instances: readonly InstanceRecord[]): readonly string[] | null {
	const sources = new Set(instances.flatMap(({ service }) => service.meta?.[sourceKey] || []));
	return sources.size === 0 ? null : [...sources];
}

function checkCounts(
	instances: readonly InstanceRecord[],
): Pick<ServiceSummary, "ChecksPassing" | "ChecksWarning" | "ChecksCritical"> {
	// Each instance on a node has the node's checks, which are the same objects.
	const checks = new Set(instances.flatMap((instance) => instance.checks));
	const counts: Record<string, number> = { passing: 0, warning: 0, critical: 0 } satisfies Record<CheckStatus, number>;
	for (const { status } of checks) counts[status] = (counts[status] ?? 0) + 1;
	return {
		ChecksPassing: counts["passing"] ?? 0,
		ChecksWarning: counts["warning"] ?? 0,
		ChecksCritical: counts["critical"] ?? 0,
	};
}
