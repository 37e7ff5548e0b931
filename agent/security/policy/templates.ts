import { type RuleWords, ruleText } from "./rule.ts";

/** Rules that many tokens need, with at most one variable: the name of a service or node. */
export interface PolicyTemplate {
	/** `builtin/...` as in Consul 1.17, `disco/...` for disco's own programs. */
	readonly name: string;
	/** A short description for users. */
	readonly about: string;
	/** Whether the template must be given the name of a service or node. */
	readonly needsName: boolean;
	/** Returns the text of the policy. */
	readonly rules: (name: string) => string;
}

/** Returns whether a name is valid for a service or node identity. The catalog allows more names than this. */
export function isIdentityName(name: string): boolean {
	return name.length <= 256 && /^[a-z0-9](?:[a-z0-9_-]*[a-z0-9])?$/.test(name);
}

/**
 * Returns the rules of a service identity, which may register the service and its proxy, and discover all other
 * services.
 */
export function serviceIdentityRules(service: string): string {
	return identityText([
		exact("service", service, "write"),
		exact("service", `${service}-sidecar-proxy`, "write"),
		all("service", "read"),
		all("node", "read"),
	]);
}

/**
 * Returns the rules of a node identity, whose agent may register the node and compare its services with the catalog.
 */
export function nodeIdentityRules(node: string): string {
	return identityText([exact("node", node, "write"), all("service", "read")]);
}

/** All templates, sorted by name. */
export const policyTemplates: readonly PolicyTemplate[] = [
	template("builtin/dns", "Answer DNS queries", [all("node", "read"), all("service", "read"), all("query", "read")]),
	{ name: "builtin/node", about: "Run an agent on a node", needsName: true, rules: nodeIdentityRules },
	template("builtin/nomad-client", "Run a Nomad client", [
		all("agent", "read"),
		all("node", "read"),
		all("service", "write"),
		all("key", "read"),
	]),
	template("builtin/nomad-server", "Run a Nomad server", [
		{ resource: "acl", match: "whole", name: "", level: "write" },
		all("agent", "read"),
		all("node", "read"),
		all("service", "write"),
	]),
	{ name: "builtin/service", about: "Register a service", needsName: true, rules: serviceIdentityRules },
	template("disco/balancer", "Serve routes with disco-template balancer", [
		all("service", "read"),
		all("node", "read"),
		// Needed to read the name of the agent's node, and the reports of the other balancers.
		all("agent", "read"),
		all("session", "write"),
		{ resource: "key", match: "prefix", name: "disco/routes/", level: "read" },
		{ resource: "key", match: "prefix", name: "disco/routes/state/", level: "write" },
	]),
	template("disco/exec", "Run commands on agents with disco exec", [
		all("agent", "read"),
		all("session", "write"),
		{ resource: "key", match: "prefix", name: "_rexec/", level: "write" },
		exact("event", "_rexec", "write"),
	]),
	template("disco/metrics", "Read the metrics of agents", [all("agent", "read")]),
	template("disco/registrator", "Register containers with disco-registrator", [all("service", "write")]),
	template("disco/replication", "Replicate policies, roles and tokens to another datacenter", [
		{ resource: "acl", match: "whole", name: "", level: "write" },
		// The other datacenter follows changes to the cluster's CAs as if it were a node named `*.DATACENTER`. No real node
		// can have such a name.
		{ resource: "node", match: "prefix", name: "*.", level: "write" },
	]),
	template("disco/template", "Render files from services, nodes and keys with disco-template", [
		all("service", "read"),
		all("node", "read"),
		all("key", "read"),
		// Needed for `{{ node }}` without a name, which reads the agent's own node.
		all("agent", "read"),
	]),
];

/** Returns a template that takes no name. */
function template(name: string, about: string, rules: readonly RuleWords[]): PolicyTemplate {
	return { name, about, needsName: false, rules: () => formatRules(rules) };
}

function formatRules(rules: readonly RuleWords[]): string {
	return rules.map((rule) => `${ruleText(rule)}\n`).join("");
}

/**
 * Formats the rules of an identity exactly as Consul does, because clients see the text in expanded tokens, and the
 * generated policy's ID is derived from it.
 */
function identityText(rules: readonly RuleWords[]): string {
	return rules.map((rule) => `\n${ruleText(rule).replace(/ \{ (.*) \}$/, " {\n\t$1\n}")}`).join("");
}

function exact(resource: RuleWords["resource"], name: string, level: RuleWords["level"]): RuleWords {
	return { resource, match: "exact", name, level };
}

function all(resource: RuleWords["resource"], level: RuleWords["level"]): RuleWords {
	return { resource, match: "prefix", name: "", level };
}
