import type { Use } from "../../protocol/api/index.ts";

/** What the runner, the status and `disco-template test` need to know about one kind of dependency. */
export interface KindTraits {
	/** What it reads from the agent. A dependency of such a kind must say in `use` which one that is. */
	readonly reads: Use["Kind"] | "other";
	/** Its value: a text, a list of one kind of record, or anything else. Test data is checked against this. */
	readonly value: "text" | "instances" | "services" | "nodes" | "pairs" | "other";
	/** Whether its value changes when instances come and go. */
	readonly followsInstances: boolean;
	/** Set if a function reads it only for certain data, so that test data may contain it in any case. */
	readonly isImplicit?: true;
}

const other = { reads: "other", value: "other", followsInstances: false } as const;
const instances = { reads: "service", value: "instances", followsInstances: true } as const;
const pairs = { reads: "prefix", value: "pairs", followsInstances: false } as const;

/** All kinds of dependencies. A dependency's ID begins with its kind. */
export const dependencyKinds = {
	"catalog.datacenters": other,
	"catalog.node": { ...other, reads: "node" },
	"catalog.nodes": { ...other, value: "nodes" },
	"catalog.services": { reads: "other", value: "services", followsInstances: true },
	"connect.caleaf": other,
	"connect.caroots": other,
	"dns.lookup": { ...other, isImplicit: true },
	file: { ...other, value: "text" },
	"haproxy.servers": { ...other, followsInstances: true },
	"health.connect": instances,
	"health.service": instances,
	"kv.block": { ...other, reads: "key", value: "text" },
	"kv.get": { ...other, reads: "key", value: "text" },
	"kv.list": pairs,
	"kv.list.children": pairs,
	"kv.list.descendants": pairs,
	"nomad.service": { ...other, followsInstances: true },
	"nomad.services": { ...other, followsInstances: true },
	"nomad.var.block": other,
	"nomad.var.get": other,
	"nomad.var.list": other,
	"nomad.var.safelist": other,
	"proxy.local": { ...other, isImplicit: true },
	// Only the response says which service it reads.
	"query.execute": { ...instances, reads: "other" },
	routes: other,
	"routes.default-protection": { ...other, isImplicit: true },
	"vault.get": other,
	"vault.list": other,
	"vault.pki": other,
	"vault.read": other,
	"vault.write": other,
} as const satisfies Readonly<Record<string, KindTraits>>;

export type DependencyKind = keyof typeof dependencyKinds;

/** The kinds that read a service, a node or keys from the agent. */
export type KindWithUse = {
	[Kind in DependencyKind]: (typeof dependencyKinds)[Kind]["reads"] extends "other" ? never : Kind;
}[DependencyKind];

/** Returns the traits of the kind with this name, or undefined if there is none. */
export function findKind(name: string): KindTraits | undefined {
	return Object.hasOwn(dependencyKinds, name) ? dependencyKinds[name as DependencyKind] : undefined;
}

/** Returns whether a dependency is the list of all services, some of which are not meant for a template's proxy. */
export function listsAllServices({ kind }: { readonly kind: DependencyKind }): boolean {
	return kind === "catalog.services";
}
