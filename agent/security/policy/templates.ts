import { formatRule, type RuleContent } from "./rule.ts";

/** Rules that many tokens need, with at most one variable: the name of a service or node, or a prefix. */
export interface PolicyTemplate {
	/** `builtin/...` as in Consul 1.17, `disco/...` for disco's own programs. */
	readonly name: string;
	/** A short description for users. */
	readonly about: string;
	/** Whether the template must be given a name. */
	readonly needsName: boolean;
	/** Set if the name is a prefix in the KV store, and not that of a service or node. */
	readonly takesPrefix?: true;
	/** Returns the text of the policy. */
	readonly rules: (name: string) => string;
}

/** Returns whether a name is valid for a service or node identity. The catalog allows more names than this. */
export function isIdentityName(name: string): boolean {
	return name.length <= 256 && /^[a-z0-9](?:[a-z0-9_-]*[a-z0-9])?$/.test(name);
}

/** Returns whether a name is a path in the KV store without an empty part. An empty name would cover all keys. */
export function isPrefixName(name: string): boolean {
	return name.length <= 256 && /^[\w.-]+(?:\/[\w.-]+)*\/?$/.test(name);
}

/** Returns the rules for `disco-env -prefix PREFIX -restart-lock locks/PREFIX`. */
function envRules(prefix: string): string {
	// The slash keeps `app/prod` from covering `app/production`.
	const directory = `${prefix.replace(/\/$/, "")}/`;
	return formatRules([
		{ resource: "key", match: "prefix", name: directory, level: "read" },
		{ resource: "key", match: "prefix", name: `locks/${directory}`, level: "write" },
		// The lock's session belongs to the node of whichever agent the program uses.
		ruleForAll("session", "write"),
	]);
}

/**
 * Returns the rules of a service identity, which may register the service and its proxy, and discover all other
 * services.
 */
export function serviceIdentityRules(service: string): string {
	return formatIdentityRules([
		exactRule("service", service, "write"),
		exactRule("service", `${service}-sidecar-proxy`, "write"),
		ruleForAll("service", "read"),
		ruleForAll("node", "read"),
	]);
}

/**
 * Returns the rules of a node identity, whose agent may register the node and compare its services with the catalog.
 */
export function nodeIdentityRules(node: string): string {
	return formatIdentityRules([exactRule("node", node, "write"), ruleForAll("service", "read")]);
}

/** All templates, sorted by name. */
export const policyTemplates: readonly PolicyTemplate[] = [
	fixedTemplate("builtin/dns", "Answer DNS queries", [
		ruleForAll("node", "read"),
		ruleForAll("service", "read"),
		ruleForAll("query", "read"),
	]),
	{ name: "builtin/node", about: "Run an agent on a node", needsName: true, rules: nodeIdentityRules },
	fixedTemplate("builtin/nomad-client", "Run a Nomad client", [
		ruleForAll("agent", "read"),
		ruleForAll("node", "read"),
		ruleForAll("service", "write"),
		ruleForAll("key", "read"),
	]),
	fixedTemplate("builtin/nomad-server", "Run a Nomad server", [
		{ resource: "acl", match: "whole", name: "", level: "write" },
		ruleForAll("agent", "read"),
		ruleForAll("node", "read"),
		ruleForAll("service", "write"),
	]),
	{ name: "builtin/service", about: "Register a service", needsName: true, rules: serviceIdentityRules },
	fixedTemplate("disco/balancer", "Serve routes with disco-template balancer", [
		ruleForAll("service", "read"),
		ruleForAll("node", "read"),
		// Needed to read the name of the agent's node, and the reports of the other balancers.
		ruleForAll("agent", "read"),
		ruleForAll("session", "write"),
		{ resource: "key", match: "prefix", name: "disco/routes/", level: "read" },
		{ resource: "key", match: "prefix", name: "disco/routes/state/", level: "write" },
	]),
	{
		name: "disco/domains",
		about: "Add, list and remove the domains of a service",
		needsName: true,
		rules: (service) =>
			formatRules([{ resource: "key", match: "prefix", name: `disco/routes/domains/${service}/`, level: "write" }]),
	},
	{
		name: "disco/env",
		about: "Read the keys below a prefix with disco-env, and use the restart lock locks/PREFIX",
		needsName: true,
		takesPrefix: true,
		rules: envRules,
	},
	fixedTemplate("disco/exec", "Run commands on agents with disco exec", [
		ruleForAll("agent", "read"),
		ruleForAll("session", "write"),
		{ resource: "key", match: "prefix", name: "_rexec/", level: "write" },
		exactRule("event", "_rexec", "write"),
	]),
	fixedTemplate("disco/metrics", "Read the metrics of agents", [ruleForAll("agent", "read")]),
	fixedTemplate("disco/registrator", "Register containers with disco-registrator", [ruleForAll("service", "write")]),
	fixedTemplate("disco/replication", "Replicate policies, roles and tokens to another datacenter", [
		{ resource: "acl", match: "whole", name: "", level: "write" },
		// The other datacenter follows changes to the cluster's CAs as if it were a node named `*.DATACENTER`. No real node
		// can have such a name.
		{ resource: "node", match: "prefix", name: "*.", level: "write" },
	]),
	fixedTemplate("disco/template", "Render files from services, nodes and keys with disco-template", [
		ruleForAll("service", "read"),
		ruleForAll("node", "read"),
		ruleForAll("key", "read"),
		// Needed for `{{ node }}` without a name, which reads the agent's own node.
		ruleForAll("agent", "read"),
	]),
	fixedTemplate("disco/viewer", "Read the status, services, routes and logs, but no keys", [
		ruleForAll("service", "read"),
		ruleForAll("node", "read"),
		ruleForAll("agent", "read"),
		{ resource: "operator", match: "whole", name: "", level: "read" },
	]),
];

/** Returns a template that takes no name. */
function fixedTemplate(name: string, about: string, rules: readonly RuleContent[]): PolicyTemplate {
	return { name, about, needsName: false, rules: () => formatRules(rules) };
}

function formatRules(rules: readonly RuleContent[]): string {
	return rules.map((rule) => `${formatRule(rule)}\n`).join("");
}

/**
 * Formats the rules of an identity exactly as Consul does, because clients see the text in expanded tokens, and the
 * generated policy's ID is derived from it.
 */
function formatIdentityRules(rules: readonly RuleContent[]): string {
	return rules.map((rule) => `\n${formatRule(rule).replace(/ \{ (.*) \}$/, " {\n\t$1\n}")}`).join("");
}

function exactRule(resource: RuleContent["resource"], name: string, level: RuleContent["level"]): RuleContent {
	return { resource, match: "exact", name, level };
}

function ruleForAll(resource: RuleContent["resource"], level: RuleContent["level"]): RuleContent {
	return { resource, match: "prefix", name: "", level };
}
